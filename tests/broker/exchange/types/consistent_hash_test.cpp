#include "broker/exchange/types.hpp"

#include <map>
#include <string>

#include "tests/broker/catalog/world.hpp"

namespace warren::broker {
namespace {

constexpr const char* kType = "x-consistent-hash";

std::string key_error(const std::string& key) {
  CatalogFixture world;
  world.declare_exchange("c", kType);
  world.declare_queue("q");
  const ClientError refusal = world.expect_error(world.queue_binding("c", "q", key));
  CHECK(refusal.code == amqp::ReplyCode::precondition_failed);
  return refusal.text;
}

std::string argument_error(amqp::Table arguments) {
  CatalogFixture world;
  const ClientError refusal =
      world.expect_error(DeclareExchange{world.exchange_definition("c", kType, std::move(arguments))});
  CHECK(refusal.code == amqp::ReplyCode::precondition_failed);
  return refusal.text;
}

// Returns how many of 4000 keys each queue gets.
std::map<std::string, int> spread_keys(CatalogFixture& world) {
  std::map<std::string, int> counts;
  for (int i = 0; i < 4000; ++i) {
    const Names names = world.route("c", "key" + std::to_string(i));
    REQUIRE(names.size() == 1);
    ++counts[names[0]];
  }
  return counts;
}

}  // namespace

TEST_CASE("an invalid weight is refused") {
  CHECK(key_error("abc") == "The binding key must be an integer: <<\"abc\">>");
  CHECK(key_error("") == "The binding key must be an integer: <<>>");
  CHECK(key_error("1 ") == "The binding key must be an integer: <<\"1 \">>");
  CHECK(key_error("+-1") == "The binding key must be an integer: <<\"+-1\">>");
  CHECK(key_error("0") == "The binding key must be greater than 0");
  CHECK(key_error("-1") == "The binding key must be greater than 0");
  CHECK(key_error("-99999999999999999999") == "The binding key must be greater than 0");
  CHECK(key_error("1000000001") == "The binding key must not exceed 1000000000");
  CHECK(key_error("99999999999999999999") == "The binding key must not exceed 1000000000");
}

TEST_CASE("arguments that exclude each other or name an unknown property are refused") {
  CHECK(argument_error(table({{"hash-header", "h"}, {"hash-property", "message_id"}})) ==
        "hash-header and hash-property are mutually exclusive");
  CHECK(argument_error(table({{"hash-property", "foo"}})) == "Unsupported property: foo");
  CHECK(argument_error(table({{"hash-header", 1}})) ==
        "invalid arg 'hash-header': \"expected longstr, got signedint\"");
}

TEST_CASE("weights 1 to 3 share messages 1 to 3, and a second binding changes nothing") {
  CatalogFixture world;
  world.declare_exchange("c", kType);
  world.declare_queue("one");
  world.declare_queue("three");
  world.bind("c", "one", "1");
  world.bind("c", "three", "3");
  const auto before = spread_keys(world);
  CHECK(before.at("one") > 850);
  CHECK(before.at("one") < 1150);
  world.bind("c", "one", "5");
  CHECK(spread_keys(world) == before);
}

TEST_CASE("removing either binding of a queue removes the queue, and other queues keep their shares") {
  CatalogFixture world;
  world.declare_exchange("c", kType);
  for (const char* queue : {"a", "b", "c"}) {
    world.declare_queue(queue);
    world.bind("c", queue, "+2");
  }
  world.bind("c", "b", "7");
  world.apply(Unbind{world.queue_binding("c", "b", "7")});
  const auto counts = spread_keys(world);
  CHECK(counts.size() == 2);
  CHECK(counts.at("a") > 1800);
  world.apply(Unbind{world.queue_binding("c", "b", "+2")});
  CHECK(spread_keys(world) == counts);
}

TEST_CASE("the hash uses the configured header or property, and messages without it go to one queue") {
  CatalogFixture world;
  world.declare_exchange("c", kType, table({{"hash-header", "h"}}));
  for (int i = 0; i < 8; ++i) {
    world.declare_queue("q" + std::to_string(i));
    world.bind("c", "q" + std::to_string(i), "1");
  }
  std::map<Names, int> by_header;
  std::map<Names, int> without;
  for (int i = 0; i < 100; ++i) {
    const std::string text = std::to_string(i);
    const Names there = world.route_with_headers("c", table({{"h", amqp::Value(text)}}), "k");
    CHECK(world.route_with_headers("c", table({{"h", amqp::Value(text)}}), "other key") == there);
    ++by_header[there];
    ++without[world.route("c", text)];
  }
  CHECK(by_header.size() == 8);
  CHECK(without.size() == 1);
}

TEST_CASE("the hash can use each of the three properties") {
  for (const std::string name : {"correlation_id", "message_id", "timestamp"}) {
    CAPTURE(name);
    CatalogFixture world;
    world.declare_exchange("c", kType, table({{"hash-property", amqp::Value(name)}}));
    for (int i = 0; i < 4; ++i) {
      world.declare_queue("q" + std::to_string(i));
      world.bind("c", "q" + std::to_string(i), "1");
    }
    std::map<Names, int> hits;
    for (int i = 0; i < 100; ++i) {
      const std::string text = std::to_string(i);
      amqp::PropertiesView properties;
      properties.flags = 0xffff;
      properties.correlation_id = name == "correlation_id" ? std::string_view(text) : "same";
      properties.message_id = name == "message_id" ? std::string_view(text) : "same";
      properties.timestamp = name == "timestamp" ? static_cast<std::uint64_t>(i) : 0;
      ++hits[world.route("c", "k", {.more_keys = {}, .properties = &properties})];
    }
    CHECK(hits.size() == 4);
  }
}

TEST_CASE("an exchange without bindings routes nothing") {
  CatalogFixture world;
  world.declare_exchange("c", kType);
  CHECK(world.route("c", "k").empty());
}

}  // namespace warren::broker
