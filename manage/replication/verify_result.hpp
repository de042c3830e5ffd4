// The result of comparing a queue with its mirrors, and its encoding as rows.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "manage/core/shard_query.hpp"

namespace warren::manage {

enum class VerifyState : std::uint8_t {
  same,
  differs,
  not_in_sync,  // the mirror is not in sync, so it was not compared
  no_response,
};

enum class VerifyDifferenceKind : std::uint8_t {
  missing,  // only the owner has the message
  extra,    // only the mirror has the message
  content,
};

struct VerifyDifference {
  Position position = 0;
  std::uint64_t ordinal = 0;  // the message's 1-based position among the owner's messages
  VerifyDifferenceKind kind = VerifyDifferenceKind::missing;
};

struct VerifiedMirror {
  NodeId node;
  VerifyState state = VerifyState::same;
  std::uint64_t compared_by_content = 0;            // the number of messages whose content was compared
  std::optional<VerifyDifference> difference = {};  // the first difference found
  std::uint64_t unreadable = 0;                     // messages that the mirror could not read from its disk
};

struct VerifyResult {
  std::uint64_t messages = 0;             // the number of messages on the owner
  std::uint64_t compared_by_content = 0;  // the number of messages whose content `digest` covers
  std::uint64_t digest = 0;
  std::vector<VerifiedMirror> mirrors = {};
  std::uint64_t unreadable = 0;  // messages that the owner could not read from its disk
};

Rows encode_verify_result(const VerifyResult& compared);
// Decodes rows from encode_verify_result(), of which the first is the owner's. Returns nullopt if they are malformed.
std::optional<VerifyResult> decode_verify_result(const Rows& rows);
// The name of a state in rows.
std::string_view verify_state_name(VerifyState state);

// Formats a digest as 16 hexadecimal digits.
std::string digest_text(std::uint64_t digest);

}  // namespace warren::manage
