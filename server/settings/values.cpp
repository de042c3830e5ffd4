#include "server/settings/values.hpp"

#include <algorithm>
#include <utility>

#include "base/regex.hpp"
#include "server/settings/cluster_settings.hpp"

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

bool is_one_of(const ValueText& value, const std::vector<std::string_view>& words) {
  if (std::ranges::find(words, value.text) != words.end()) return true;
  std::string list;
  for (std::size_t i = 0; i < words.size(); ++i)
    list.append(i == 0 ? "" : i + 1 == words.size() ? " or " : ", ").append(words[i]);
  return value.reject(std::move(list));
}

bool parse_flag(const ValueText& value, bool& out) {
  if (!is_one_of(value, {"true", "false"})) return false;
  out = value.text == "true";
  return true;
}

bool parse_text(const ValueText& value, std::string& out) {
  if (!is_not_empty(value)) return false;
  out = value.text;
  return true;
}

bool parse_text(const ValueText& value, Secret& out) {
  out = std::string(value.text);
  return is_not_empty(value);
}

bool is_not_empty(const ValueText& value) { return !value.text.empty() || value.reject("a non-empty string"); }

bool parse_pattern(const ValueText& value, std::string& out) {
  if (!Regex::parse(value.text).ok()) return value.reject("a valid regular expression");
  out = value.text;
  return true;
}

bool parse_timeout(const ValueText& value, std::string_view never, std::int64_t never_ms, std::int64_t& out) {
  if (value.text == never) {
    out = never_ms;
    return true;
  }
  return parse_milliseconds<std::int64_t>(value, 1, kForever_ms, out) ||
         value.add_to_expected(fmt::format(", or '{}'", never));
}

bool parse_port(const ValueText& value, std::uint16_t& out, std::uint16_t most) {
  return parse_number<std::uint16_t>(value.text, 1, most, out) ||
         value.reject(fmt::format("a port number from 1 to {}", most));
}

bool parse_bytes(const ValueText& value, std::uint64_t& out, std::uint64_t least, std::uint64_t most) {
  const std::string_view digits = value.text.substr(0, value.text.find_first_not_of("0123456789"));
  const std::uint64_t unit = unit_bytes(value.text.substr(digits.size()));
  const bool is_size = unit != 0 && !digits.empty();
  std::uint64_t number = 0;
  const bool is_exceeded = is_size && !parse_number<std::uint64_t>(digits, 0, most / unit, number);
  if (is_size && !is_exceeded && number * unit >= least) {
    out = number * unit;
    return true;
  }
  return value.reject(fmt::format("a whole number of bytes {} (units such as kB, MB or MiB are allowed)",
                                  range_text(least, most, is_exceeded)));
}

bool parse_address(const ValueText& value, std::string& out) {
  std::string_view text = value.text;
  if (text.starts_with('[') && text.ends_with(']')) text = text.substr(1, text.size() - 2);
  if (text.find_first_of(".:") == std::string_view::npos ||
      text.find_first_not_of("0123456789abcdefABCDEF.:") != std::string_view::npos)
    return value.reject("an IPv4 or IPv6 address");
  out = text;
  return true;
}

bool parse_listener(const ValueText& value, ListenerSettings& out) {
  ListenerSettings listener = out;
  const std::size_t colon = value.text.rfind(':');
  const bool has_address = colon != std::string_view::npos;
  if (has_address && !parse_address(value.text.substr(0, colon), listener.address))
    return value.reject("a port number, or an IP address and a port such as 127.0.0.1:5672");
  if (!parse_port({value.text.substr(has_address ? colon + 1 : 0), value.expected}, listener.port))
    return value.add_to_expected(", optionally preceded by an IP address and a colon");
  out = listener;
  return true;
}

bool is_seed_node(const ValueText& value) {
  return !cluster::parse_seed(value.text).host.empty() ||
         value.reject("a node name such as warren@host or warren@host:25672");
}

bool parse_log_level(const ValueText& value, LogLevel& out) {
  constexpr std::pair<std::string_view, LogLevel> kLevels[] = {
      {"debug", LogLevel::debug},     {"info", LogLevel::info},          {"notice", LogLevel::notice},
      {"warning", LogLevel::warning}, {"error", LogLevel::error},        {"critical", LogLevel::critical},
      {"alert", LogLevel::critical},  {"emergency", LogLevel::critical}, {"none", LogLevel::none}};
  std::string_view text = value.text;
  text.remove_prefix(std::min(text.find_first_not_of("=<!>"), text.size()));  // a form of older versions: "<=notice"
  return parse_choice({text, value.expected}, kLevels, out);
}

}  // namespace warren::server
