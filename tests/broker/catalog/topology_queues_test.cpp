#include "base/limits.hpp"
#include "tests/broker/catalog/world.hpp"

namespace warren::broker {
namespace {

constexpr SessionRef kAlice{SessionId(1), NodeId(1), 0};
constexpr SessionRef kBob{SessionId(1), NodeId(1), 1};

}  // namespace

TEST_CASE("a declared queue is found by name and by identity, in its first epoch") {
  CatalogFixture world;
  QueueDefinition wanted = world.queue_definition("q");
  wanted.ref = {QueueId(999), Epoch(999)};
  wanted.durable = true;
  wanted.owner = NodeId(3);
  wanted.declared_on = 2;
  wanted.arguments = table({{"x-max-length", 5}});
  CHECK(count_changes<QueueCreated>(world.apply(DeclareQueue{wanted})) == 1);
  const QueueDefinition* stored = world.catalog().find_queue(world.vhost(), "q");
  REQUIRE(stored != nullptr);
  CHECK(stored->ref.id != QueueId(999));
  CHECK(stored->ref.epoch == Epoch(1));
  CHECK(stored->durable);
  CHECK(stored->owner == NodeId(3));
  CHECK(stored->declared_on == 2);
  CHECK(stored->arguments == wanted.arguments);
  CHECK(world.catalog().queue(stored->ref.id) == stored);
}

TEST_CASE("declaring an existing queue succeeds without a change, whatever its properties") {
  CatalogFixture world;
  world.declare_queue("q");
  const QueueId id = world.queue_id("q");
  const Revision before = world.catalog().revision();
  CHECK(world.declare_queue("q", kAlice).empty());
  CHECK(world.catalog().revision() == before);
  CHECK(world.queue_id("q") == id);
}

TEST_CASE("deleting a queue by id does not delete a later queue of the same name") {
  CatalogFixture world;
  world.declare_queue("q");
  const QueueId first = world.queue_id("q");
  CHECK(count_changes<QueueDeleted>(world.apply(DeleteQueue{first})) == 1);
  world.declare_queue("q");
  CHECK(world.queue_id("q") > first);
  CHECK(world.apply(DeleteQueue{first}).empty());
  CHECK(world.has_queue("q"));
  CHECK(world.catalog().queue(first) == nullptr);
}

TEST_CASE("deleting a queue deletes its bindings first") {
  CatalogFixture world;
  world.declare_queue("q");
  world.declare_queue("other");
  world.bind("amq.direct", "q", "a");
  world.bind("amq.topic", "q", "#");
  world.bind("amq.topic", "other", "#");
  const auto changes = world.delete_queue("q");
  REQUIRE(changes.size() == 3);
  CHECK(count_changes<BindingDeleted>(changes) == 2);
  REQUIRE(std::holds_alternative<QueueDeleted>(changes.back()));
  CHECK(std::get<QueueDeleted>(changes.back()).queue.name == "q");
  CHECK(world.catalog().binding_count() == 1);
  CHECK(world.route("amq.topic", "k") == Names{"other"});
}

TEST_CASE("the end of a session deletes only its exclusive queues, in the order of their declaration") {
  CatalogFixture world;
  world.declare_queue("a1", kAlice);
  world.declare_queue("b1", kBob);
  world.declare_queue("shared");
  world.declare_queue("a2", kAlice);
  world.declare_queue("a3", kAlice);
  world.delete_queue("a2");
  world.declare_auto_delete_exchange("x", "fanout");
  world.bind("x", "a1");
  const auto changes = world.apply(DeleteExclusiveQueues{kAlice});
  REQUIRE(changes.size() == 4);
  CHECK(std::get<QueueDeleted>(changes[1]).queue.name == "a1");
  CHECK(std::get<QueueDeleted>(changes[2]).queue.name == "a3");
  CHECK(deleted_exchanges(changes) == Names{"x"});
  CHECK(world.has_queue("b1"));
  CHECK(world.has_queue("shared"));
  CHECK(world.apply(DeleteExclusiveQueues{kAlice}).empty());
  CHECK(count_changes<QueueDeleted>(world.apply(DeleteExclusiveQueues{kBob})) == 1);
}

TEST_CASE("one command deletes a bounded number of bindings and queues, and the next one continues") {
  constexpr std::size_t kBindings = limits::kRemovedPerCommandMax + 10;
  CatalogFixture world;
  world.declare_queue("q", kAlice);
  world.declare_queue("small", kAlice);
  for (std::size_t i = 0; i < kBindings; ++i) world.bind("amq.direct", "q", std::to_string(i));
  const DeleteExclusiveQueues command{kAlice};
  CHECK(world.apply(command).size() == limits::kRemovedPerCommandMax);
  CHECK(world.catalog().rest_of(command).has_value());
  CHECK(world.catalog().binding_count() == 10);
  CHECK(world.has_queue("q"));
  CHECK(world.apply(command).size() == 12);
  CHECK_FALSE(world.catalog().rest_of(command).has_value());
  CHECK(world.catalog().queue_count() == 0);
}

TEST_CASE("only queues with bindings invalidate cached routes") {
  CatalogFixture world;
  const Revision before = world.catalog().routes_version().revision;
  world.declare_queue("q");
  world.delete_queue("q");
  CHECK(world.catalog().routes_version().revision == before);
  world.declare_queue("q");
  world.bind("amq.fanout", "q");
  const Revision bound = world.catalog().routes_version().revision;
  CHECK(bound > before);
  world.delete_queue("q");
  CHECK(world.catalog().routes_version().revision > bound);
}

TEST_CASE("the catalog counts the queues that a node owns") {
  CatalogFixture world;
  CHECK(world.catalog().queues_of({}) == 0);
  world.declare_queue("a");
  world.declare_queue("b");
  const NodeId owner = world.catalog().find_queue(world.vhost(), "a")->owner;
  CHECK(world.catalog().queues_of(owner) == 2);
  world.delete_queue("a");
  CHECK(world.catalog().queues_of(owner) == 1);
  world.delete_queue("b");
  CHECK(world.catalog().queues_of(owner) == 0);
}

}  // namespace warren::broker
