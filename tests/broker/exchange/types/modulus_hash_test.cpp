#include "broker/exchange/types.hpp"

#include <set>
#include <string>

#include "tests/broker/catalog/world.hpp"

namespace warren::broker {

TEST_CASE("a key always goes to the same queue, and every queue gets messages") {
  CatalogFixture world;
  world.declare_exchange("m", "x-modulus-hash");
  CHECK(world.route("m", "k").empty());
  for (const char* queue : {"a", "b", "c"}) {
    world.declare_queue(queue);
    world.bind("m", queue, "ignored");
  }
  std::set<Names> seen;
  for (int i = 0; i < 100; ++i) {
    const std::string key = "key" + std::to_string(i);
    const Names there = world.route("m", key);
    CHECK(there.size() == 1);
    CHECK(world.route("m", key) == there);
    seen.insert(there);
  }
  CHECK(seen.size() == 3);
}

TEST_CASE("removed bindings do not affect the choice") {
  CatalogFixture straight;
  CatalogFixture crooked;
  for (CatalogFixture* world : {&straight, &crooked}) {
    world->declare_exchange("m", "x-modulus-hash");
    for (const char* queue : {"a", "b", "c", "d"}) world->declare_queue(queue);
  }
  crooked.bind("m", "d", "gone");
  for (CatalogFixture* world : {&straight, &crooked})
    for (const char* queue : {"a", "b", "c"}) world->bind("m", queue);
  crooked.apply(Unbind{crooked.queue_binding("m", "d", "gone")});
  for (int i = 0; i < 50; ++i)
    CHECK(straight.route("m", "key" + std::to_string(i)) == crooked.route("m", "key" + std::to_string(i)));
}

}  // namespace warren::broker
