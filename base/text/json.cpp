#include "base/text/json.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/stream_parser.hpp>
#include <boost/json/visit.hpp>
#include <cmath>
#include <iterator>
#include <limits>
#include <vector>

#include "base/text/utf8.hpp"

namespace warren {
namespace {

// `c`: a code point up to U+009F.
void write_control(unsigned char c, std::string& out) {
  switch (c) {
    case '\n': out += "\\n"; return;
    case '\r': out += "\\r"; return;
    case '\t': out += "\\t"; return;
    default: {
      constexpr std::string_view kDigits = "0123456789abcdef";
      const char escape[] = {'\\', 'u', '0', '0', kDigits[c / 16], kDigits[c % 16]};
      out.append(escape, sizeof escape);
    }
  }
}

void write_text(std::string_view text, std::string& out) {
  out += '"';
  const auto is_plain = [](char c) { return c >= ' ' && c <= '~' && c != '"' && c != '\\'; };
  auto at = static_cast<std::size_t>(std::ranges::find_if_not(text, is_plain) - text.begin());
  out.append(text.data(), at);
  while (at < text.size()) {
    const char c = text[at];
    const std::size_t bytes = utf8_sequence_bytes(text.substr(at));
    if (bytes == 0)
      out += kUtf8Replacement;
    else if (c == '"' || c == '\\')
      (out += '\\') += c;
    else if (control_character_bytes(text.substr(at)) != 0)
      write_control(static_cast<unsigned char>(text[at + bytes - 1]), out);
    else
      out.append(text, at, bytes);
    at += bytes == 0 ? 1 : bytes;
  }
  out += '"';
}

// The library writes 0.5 as 5E-1, and copies invalid UTF-8.
struct Writer {
  std::string& out;

  void operator()(std::nullptr_t) const { out += "null"; }
  void operator()(bool flag) const { out += flag ? "true" : "false"; }
  void operator()(std::int64_t number) const { out += fmt::format_int(number).c_str(); }
  void operator()(std::uint64_t number) const { out += fmt::format_int(number).c_str(); }
  // JSON has no infinity. A whole number gets ".0", so that it is read back as floating-point.
  void operator()(double number) const {
    if (!std::isfinite(number)) return (*this)(nullptr);
    const std::string digits = fmt::format("{}", number);
    out += digits;
    if (digits.find_first_of(".e") == std::string::npos) out += ".0";
  }
  void operator()(const boost::json::string& text) const { write_text(text, out); }
  void operator()(const JsonList& list) const {
    out += '[';
    for (const JsonValue& value : list) {
      if (out.back() != '[') out += ',';
      write_json(value, out);
    }
    out += ']';
  }
  void operator()(const JsonMap& map) const {
    out += '{';
    for (const auto& [name, value] : map) {
      if (out.back() != '{') out += ',';
      write_text(name, out);
      out += ':';
      write_json(value, out);
    }
    out += '}';
  }
};

// The library reads 1e999 as infinity.
bool is_finite(const JsonValue& value) {
  if (const double* number = value.if_double()) return std::isfinite(*number);
  if (const JsonList* list = value.if_array()) return std::ranges::all_of(*list, is_finite);
  const JsonMap* map = value.if_object();
  return map == nullptr || std::ranges::all_of(*map, [](const auto& entry) { return is_finite(entry.value()); });
}

// Subtracts the number of values from `left`. Returns false as soon as there are too many.
bool fits(const JsonValue& value, std::int64_t& left) {
  constexpr std::size_t kBytesPerValue = 32;
  const auto* text = value.if_string();
  left -= static_cast<std::int64_t>(1 + (text == nullptr ? 0 : text->size() / kBytesPerValue));
  if (left < 0) return false;
  if (const JsonList* list = value.if_array())
    return std::ranges::all_of(*list, [&left](const JsonValue& element) { return fits(element, left); });
  const JsonMap* map = value.if_object();
  return map == nullptr || std::ranges::all_of(*map, [&left](const auto& entry) { return fits(entry.value(), left); });
}

// Counts the members of each object without building it. The parser reports invalid syntax and nesting.
bool has_oversized_object(std::string_view text) {
  if (text.size() <= kJsonMembersMax) return false;
  std::vector<std::size_t> members;  // so far, of each object that is open
  bool is_in_string = false;
  for (std::size_t at = 0; at < text.size() && members.size() <= kJsonDepthMax; ++at) {
    const char character = text[at];
    if (character == '"') {
      is_in_string = !is_in_string;
    } else if (is_in_string) {
      if (character == '\\') ++at;
    } else if (character == '{') {
      members.push_back(0);
    } else if (character == '}' && !members.empty()) {
      members.pop_back();
    } else if (character == ':' && !members.empty() && ++members.back() > kJsonMembersMax) {
      return true;
    }
  }
  return false;
}

}  // namespace

bool is_long_json(const JsonValue& value) {
  std::int64_t left = 10'000;
  return !fits(value, left);
}

void write_json(const JsonValue& value, std::string& out) { boost::json::visit(Writer{out}, value); }

std::string to_json(const JsonValue& value) {
  std::string text;
  write_json(value, text);
  return text;
}

Result<JsonValue, std::string> read_json(std::string_view text) {
  if (has_oversized_object(text)) return fmt::format("a JSON object has more than {} members", kJsonMembersMax);
  return read_trusted_json(text);
}

Result<JsonValue, std::string> read_trusted_json(std::string_view text) {
  boost::json::stream_parser parser{{}, {.max_depth = kJsonDepthMax}};
  boost::system::error_code error;
  // Editors and PowerShell on Windows write it.
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  const std::size_t start = text.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0;
  const std::string_view read = text.substr(0, start + parser.write(text.data() + start, text.size() - start, error));
  if (!error) parser.finish(error);
  if (error) {
    const auto line = 1 + std::ranges::count(read, '\n');
    return fmt::format("invalid JSON: {} at byte {}{}", error.message(), read.size() + 1,
                       line > 1 ? fmt::format(" (line {})", line) : "");
  }
  JsonValue value = parser.release();
  if (!is_finite(value)) return std::string("invalid JSON: a number is out of range");
  return value;
}

std::optional<std::int64_t> integer_in(const JsonValue& value) {
  if (const std::int64_t* number = value.if_int64()) return *number;
  const std::uint64_t* number = value.if_uint64();
  if (number == nullptr || *number > std::numeric_limits<std::int64_t>::max()) return std::nullopt;
  return static_cast<std::int64_t>(*number);
}

std::string_view text_of(const JsonMap& map, std::string_view name) {
  const JsonValue* value = map.if_contains(name);
  const boost::json::string* text = value == nullptr ? nullptr : value->if_string();
  return text == nullptr ? std::string_view() : std::string_view(*text);
}

bool flag_of(const JsonMap& map, std::string_view name) {
  const JsonValue* value = map.if_contains(name);
  return value != nullptr && value->is_bool() && value->get_bool();
}

std::optional<std::int64_t> integer_of(const JsonMap& map, std::string_view name) {
  const JsonValue* value = map.if_contains(name);
  return value == nullptr ? std::nullopt : integer_in(*value);
}

const JsonList& list_of(const JsonMap& map, std::string_view name) {
  static const JsonList kNone;
  const JsonValue* value = map.if_contains(name);
  return value == nullptr || !value->is_array() ? kNone : value->get_array();
}

const JsonMap& map_of(const JsonMap& map, std::string_view name) {
  static const JsonMap kNone;
  const JsonValue* value = map.if_contains(name);
  return value == nullptr || !value->is_object() ? kNone : value->get_object();
}

}  // namespace warren
