#include "server/settings/erlang/term.hpp"

#include <doctest/doctest.h>

#include <string>

namespace warren::term_test {

using namespace warren::server::erlang;

namespace {

std::string shown(const Term& term) {
  if (term.kind == Term::Kind::string) return '"' + term.text + '"';
  if (term.kind == Term::Kind::function) return "fun";
  if (term.kind != Term::Kind::list && term.kind != Term::Kind::tuple) return term.text;
  std::string items;
  for (const Term& item : term.items) items += (items.empty() ? "" : " ") + shown(item);
  return term.kind == Term::Kind::list ? "[" + items + "]" : "{" + items + "}";
}

std::string parsed(std::string_view text) {
  const auto term = parse_list_file(text);
  return term ? shown(*term) : std::to_string(term.error().line) + ": " + term.error().why;
}

}  // namespace

TEST_CASE("terms may have all forms that Erlang reads from a file") {
  CHECK(parsed("% only a comment") == "[]");
  CHECK(parsed("[ {a@b, 'x.y'} , % c\r\n [], {} ] . % end") == "[{a@b x.y} [] {}]");
  CHECK(parsed("[-1, +2, 1_000, 16#fF, $a, 0.5, 1.0e-3].") == "[-1 2 1000 255 97 0.5 1.0e-3]");
  CHECK(parsed(R"(["a%" "b", "\"\\\.\s\101\x42", <<>>, <<"c"/utf8, 100>>].)") == R"(["a%b" ""\. AB" "" "cd"])");
  CHECK(parsed("[#{a => 1, b => #{}}, fun m:f/2].") == "[[{a 1} {b []}] fun]");
}

TEST_CASE("a syntax error has its line, and does not quote the text") {
  CHECK(parsed("[a,\n b\n c].") == "3: expected ',' or ']'");
  CHECK(parsed("[a,\n].") == "2: expected a term");
  CHECK(parsed("[\n\"secret].\n") == "2: a closing quotation mark is missing");
  CHECK(parsed("[Variable].") == "1: expected a term");
  CHECK(parsed("[]") == "1: expected '.' after the list");
  CHECK(parsed("[]. [].") == "1: expected the end of the file");
  CHECK(parsed("{a}.") == "1: expected '['");
  CHECK(parsed(std::string(100'000, '[')) == "1: terms are nested more than 64 levels deep");
}

TEST_CASE("arguments are flags with terms, and other words are strings") {
  std::string all;
  for (const Flag& flag : parse_arguments(" x +S 2:2\n-rabbit a [{b, -1}] c \"d e\" f /g.json -1 -noshell"))
    all += flag.name + shown({Term::Kind::list, {}, flag.values});
  CHECK(all == R"([x]+S["2:2"]-rabbit[a [{b -1}] c "d e" f "/g.json" -1]-noshell[])");
}

}  // namespace warren::term_test
