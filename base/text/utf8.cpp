#include "base/text/utf8.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace warren {

std::string shortened_text(std::string_view text, std::size_t bytes_max) {
  constexpr std::string_view kEllipsis = "...";
  if (text.size() <= bytes_max) return std::string(text);
  const auto continues_character = [](char c) { return (static_cast<unsigned char>(c) & 0xc0) == 0x80; };
  std::size_t end = bytes_max - kEllipsis.size();
  while (end > 0 && continues_character(text[end])) --end;
  return std::string(text.substr(0, end)).append(kEllipsis);
}

std::size_t control_character_bytes(std::string_view text) {
  constexpr unsigned char kLastControl = 0x9f;
  if (static_cast<unsigned char>(text.front()) < ' ' || text.front() == '\x7f') return 1;
  return text.size() > 1 && text[0] == '\xc2' && static_cast<unsigned char>(text[1]) <= kLastControl ? 2 : 0;
}

std::string printable_text(std::string_view text, std::string_view kept) {
  std::string printable;
  while (!text.empty()) {
    const std::size_t bytes = kept.find(text.front()) == kept.npos ? control_character_bytes(text) : 0;
    if (bytes == 0) printable += text.front();
    for (const char c : text.substr(0, bytes)) printable += fmt::format("\\x{:02x}", static_cast<unsigned char>(c));
    text.remove_prefix(std::max<std::size_t>(bytes, 1));
  }
  return printable;
}

}  // namespace warren
