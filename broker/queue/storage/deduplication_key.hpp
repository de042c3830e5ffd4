// The deduplication key of one message, and its encoding in the WAL, in the store and between nodes.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"

namespace warren::broker {

// The first 160 bits of a key's SHA-256 hash. Finding two keys with the same digest takes about 2^80 attempts.
using KeyDigest = std::array<std::uint8_t, 20>;

struct DeduplicationKey {
  Position position = 0;  // position of the message that was accepted with the key
  // When the message was accepted or, if `is_deadline`, when it expires. Measured on this node's clock.
  Instant time = 0;
  KeyDigest digest = {};
  bool is_persistent = false;  // the message is persistent, so a durable queue stores the key
  bool has_window = false;     // true: the key lasts for the deduplication window; false: until its message leaves
  bool is_deadline = false;    // whether `time` is the message's expiry; only without a window (feature kKeyDeadlines)

  bool has_expired(Instant now) const { return is_deadline && time <= now; }
  friend bool operator==(const DeduplicationKey&, const DeduplicationKey&) = default;
};

// Encodes keys into `out`. Each key consists of its position delta, its time delta (zigzag-encoded), a flags octet and
// the digest. Times are converted with to_wall(`clock`). Requires: the positions are strictly ascending.
void encode_keys(std::span<const DeduplicationKey> keys, const Now& clock, ByteBuffer& out);
// Appends the decoded keys. Returns false if the bytes are invalid.
bool decode_keys(std::string_view encoded, const Now& clock, std::vector<DeduplicationKey>& keys);

}  // namespace warren::broker
