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

TEST_CASE("a deletion with a condition fails if the agreement of a partition has ended") {
  PartitionedCatalog f(2);
  const QueueId id = f.queue_id("q");
  const QueueDefinition& second = partition_at(f.catalog(), f.first(), 1);
  const DeleteQueue outdated{id, agreement_fingerprint(f.catalog(), f.first())};
  SUBCASE("by a veto") { f.apply(VetoDeletion{second.ref}); }
  SUBCASE("by a restart of its owner") { f.apply(NodeUp{second.owner, 6, "", 0}); }
  SUBCASE("or there is a partition that was not asked") { f.apply(SetPartitions{id, 3}); }
  CHECK(f.expect_error(outdated).code == amqp::ReplyCode::precondition_failed);
  f.apply(DeleteQueue{id, agreement_fingerprint(f.catalog(), f.first())});
  CHECK(f.catalog().queue(id) == nullptr);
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
