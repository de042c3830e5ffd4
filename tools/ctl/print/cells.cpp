#include "tools/ctl/print/cells.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <boost/json/visit.hpp>

#include "base/text/utf8.hpp"

namespace warren::ctl {
namespace {

// rabbitmqctl writes these three with letters.
std::string escaped(std::string_view text) {
  constexpr std::string_view kNamed = "\n\t\r";
  constexpr std::string_view kLetters = "ntr";
  std::string out;
  for (const char c : printable_text(text, kNamed)) {
    if (const std::size_t at = kNamed.find(c); at != kNamed.npos)
      out += {'\\', kLetters[at]};
    else
      out += c;
  }
  return out;
}

// Formats a value within a table of arguments, where texts are quoted.
std::string element(const JsonValue& value);

std::string joined(const JsonList& list, std::string (*write)(const JsonValue&)) {
  std::string out = "[";
  for (const JsonValue& value : list) {
    if (&value != &list.front()) out += ", ";
    out += write(value);
  }
  return out += ']';
}

std::string pairs(const JsonMap& map) {
  std::string out = "[";
  for (const auto& entry : map) {
    if (&entry != map.begin()) out += ", ";
    out += fmt::format("{{\"{}\",{}}}", escaped(entry.key()), element(entry.value()));
  }
  return out += ']';
}

std::string element(const JsonValue& value) {
  if (const auto* text = value.if_string()) return fmt::format("\"{}\"", escaped(*text));
  if (const auto* list = value.if_array()) return joined(*list, element);
  return cell(value);
}

struct Writer {
  std::string operator()(std::nullptr_t) const { return {}; }
  std::string operator()(bool flag) const { return flag ? "true" : "false"; }
  std::string operator()(std::int64_t number) const { return fmt::format("{}", number); }
  std::string operator()(std::uint64_t number) const { return fmt::format("{}", number); }
  std::string operator()(double number) const { return fmt::format("{}", number); }
  std::string operator()(const boost::json::string& text) const { return escaped(text); }
  std::string operator()(const JsonList& list) const { return joined(list, cell); }
  std::string operator()(const JsonMap& map) const { return pairs(map); }
};

}  // namespace

std::string cell(const JsonValue& value) { return boost::json::visit(Writer{}, value); }

std::size_t width(std::string_view text) {
  return static_cast<std::size_t>(std::ranges::count_if(text, [](char c) { return (c & 0xc0) != 0x80; }));
}

}  // namespace warren::ctl
