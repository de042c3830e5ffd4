#include "broker/exchange/types.hpp"

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "tests/broker/catalog/world.hpp"
#include "tests/broker/exchange/whole_route.hpp"

namespace warren::broker {
namespace {

constexpr const char* kLength = "x-recent-history-length";

// Returns the exchanges that store a message with these headers.
std::vector<ExchangeId> storing_exchanges(CatalogFixture& world, Router& router, std::string_view exchange,
                                          const amqp::Table& headers = {}) {
  ByteBuffer encoded;
  amqp::encode_table(headers, encoded);
  amqp::PropertiesView properties;
  properties.flags = static_cast<std::uint16_t>(amqp::Property::headers);
  properties.headers = encoded.view().substr(sizeof(std::uint32_t));
  whole_route(router, world.exchange_record(exchange), "k", {.more_keys = {}, .properties = &properties}, world.rng());
  const std::span<const ExchangeId> found = router.history_exchanges();
  return {found.begin(), found.end()};
}

}  // namespace

TEST_CASE("a recent-history exchange routes as a fanout") {
  CatalogFixture world;
  world.declare_exchange("h", "x-recent-history");
  world.declare_queue("q1");
  world.declare_queue("q2");
  world.bind("h", "q2", "a");
  world.bind("h", "q1", "b");
  CHECK(world.route("h", "anything") == Names{"q1", "q2"});
  world.apply(Unbind{world.queue_binding("h", "q1", "b")});
  CHECK(world.route("h", "b") == Names{"q2"});
}

TEST_CASE("the router reports all exchanges on the route that store the message, with or without a bound queue") {
  CatalogFixture world;
  Router router(world.catalog());
  world.declare_exchange("f", "fanout");
  world.declare_exchange("h1", "x-recent-history");
  world.declare_exchange("h2", "x-recent-history");
  world.bind_exchange("f", "h1");
  world.bind_exchange("h1", "h2");
  const ExchangeId first = world.exchange_record("h1").definition.id;
  const ExchangeId second = world.exchange_record("h2").definition.id;
  for (int repeat = 0; repeat < 2; ++repeat) {
    CHECK(storing_exchanges(world, router, "f") == std::vector{first, second});
    CHECK_FALSE(router.last_is_cacheable());
    CHECK(storing_exchanges(world, router, "h2") == std::vector{second});
    CHECK(storing_exchanges(world, router, "amq.fanout").empty());
    CHECK(storing_exchanges(world, router, "").empty());
  }
}

TEST_CASE("a message with the no-store header set to true is not stored") {
  CatalogFixture world;
  Router router(world.catalog());
  world.declare_exchange("h", "x-recent-history");
  const auto kept = [&](const amqp::Value& value) {
    return !storing_exchanges(world, router, "h", table({{"x-recent-history-no-store", value}})).empty();
  };
  CHECK_FALSE(kept(true));
  CHECK(kept(false));
  CHECK(kept("true"));
  CHECK(kept(1));
}

TEST_CASE("the length comes from the argument, of any integer type, and defaults to 20") {
  CatalogFixture world;
  world.declare_exchange("default", "x-recent-history");
  world.declare_exchange("two", "x-recent-history", table({{kLength, std::int8_t{2}}}));
  world.declare_exchange("many", "x-recent-history", table({{kLength, std::int64_t{1} << 40}}));
  CHECK(world.exchange_record("default").type->history_size() == 20);
  CHECK(world.exchange_record("two").type->history_size() == 2);
  CHECK(world.exchange_record("many").type->history_size() == std::uint64_t{1} << 40);
  CHECK(world.exchange_record("amq.fanout").type->history_size() == 0);
}

TEST_CASE("a length that is no positive integer is refused") {
  CatalogFixture world;
  struct Case {
    amqp::Value length;
    std::string_view shown;
  };
  for (const Case& one : {Case{0, "0"}, Case{-1, "-1"}, Case{"two", "<<\"two\">>"}, Case{true, "true"}}) {
    const auto refusal = world.expect_error(
        DeclareExchange{world.exchange_definition("h", "x-recent-history", table({{kLength, one.length}}))});
    CHECK(refusal.code == amqp::ReplyCode::precondition_failed);
    CHECK(refusal.text ==
          "Invalid argument " + std::string(one.shown) + ", 'x-recent-history-length' must be a positive integer");
  }
}

}  // namespace warren::broker
