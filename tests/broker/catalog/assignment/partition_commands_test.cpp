#include "broker/catalog/assignment/partition_commands.hpp"

#include <doctest/doctest.h>

#include <set>

#include "broker/catalog/assignment/partitions.hpp"
#include "tests/broker/catalog/world.hpp"

namespace warren::broker {
namespace {

// Three nodes, and the queue "q" with `count` partitions.
struct PartitionedCatalog : CatalogFixture {
  explicit PartitionedCatalog(std::int32_t count) {
    for (const char* name : {"a", "b", "c"}) apply(AddNode{name, NodeKind::disc, "h", 1});
    for (const std::uint32_t node : {1, 2, 3}) apply(NodeUp{NodeId(node), 5, "", 0});
    QueueDefinition queue = queue_definition("q");
    queue.owner = NodeId(1);
    queue.arguments = table({{"x-partitions", count}});
    apply(DeclareQueue{queue});
  }
  const QueueDefinition& first() const { return *catalog().find_queue(vhost(), "q"); }
  const SlotMap& slots() const { return *first().partitioning->slots; }
};

}  // namespace

TEST_CASE("partitions are spread over the nodes, and deleted with their queue") {
  PartitionedCatalog f(6);
  std::multiset<std::uint32_t> owners;
  for_each_partition(f.catalog(), f.first(), [&](const QueueDefinition& one) { owners.insert(one.owner.value); });
  CHECK(owners == std::multiset<std::uint32_t>{1, 1, 2, 2, 3, 3});
  CHECK(count_changes<QueueDeleted>(f.delete_queue("q")) == 6);
}

TEST_CASE("a deletion with a condition fails unless every partition was counted in its present epoch") {
  PartitionedCatalog f(2);
  const QueueId id = f.queue_id("q");
  std::vector<Epoch> epochs;
  for_each_partition(f.catalog(), f.first(), [&](const QueueDefinition& one) { epochs.push_back(one.ref.epoch); });
  for (const DeleteQueue& outdated : {DeleteQueue{id, {epochs[0]}}, DeleteQueue{id, {epochs[0], Epoch(999)}}})
    CHECK(f.expect_error(outdated).code == amqp::ReplyCode::precondition_failed);
  CHECK(count_changes<QueueDeleted>(f.apply(DeleteQueue{id, epochs})) == 2);
}

TEST_CASE("a move to a retired partition or of slots that do not exist is refused") {
  PartitionedCatalog f(3);
  const QueueId id = f.queue_id("q");
  f.apply(SetPartitions{id, 2});
  for (const Command& command : {Command(MoveSlots{id, 0, 0, 2}), Command(MoveSlots{id, 2, 1, 0}),
                                 Command(MoveSlots{id, 0, kSlots, 0}), Command(SetPartitions{id, 0})})
    CHECK(f.expect_error(command).code == amqp::ReplyCode::precondition_failed);
}

TEST_CASE("only the present epoch and process of the source can end a hand-over") {
  PartitionedCatalog f(2);
  const QueueRef source = f.first().ref;
  f.apply(MoveSlots{source.id, 0, 9, 1});
  f.apply(EndHandOver{source, 4, 1});
  f.apply(EndHandOver{{source.id, Epoch(source.epoch.value + 1)}, 5, 1});
  CHECK(f.slots().sources() == std::vector<PartitionNumber>{0});
  f.apply(EndHandOver{source, 5, 1});
  CHECK(f.slots().sources().empty());
}

}  // namespace warren::broker
