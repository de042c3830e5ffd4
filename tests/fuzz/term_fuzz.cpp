// Fuzzes the parser of Erlang terms: a parsed term is parsed the same after printing, and lines are those of the input.
#include <algorithm>
#include <cstdint>
#include <string>

#include "base/check.hpp"
#include "server/settings/erlang/term.hpp"

using namespace warren::server::erlang;

namespace {

void check_bounds(const Term& term, int lines, int depth) {
  WARREN_CHECK(depth <= kTermDepthMax, "the depth is bounded");
  WARREN_CHECK(term.line >= 1 && term.line <= lines, "a term is on a line of the input");
  for (const Term& item : term.items) check_bounds(item, lines, depth + 1);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const int lines = 1 + static_cast<int>(std::ranges::count(text, '\n'));
  for (const Flag& flag : parse_arguments(text))
    for (const Term& value : flag.values) check_bounds(value, lines, 0);
  const auto term = parse_list_file(text);
  if (!term) {
    WARREN_CHECK(term.error().line <= lines && !term.error().why.empty(), "an error has a line and a reason");
    return 0;
  }
  check_bounds(*term, lines, 0);
  const auto again = parse_list_file(text_of(*term) + ".");
  WARREN_CHECK(again.ok() && text_of(*again) == text_of(*term), "a printed term is parsed the same");
  return 0;
}
