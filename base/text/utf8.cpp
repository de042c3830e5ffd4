#include "base/text/utf8.hpp"

#include <fmt/format.h>

namespace warren {

std::string printable_text(std::string_view text) {
  std::string printable;
  for (const char c : text) {
    if (static_cast<unsigned char>(c) < ' ' || c == '\x7f')
      printable += fmt::format("\\x{:02x}", int{c});
    else
      printable += c;
  }
  return printable;
}

}  // namespace warren
