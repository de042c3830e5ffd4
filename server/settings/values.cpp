#include "server/settings/values.hpp"

#include <algorithm>
#include <utility>

#include "base/regex.hpp"

namespace warren::server {
namespace {

// Returns the value of a unit, or zero if it is unknown.
std::uint64_t unit_bytes(std::string_view unit) {
  constexpr std::string_view kPrefixes = "kmgtp";
  const auto lower = [](char letter) {
    return letter >= 'A' && letter <= 'Z' ? static_cast<char>(letter + 32) : letter;
  };
  if (unit.empty()) return 1;
  const std::size_t power = kPrefixes.find(lower(unit.front()));
  std::string rest(unit.substr(1));
  std::transform(rest.begin(), rest.end(), rest.begin(), lower);
  const bool binary = rest == "i" || rest == "ib";
  if (power == std::string_view::npos || !(binary || rest.empty() || rest == "b")) return 0;
  std::uint64_t bytes = 1;
  for (std::size_t i = 0; i <= power; ++i) bytes *= binary ? 1024 : 1000;
  return bytes;
}

}  // namespace

std::string_view trimmed(std::string_view text) {
  constexpr std::string_view kBlanks = " \t\r";
  const std::size_t first = std::min(text.find_first_not_of(kBlanks), text.size());
  return text.substr(first, text.find_last_not_of(kBlanks) + 1 - first);
}

std::string_view without_byte_order_mark(std::string_view text) {
  constexpr std::string_view kMark = "\xEF\xBB\xBF";
  return text.substr(text.starts_with(kMark) ? kMark.size() : 0);
}

bool parse_flag(std::string_view text, bool& out) {
  if (text != "true" && text != "false") return false;
  out = text == "true";
  return true;
}

bool parse_text(std::string_view text, std::string& out) {
  if (text.empty()) return false;
  out = text;
  return true;
}

bool parse_pattern(std::string_view text, std::string& out) {
  if (!Regex::parse(text).ok()) return false;
  out = text;
  return true;
}

bool parse_timeout(std::string_view text, std::string_view never, std::int64_t never_ms, std::int64_t& out) {
  if (text == never) {
    out = never_ms;
    return true;
  }
  return parse_number<std::int64_t>(text, 1, kForever_ms, out);
}

bool parse_port(std::string_view text, std::uint16_t& out) { return parse_number<std::uint16_t>(text, 1, 65535, out); }

bool parse_bytes(std::string_view text, std::uint64_t& out) {
  constexpr std::uint64_t kMost = std::numeric_limits<std::int64_t>::max();
  const std::size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
  const std::uint64_t unit = unit_bytes(text.substr(digits));
  std::uint64_t number = 0;
  if (unit == 0 || !parse_number<std::uint64_t>(text.substr(0, digits), 0, kMost / unit, number)) return false;
  out = number * unit;
  return true;
}

bool parse_address(std::string_view text, std::string& out) {
  if (text.starts_with('[') && text.ends_with(']')) text = text.substr(1, text.size() - 2);
  if (text.find_first_of(".:") == std::string_view::npos) return false;
  if (text.find_first_not_of("0123456789abcdefABCDEF.:") != std::string_view::npos) return false;
  out = text;
  return true;
}

bool parse_listener(std::string_view text, ListenerSettings& out) {
  ListenerSettings listener = out;
  const std::size_t colon = text.rfind(':');
  if (colon != std::string_view::npos && !parse_address(text.substr(0, colon), listener.address)) return false;
  if (!parse_port(text.substr(colon == std::string_view::npos ? 0 : colon + 1), listener.port)) return false;
  out = listener;
  return true;
}

bool parse_log_level(std::string_view text, LogLevel& out) {
  constexpr std::pair<std::string_view, LogLevel> kLevels[] = {
      {"debug", LogLevel::debug},     {"info", LogLevel::info},   {"notice", LogLevel::notice},
      {"warning", LogLevel::warning}, {"error", LogLevel::error}, {"critical", LogLevel::critical},
      {"alert", LogLevel::critical},  {"none", LogLevel::none},   {"emergency", LogLevel::critical}};
  text.remove_prefix(std::min(text.find_first_not_of("=<!>"), text.size()));  // a form of older versions: "<=notice"
  for (const auto& [name, level] : kLevels)
    if (text == name) {
      out = level;
      return true;
    }
  return false;
}

}  // namespace warren::server
