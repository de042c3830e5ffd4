#include "manage/topology/erlang_hash.hpp"

#include <doctest/doctest.h>

namespace warren::manage {
namespace {

std::uint32_t hash_of_value(amqp::Value value) {
  amqp::Table table;
  table.set("a", std::move(value));
  return erlang_hash(table);
}

}  // namespace

// The numbers are those of erlang:phash2([{<<"a">>, Type, Value}], 1 bsl 32) in Erlang 26.
TEST_CASE("a table has the hash that Erlang gives it") {
  CHECK(hash_of_value("a text of more than twelve bytes") == 3328645418u);
  CHECK(hash_of_value("") == 1715640515u);
  CHECK(hash_of_value(true) == 1802062121u);
  CHECK(hash_of_value(amqp::Void{}) == 972185960u);
  CHECK(hash_of_value(std::int32_t{-5}) == 3168892464u);
  CHECK(hash_of_value(std::int64_t{1} << 27) == 1878799901u);
  CHECK(hash_of_value(-(std::int64_t{1} << 27)) == 2848721854u);
  CHECK(hash_of_value(-(std::int64_t{1} << 40)) == 1948608689u);
  CHECK(hash_of_value(1.5) == 3398307074u);
  CHECK(hash_of_value(amqp::Decimal{1, 2}) == 4109350267u);
  CHECK(hash_of_value(amqp::Array{amqp::Value(std::int64_t{1}), amqp::Value(amqp::Table{})}) == 1154313861u);
}

}  // namespace warren::manage
