#include "tools/ctl/print/cells.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <boost/json/visit.hpp>

namespace warren::ctl {
namespace {

std::string escaped(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == '\n')
      out += "\\n";
    else if (c == '\t')
      out += "\\t";
    else if (c == '\r')
      out += "\\r";
    else if (byte < ' ' || c == '\x7f')
      out += fmt::format("\\{:03o}", byte);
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
