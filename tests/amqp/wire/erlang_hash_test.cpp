#include "amqp/wire/erlang_hash.hpp"

#include <doctest/doctest.h>

namespace warren::amqp {
namespace {

std::uint32_t hash_of_value(Value value) {
  Table table;
  table.set("a", std::move(value));
  return erlang_hash(table);
}

}  // namespace

// The numbers are those of erlang:phash2([{<<"a">>, Type, Value}], 1 bsl 32) in Erlang 26.
TEST_CASE("a table has the hash that Erlang gives it") {
  CHECK(hash_of_value("a text of more than twelve bytes") == 3328645418u);
  CHECK(hash_of_value("") == 1715640515u);
  CHECK(hash_of_value(true) == 1802062121u);
  CHECK(hash_of_value(Void{}) == 972185960u);
  CHECK(hash_of_value(std::int32_t{-5}) == 3168892464u);
  CHECK(hash_of_value(std::int64_t{1} << 27) == 1878799901u);
  CHECK(hash_of_value(-(std::int64_t{1} << 27)) == 2848721854u);
  CHECK(hash_of_value(-(std::int64_t{1} << 40)) == 1948608689u);
  CHECK(hash_of_value(1.5) == 3398307074u);
  CHECK(hash_of_value(Decimal{1, 2}) == 4109350267u);
  CHECK(hash_of_value(Array{Value(std::int64_t{1}), Value(Table{})}) == 1154313861u);
}

// The numbers are those of erlang:phash2/1.
TEST_CASE("a text, a list of texts and a single value have the hashes that Erlang gives them") {
  constexpr std::string_view kTexts[] = {"a", "b"};
  CHECK((erlang_hash_of_text("") & kErlangHashMask) == 13708901);
  CHECK((erlang_hash_of_text("user0") & kErlangHashMask) == 107992152);
  CHECK((erlang_hash_of_texts(kTexts) & kErlangHashMask) == 3094894);
  CHECK((erlang_hash_of_value(Void{}) & kErlangHashMask) == 45914356);
  CHECK((erlang_hash_of_value(true) & kErlangHashMask) == 506293);
  CHECK((erlang_hash_of_value(1.5) & kErlangHashMask) == 10380315);
}

}  // namespace warren::amqp
