#include "broker/queue/browse/message_filter.hpp"

#include <doctest/doctest.h>

#include "amqp/properties.hpp"

namespace warren::message_filter_test {

using namespace warren::broker;

bool passes(const MessageFilter& filter, const amqp::Properties& properties) {
  ByteBuffer raw;
  amqp::encode_properties(properties, raw);
  return filter.matches(5, "key", raw.view(), "some body");
}

TEST_CASE("a message must meet every condition of a filter") {
  const amqp::Properties order{
      .has_headers = true, .headers = {{{"tenant", "acme"}, {"n", std::int16_t{42}}}}, .message_id = "m1"};
  CHECK(passes({}, {}));
  CHECK(passes({{{"n", "42"}, {"tenant", "acme"}, {"message_id", "m1"}}, "key", "e b"}, order));
  CHECK_FALSE(passes({{{"n", "42"}, {"tenant", "acm"}}}, order));
  CHECK_FALSE(passes({{{"type", ""}}}, order));
  CHECK_FALSE(passes({.routing_key = "ke"}, order));
  CHECK_FALSE(passes({.body_text = "bodyx"}, order));
}

TEST_CASE("a header of each type is found by its text") {
  const amqp::Table values{{{"-3", std::int8_t{-3}},
                            {"200", std::uint8_t{200}},
                            {"70000", 70000},
                            {"-70000", std::int64_t{-70000}},
                            {"true", true},
                            {"1.5", 1.5},
                            {"999", amqp::Timestamp{999}},
                            {"x", amqp::ByteArray{"x"}},
                            {"", ""}}};
  for (const auto& [text, value] : values.entries)
    CHECK(passes({{{"h", text}}}, {.has_headers = true, .headers = {{{"h", value}}}}));
}

TEST_CASE("the age of a message is its stay in the queue, whatever its publisher wrote") {
  ArrivalTimes arrivals;
  arrivals.add({1, 100});
  arrivals.add({6, 300});
  CHECK(passes({.before_s = 101, .since_s = 100, .arrivals = arrivals}, {}));
  CHECK(passes({.before_s = 101, .arrivals = arrivals}, {.timestamp = 5000}));
  CHECK_FALSE(passes({.before_s = 100, .arrivals = arrivals}, {.timestamp = 50}));
  CHECK_FALSE(passes({.before_s = 100}, {.timestamp = 50}));
}

}  // namespace warren::message_filter_test
