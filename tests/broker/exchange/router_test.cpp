#include "broker/exchange/router.hpp"

#include <array>
#include <string>

#include "tests/broker/catalog/world.hpp"
#include "tests/broker/exchange/whole_route.hpp"

namespace warren::broker {
namespace {

amqp::Table with_alternate_exchange(std::string_view name) { return table({{"alternate-exchange", name}}); }

void queues(CatalogFixture& world, std::initializer_list<const char*> names) {
  for (const char* name : names) world.declare_queue(name);
}

}  // namespace

TEST_CASE("the default exchange routes by queue name, also to new queues") {
  CatalogFixture world;
  CHECK(world.route("", "q").empty());
  world.declare_queue("q");
  CHECK(world.route("", "q") == Names{"q"});
  world.delete_queue("q");
  CHECK(world.route("", "q").empty());
}

TEST_CASE("every exchange type sees the keys of CC and BCC") {
  const std::array<std::string_view, 2> more{"b", "c"};
  const RoutingExtras extras{.more_keys = more, .properties = nullptr};
  CatalogFixture world;
  queues(world, {"a", "b", "c", "d"});
  world.declare_exchange("d", "direct");
  world.declare_exchange("t", "topic");
  for (const char* name : {"a", "b", "c", "d"}) {
    world.bind("d", name, name);
    world.bind("t", name, std::string("#.") + name);
  }
  for (const char* exchange : {"", "d", "t"}) {
    CAPTURE(exchange);
    CHECK(world.route(exchange, "a", extras) == Names{"a", "b", "c"});
    CHECK(world.route(exchange, "a") == Names{"a"});
    CHECK(world.route(exchange, "c", extras) == Names{"b", "c"});
  }
}

TEST_CASE("a route has each queue once, the oldest first, whichever binding leads to it") {
  CatalogFixture world;
  queues(world, {"q1", "q2", "q3"});
  world.declare_exchange("f", "fanout");
  world.declare_exchange("t", "topic");
  world.bind("f", "q3");
  world.bind("f", "q1");
  world.bind_exchange("f", "t");
  world.bind("t", "q2", "#");
  world.bind("t", "q1", "k");
  CHECK(world.route("f", "k") == Names{"q1", "q2", "q3"});
}

TEST_CASE("exchanges route to other exchanges by the keys of the message") {
  CatalogFixture world;
  queues(world, {"q"});
  world.declare_exchange("a", "topic");
  world.declare_exchange("b", "direct");
  world.bind_exchange("a", "b", "#.end");
  world.bind("b", "q", "the.end");
  CHECK(world.route("a", "the.end") == Names{"q"});
  CHECK(world.route("a", "an.end").empty());
  CHECK(world.route("a", "the.beginning").empty());
}

TEST_CASE("a cycle of exchanges ends, with one message per queue") {
  CatalogFixture world;
  queues(world, {"qa", "qb"});
  world.declare_exchange("a", "fanout");
  world.declare_exchange("b", "fanout");
  world.bind_exchange("a", "b");
  world.bind_exchange("b", "a");
  world.bind_exchange("a", "a");
  world.bind("a", "qa");
  world.bind("b", "qb");
  CHECK(world.route("a", "k") == Names{"qa", "qb"});
  CHECK(world.route("b", "k") == Names{"qa", "qb"});
}

TEST_CASE("a long chain of exchanges with cycles is followed to its end") {
  CatalogFixture world;
  queues(world, {"q"});
  constexpr int kLength = 100;
  for (int i = 0; i <= kLength; ++i) world.declare_exchange("x" + std::to_string(i), "fanout");
  for (int i = 0; i < kLength; ++i) {
    world.bind_exchange("x" + std::to_string(i), "x" + std::to_string(i + 1));
    world.bind_exchange("x" + std::to_string(i + 1), "x" + std::to_string(i));
  }
  world.bind("x" + std::to_string(kLength), "q");
  CHECK(world.route("x0", "k") == Names{"q"});
}

TEST_CASE("an internal exchange is reached through a binding") {
  CatalogFixture world;
  queues(world, {"q"});
  ExchangeDefinition internal = world.exchange_definition("i", "fanout");
  internal.internal = true;
  world.apply(DeclareExchange{internal});
  world.declare_exchange("x", "fanout");
  world.bind_exchange("x", "i");
  world.bind("i", "q");
  CHECK(world.route("x", "k") == Names{"q"});
}

TEST_CASE("an alternate exchange gets only the messages that its exchange does not match") {
  CatalogFixture world;
  queues(world, {"q", "rest"});
  world.declare_exchange("x", "direct", with_alternate_exchange("ae"));
  world.declare_exchange("ae", "fanout");
  world.bind("x", "q", "k");
  world.bind("ae", "rest");
  CHECK(world.route("x", "k") == Names{"q"});
  CHECK(world.route("x", "other") == Names{"rest"});
}

TEST_CASE("a missing alternate exchange is ignored until it is declared") {
  CatalogFixture world;
  queues(world, {"rest"});
  world.declare_exchange("x", "direct", with_alternate_exchange("ae"));
  CHECK(world.route("x", "k").empty());
  world.declare_exchange("ae", "fanout");
  CHECK(world.route("x", "k").empty());  // an alternate without bindings
  world.bind("ae", "rest");
  CHECK(world.route("x", "k") == Names{"rest"});
  world.apply(DeleteExchange{world.vhost(), "ae"});
  CHECK(world.route("x", "k").empty());
}

TEST_CASE("an exchange that matches an exchange without bindings does not use its alternate") {
  CatalogFixture world;
  queues(world, {"rest"});
  world.declare_exchange("x", "fanout", with_alternate_exchange("ae"));
  world.declare_exchange("empty", "fanout");
  world.declare_exchange("ae", "fanout");
  world.bind("ae", "rest");
  CHECK(world.route("x", "k") == Names{"rest"});
  world.bind_exchange("x", "empty");
  CHECK(world.route("x", "k").empty());
}

TEST_CASE("each visited exchange has its own alternate, and a cycle of alternates ends") {
  CatalogFixture world;
  queues(world, {"q", "rest"});
  world.declare_exchange("x", "fanout");
  world.declare_exchange("y", "direct", with_alternate_exchange("z"));
  world.declare_exchange("z", "direct", with_alternate_exchange("y"));
  world.bind_exchange("x", "y");
  world.bind("x", "q");
  CHECK(world.route("x", "k") == Names{"q"});
  world.bind("z", "rest", "k");
  CHECK(world.route("x", "k") == Names{"q", "rest"});
}

TEST_CASE("the default exchange may be an alternate, also for new queues") {
  CatalogFixture world;
  world.declare_exchange("x", "direct", with_alternate_exchange(""));
  CHECK(world.route("x", "q").empty());
  world.declare_queue("q");
  CHECK(world.route("x", "q") == Names{"q"});
}

TEST_CASE("every change of the bindings updates a cached route") {
  CatalogFixture world;
  queues(world, {"q1", "q2"});
  world.declare_exchange("f", "fanout");
  world.declare_exchange("t", "topic");
  world.bind_exchange("f", "t");
  for (int round = 0; round < 2; ++round) {
    world.bind("t", "q1", "k");
    CHECK(world.route("f", "k") == Names{"q1"});
    CHECK(world.route("f", "other").empty());
    world.bind("f", "q2");
    CHECK(world.route("f", "k") == Names{"q1", "q2"});
    CHECK(world.route("f", "other") == Names{"q2"});
    world.apply(Unbind{world.queue_binding("t", "q1", "k")});
    CHECK(world.route("f", "k") == Names{"q2"});
    world.apply(Unbind{world.queue_binding("f", "q2")});
    CHECK(world.route("f", "k").empty());
  }
}

TEST_CASE("a route that depends on headers or chance is not cached, whichever exchange leads to it") {
  CatalogFixture world;
  queues(world, {"q"});
  world.declare_exchange("f", "fanout");
  world.declare_exchange("h", "headers");
  world.bind_exchange("f", "h");
  world.bind("h", "q", "", table({{"a", 1}}));
  CHECK(world.route_with_headers("f", table({{"a", 1}})) == Names{"q"});
  CHECK(world.route_with_headers("f", table({{"a", 2}})).empty());
  CHECK(world.route_with_headers("f", table({{"a", 1}})) == Names{"q"});
}

TEST_CASE("a message is not routed to queues of another vhost") {
  CatalogFixture world;
  world.apply(AddVhost{"other"});
  world.declare_queue("q");
  const Exchange& elsewhere = *world.catalog().find_exchange(world.catalog().find_vhost("other")->id, "");
  Router router(world.catalog());
  CHECK(whole_route(router, elsewhere, "q", {}, world.rng()).empty());
}

}  // namespace warren::broker
