// Parsers for setting values. For an invalid value, each returns false, reports which values it accepts, and leaves
// `out` unchanged. An error message therefore states the same range that was checked.
#pragma once

#include <fmt/core.h>

#include <charconv>
#include <concepts>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "server/settings/listener_settings.hpp"
#include "server/settings/log_settings.hpp"
#include "server/settings/value_text.hpp"

#include "base/secret.hpp"

namespace warren::server {

// Stands for "never" as a timeout in milliseconds. It can be added to a time without overflow.
inline constexpr std::int64_t kForever_ms = std::numeric_limits<std::int64_t>::max() / 4;
inline constexpr std::uint64_t kSizeBytesMax = std::numeric_limits<std::int64_t>::max();

// Returns the text without blanks around it.
std::string_view trimmed(std::string_view text);

// Returns "from 1 to 10" or "of at least 1". A maximum that only prevents an overflow is mentioned only if the value
// has exceeded it.
template <class Number>
std::string range_text(Number least, Number most, bool is_exceeded) {
  const bool is_unlimited = static_cast<double>(most) >= std::numeric_limits<std::int32_t>::max();
  if (is_unlimited && !is_exceeded) return fmt::format("of at least {}", least);
  return fmt::format("from {} to {}", least, most);
}

// Parses a number from `least` to `most` into `out`. `unit` names what the number counts, such as "seconds", for the
// error message.
template <class Number>
bool parse_number(const ValueText& value, Number least, Number most, Number& out, std::string_view unit = {}) {
  Number number{};
  const char* const end = value.text.data() + value.text.size();
  const auto parsed = std::from_chars(value.text.data(), end, number);
  if (parsed.ec == std::errc() && parsed.ptr == end && number >= least && number <= most) {
    out = number;
    return true;
  }
  const std::string range = range_text(least, most, number > most || parsed.ec == std::errc::result_out_of_range);
  if (!unit.empty()) return value.reject(fmt::format("a whole number of {} {}", unit, range));
  return value.reject((std::integral<Number> ? "an integer " : "a number ") + range);
}

template <class Number>
bool parse_milliseconds(const ValueText& value, Number least, Number most, Number& out) {
  return parse_number(value, least, most, out, "milliseconds");
}

// Whether the value of a variable turns something on: "yes", "true" or "1".
inline bool is_yes(std::string_view text) { return text == "yes" || text == "true" || text == "1"; }

// Returns whether the value is one of `words`. If not, reports them as the valid values.
bool is_one_of(const ValueText& value, const std::vector<std::string_view>& words);

template <class Choice, std::size_t kCount>
bool parse_choice(const ValueText& value, const std::pair<std::string_view, Choice> (&choices)[kCount], Choice& out) {
  std::vector<std::string_view> words;
  for (const auto& [word, choice] : choices) {
    if (word == value.text) out = choice;
    words.push_back(word);
  }
  return is_one_of(value, words);
}

bool is_not_empty(const ValueText& value);

bool parse_flag(const ValueText& value, bool& out);         // accepts "true" or "false"
bool parse_text(const ValueText& value, std::string& out);  // accepts any non-empty string
bool parse_text(const ValueText& value, Secret& out);
// Parses a regular expression for names.
bool parse_pattern(const ValueText& value, std::string& out);
// Parses a timeout in milliseconds. The word given in `never` yields `never_ms`.
bool parse_timeout(const ValueText& value, std::string_view never, std::int64_t never_ms, std::int64_t& out);
bool parse_port(const ValueText& value, std::uint16_t& out, std::uint16_t most = 65535);
// Parses a number of bytes, or a number with a unit: "k", "kB", "MB", "GB", ... are powers of 1000, "Ki", "KiB", "MiB",
// ... of 1024.
bool parse_bytes(const ValueText& value, std::uint64_t& out, std::uint64_t least = 0,
                 std::uint64_t most = kSizeBytesMax);
// Parses an IP address, with or without brackets.
bool parse_address(const ValueText& value, std::string& out);
// Parses "5672" or "127.0.0.1:5672"; the part after the last colon is the port.
bool parse_listener(const ValueText& value, ListenerSettings& out);
// Returns whether the value is a valid name for a seed node.
bool is_seed_node(const ValueText& value);
// Parses a log level. RabbitMQ's levels "alert" and "emergency" are read as critical.
bool parse_log_level(const ValueText& value, LogLevel& out);

}  // namespace warren::server
