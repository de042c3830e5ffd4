#include "shard/queues/ownership.hpp"

#include <doctest/doctest.h>

#include "broker/catalog/codec/catalog_snapshot.hpp"
#include "tests/broker/session/surroundings.hpp"

namespace warren::ownership_test {

using namespace warren::shard;
using broker::session::testing::SessionFixture;

namespace {

// Has the same definitions as another log.
struct OwnershipFixture : SessionFixture {
  explicit OwnershipFixture(std::string_view third = "c") {
    add_node("far@h");
    add_mirror_policy("^a$");
    a = declare_queue("a", NodeId(2), true);
    b = declare_queue("b", NodeId(2), true);
    c = declare_queue(third, NodeId(2), true);
  }
  QueueRef a, b, c;
};

}  // namespace

TEST_CASE("queues with another epoch are found, with both their owners") {
  OwnershipFixture before;
  OwnershipFixture after;
  after.apply(broker::TransferOwner{after.a.id, after.a.epoch, NodeId(1)});
  const std::vector<broker::OwnerChanged> moves = owner_changes(ownership_of(before.catalog), after.catalog);
  REQUIRE(moves.size() == 1);
  CHECK(moves[0].queue == before.a.id);
  CHECK(moves[0].from == NodeId(2));
  CHECK(moves[0].to == NodeId(1));
}

TEST_CASE("unchanged, deleted and renamed queues have not moved") {
  OwnershipFixture before;
  CHECK(owner_changes(ownership_of(before.catalog), before.catalog).empty());
  before.apply(broker::TransferOwner{before.a.id, before.a.epoch, NodeId(1)});
  OwnershipFixture after("other");
  after.apply(broker::DeleteQueue{after.a.id});
  CHECK(owner_changes(ownership_of(before.catalog), after.catalog).empty());
}

TEST_CASE("a later catalog of another history is recognised by a queue that it never had, or by an epoch") {
  OwnershipFixture before;
  const auto disowned_by = [&](const OwnershipFixture& later) {
    broker::CatalogImage image;
    REQUIRE(image.read_snapshot(broker::catalog_snapshot(later.catalog)));
    const broker::QueueDefinition* queue = find_disowned_queue(before.catalog, image, NodeId(2));
    return queue == nullptr ? std::string() : queue->name;
  };
  OwnershipFixture after;
  after.apply(broker::DeleteQueue{after.c.id});
  CHECK(disowned_by(after).empty());
  CHECK(disowned_by(OwnershipFixture("other")) == "c");
  SUBCASE("a queue") {
    before.declare_queue("new", NodeId(2), true);
    CHECK(disowned_by(after) == "new");
  }
  SUBCASE("an epoch") {
    before.apply(broker::TransferOwner{before.a.id, before.a.epoch, NodeId(1)});
    CHECK(disowned_by(after) == "a");
  }
}

}  // namespace warren::ownership_test
