#include "broker/definitions/erlang_terms.hpp"

#include "tests/broker/catalog/world.hpp"

namespace warren::broker {

TEST_CASE("values are printed as Erlang terms, as in RabbitMQ") {
  CHECK(erlang_term(amqp::Value(std::int64_t{-1})) == "-1");
  CHECK(erlang_term(amqp::Value(true)) == "true");
  CHECK(erlang_term(amqp::Value(amqp::Void{})) == "null");
  CHECK(erlang_term(amqp::Value("a\"b\\")) == R"(<<"a\"b\\">>)");
  CHECK(erlang_term(amqp::Value(amqp::Array{"a", std::int64_t{1}})) == R"([<<"a">>,1])");
  CHECK(erlang_term(table({{"foo", std::int64_t{1}}, {"t", table({})}})) == R"([{<<"foo">>,1},{<<"t">>,[]}])");
  CHECK(erlang_term(static_cast<const amqp::Value*>(nullptr)) == "none");
}

}  // namespace warren::broker
