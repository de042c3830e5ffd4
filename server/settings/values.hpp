// Values of settings as text. Every function that parses returns false for an invalid value, and then leaves `out`
// unchanged.
#pragma once

#include <charconv>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <system_error>

#include "server/settings/listener_settings.hpp"
#include "server/settings/log_settings.hpp"

#include "base/secret.hpp"

namespace warren::server {

// Stands for "never" as a timeout in milliseconds, and can be added to a time.
inline constexpr std::int64_t kForever_ms = std::numeric_limits<std::int64_t>::max() / 4;

// Returns the text without blanks around it.
std::string_view trimmed(std::string_view text);
// Editors of Windows begin a file with one.
std::string_view without_byte_order_mark(std::string_view text);

template <class Number>
bool parse_number(std::string_view text, Number least, Number most, Number& out) {
  Number number{};
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), number);
  if (parsed.ec != std::errc() || parsed.ptr != text.data() + text.size()) return false;
  if (number < least || number > most) return false;
  out = number;
  return true;
}

// Whether the value of a variable turns something on: "yes", "true" or "1".
inline bool is_yes(std::string_view text) { return text == "yes" || text == "true" || text == "1"; }

bool parse_flag(std::string_view text, bool& out);         // true or false
bool parse_text(std::string_view text, std::string& out);  // not empty
inline bool parse_text(std::string_view text, Secret& out) {
  out = std::string(text);
  return !text.empty();
}
// A regular expression for names.
bool parse_pattern(std::string_view text, std::string& out);
// A timeout in milliseconds, or the word `never`.
bool parse_timeout(std::string_view text, std::string_view never, std::int64_t never_ms, std::int64_t& out);
bool parse_port(std::string_view text, std::uint16_t& out);
// Bytes, or a number with a unit: "k", "kB", "MB", "GB", ... are powers of 1000, "Ki", "KiB", "MiB", ... of 1024.
bool parse_bytes(std::string_view text, std::uint64_t& out);
// An IP address, in brackets or not.
bool parse_address(std::string_view text, std::string& out);
// "5672" or "127.0.0.1:5672"; the part after the last colon is the port.
bool parse_listener(std::string_view text, ListenerSettings& out);
// RabbitMQ's levels "alert" and "emergency" are read as critical.
bool parse_log_level(std::string_view text, LogLevel& out);

}  // namespace warren::server
