#include "manage/replication/verify_result.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <limits>
#include <string_view>

namespace warren::manage {
namespace {

constexpr std::array<std::string_view, 4> kVerifyStates{"same", "differs", "not_in_sync", "no_answer"};
constexpr std::array<std::string_view, 3> kDifferenceKinds{"missing", "surplus", "content"};
constexpr int kHexadecimal = 16;

template <class Kind, std::size_t Size>
std::optional<Kind> kind_of(const std::array<std::string_view, Size>& words, std::string_view word) {
  const auto found = std::ranges::find(words, word);
  if (found == words.end()) return std::nullopt;
  return static_cast<Kind>(found - words.begin());
}

// 0 if the cell is missing or no natural number.
std::uint64_t number_of(const JsonMap& cells, std::string_view name) {
  const JsonValue* value = cells.if_contains(name);
  boost::system::error_code error;
  return value == nullptr ? 0 : value->to_number<std::uint64_t>(error);
}

std::optional<VerifyResult> read_owner(const JsonMap& cells) {
  const std::string_view text = text_of(cells, "digest");
  VerifyResult compared{number_of(cells, "messages"), number_of(cells, "compared_by_content"), 0};
  compared.unreadable = number_of(cells, "unreadable");
  const auto read = std::from_chars(text.data(), text.data() + text.size(), compared.digest, kHexadecimal);
  if (text.empty() || read.ec != std::errc() || read.ptr != text.data() + text.size()) return std::nullopt;
  return compared;
}

std::optional<VerifiedMirror> read_mirror(const JsonMap& cells) {
  const auto state = kind_of<VerifyState>(kVerifyStates, text_of(cells, "state"));
  const std::uint64_t node = number_of(cells, "node");
  if (!state || node == 0 || node > std::numeric_limits<std::uint32_t>::max()) return std::nullopt;
  VerifiedMirror mirror{NodeId(static_cast<std::uint32_t>(node)), *state, number_of(cells, "compared_by_content")};
  mirror.unreadable = number_of(cells, "unreadable");
  if (mirror.state != VerifyState::differs) return mirror;
  const auto fault = kind_of<VerifyDifferenceKind>(kDifferenceKinds, text_of(cells, "difference"));
  if (!fault) return std::nullopt;
  mirror.difference = VerifyDifference{number_of(cells, "position"), number_of(cells, "ordinal"), *fault};
  return mirror;
}

}  // namespace

std::string_view verify_state_name(VerifyState state) { return kVerifyStates[static_cast<std::size_t>(state)]; }

std::string digest_text(std::uint64_t digest) { return fmt::format("{:016x}", digest); }

Rows encode_verify_result(const VerifyResult& compared) {
  JsonMap owner;
  owner["messages"] = compared.messages;
  owner["compared_by_content"] = compared.compared_by_content;
  owner["unreadable"] = compared.unreadable;
  owner["digest"] = digest_text(compared.digest);
  Rows rows{{"", std::move(owner)}};
  for (const VerifiedMirror& mirror : compared.mirrors) {
    JsonMap cells;
    cells["node"] = mirror.node.value;
    cells["state"] = verify_state_name(mirror.state);
    cells["compared_by_content"] = mirror.compared_by_content;
    cells["unreadable"] = mirror.unreadable;
    if (mirror.difference) {
      cells["position"] = mirror.difference->position;
      cells["ordinal"] = mirror.difference->ordinal;
      cells["difference"] = kDifferenceKinds[static_cast<std::size_t>(mirror.difference->kind)];
    }
    rows.push_back({fmt::format("{:010}", mirror.node.value), std::move(cells)});
  }
  return rows;
}

std::optional<VerifyResult> decode_verify_result(const Rows& rows) {
  if (rows.empty()) return std::nullopt;
  std::optional<VerifyResult> compared = read_owner(rows.front().cells);
  for (std::size_t i = 1; compared && i < rows.size(); ++i) {
    const std::optional<VerifiedMirror> mirror = read_mirror(rows[i].cells);
    if (!mirror) return std::nullopt;
    compared->mirrors.push_back(*mirror);
  }
  return compared;
}

}  // namespace warren::manage
