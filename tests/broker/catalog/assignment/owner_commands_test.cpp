// Catalog commands that a queue's owner proposes.
#include "broker/catalog/catalog.hpp"

#include <doctest/doctest.h>

#include "broker/catalog/assignment/epoch_numbers.hpp"

namespace warren::broker {
namespace {

constexpr NodeId kOwner{1};
constexpr NodeId kFirstMirror{2};
constexpr NodeId kSecondMirror{3};
constexpr QueueId kQueue{5};
constexpr Epoch kEpoch{4};

// A queue that node 1 owns and nodes 2 and 3 mirror.
class MirroredQueueFixture {
 public:
  explicit MirroredQueueFixture(std::vector<NodeId> in_sync, FeatureLevel level = kFirstFeatureLevel,
                                bool is_durable = false) {
    Definitions definitions;
    definitions.counters.feature_level = level;
    for (const NodeId node : {kOwner, kFirstMirror, kSecondMirror})
      definitions.nodes.push_back({.id = node,
                                   .name = "w" + std::to_string(node.value),
                                   .host = "h",
                                   .cluster_port = 1,
                                   .incarnation = 7,
                                   .running = true});
    for (NodeDefinition& node : definitions.nodes) node.feature_level = level;
    definitions.vhosts.push_back({VhostId(1), "/", {}});
    QueueDefinition queue;
    queue.ref = {kQueue, kEpoch};
    queue.vhost = VhostId(1);
    queue.name = "q";
    queue.durable = is_durable;
    queue.owner = kOwner;
    queue.mirrors = {kFirstMirror, kSecondMirror};
    queue.in_sync = std::move(in_sync);
    definitions.queues.push_back(queue);
    std::vector<std::string> warnings;
    catalog.restore(std::move(definitions), warnings);
  }

  const QueueDefinition& queue() const { return *catalog.queue(kQueue); }
  std::vector<Change> apply(const Command& command) {
    auto result = catalog.apply(command);
    REQUIRE(result.ok());
    return result.value().changes;
  }
  std::string error_of(const Command& command) {
    auto result = catalog.apply(command);
    REQUIRE_FALSE(result.ok());
    return result.error().text;
  }

  Catalog catalog;
};

using Nodes = std::vector<NodeId>;

}  // namespace

TEST_CASE("SetInSync adds a mirror to the in-sync set and removes it") {
  MirroredQueueFixture mirrored({});
  const auto changes = mirrored.apply(SetInSync{kQueue, kEpoch, 0, kSecondMirror, true});
  REQUIRE(changes.size() == 1);
  CHECK(std::get<MirrorsChanged>(changes.front()).queue == kQueue);
  CHECK(mirrored.queue().in_sync == Nodes{kSecondMirror});
  CHECK(mirrored.apply(SetInSync{kQueue, kEpoch, 0, kSecondMirror, true}).empty());
  CHECK(mirrored.apply(SetInSync{kQueue, kEpoch, 1, kFirstMirror, true}).size() == 1);
  CHECK(mirrored.queue().in_sync == Nodes{kSecondMirror, kFirstMirror});
  CHECK(mirrored.apply(SetInSync{kQueue, kEpoch, 2, kSecondMirror, false}).size() == 1);
  CHECK(mirrored.queue().in_sync == Nodes{kFirstMirror});
  CHECK(mirrored.queue().ref.epoch == kEpoch);
}

TEST_CASE("only the present epoch and process of its owner delete a queue") {
  MirroredQueueFixture mirrored({kFirstMirror});
  const DeleteOwnedQueue of_former_owner{{kQueue, kEpoch}, 7, DeletionCause::expiry};
  mirrored.apply(TransferOwner{kQueue, kEpoch, kFirstMirror});
  const QueueRef present = mirrored.queue().ref;
  for (const DeleteOwnedQueue& outdated : {of_former_owner, DeleteOwnedQueue{present, 6}, DeleteOwnedQueue{}}) {
    CHECK(mirrored.apply(outdated).empty());
    CHECK_FALSE(mirrored.catalog.rest_of(outdated));
  }
  mirrored.apply(DeleteOwnedQueue{present, 7});
  CHECK(mirrored.catalog.queue(kQueue) == nullptr);
}

TEST_CASE("for the previous release, the catalog lists the replicated queues that were deleted as empty or unused") {
  const auto is_remembered = [](FeatureLevel level, bool is_replicated, DeletionCause cause, bool has_condition) {
    MirroredQueueFixture mirrored({kFirstMirror}, level, true);
    // The fixture's queue has the mirrors_version of one that was never replicated.
    if (is_replicated) mirrored.apply(SetInSync{kQueue, kEpoch, 0, kSecondMirror, true});
    const VhostId vhost = mirrored.queue().vhost;
    mirrored.apply(DeleteOwnedQueue{mirrored.queue().ref, 7, cause, has_condition});
    REQUIRE(mirrored.catalog.queue(kQueue) == nullptr);
    return mirrored.catalog.vhost(vhost)->conditionally_deleted == std::vector{kQueue};
  };
  const FeatureLevel level = 3;
  CHECK(is_remembered(level, true, DeletionCause::request, true));
  CHECK(is_remembered(level, true, DeletionCause::expiry, false));
  CHECK(is_remembered(level, true, DeletionCause::auto_delete, false));
  CHECK_FALSE(is_remembered(level, true, DeletionCause::request, false));
  CHECK_FALSE(is_remembered(level, false, DeletionCause::request, true));
  CHECK_FALSE(is_remembered(kWholeReplicas.level, true, DeletionCause::expiry, false));
}

TEST_CASE("SetInSync has no effect for another epoch, an older mirrors_version, or a node that is not a mirror") {
  MirroredQueueFixture mirrored({kFirstMirror});
  CHECK(mirrored.apply(SetInSync{QueueId(9), kEpoch, 0, kSecondMirror, true}).empty());
  CHECK(mirrored.apply(SetInSync{kQueue, Epoch(3), 0, kSecondMirror, true}).empty());
  CHECK(mirrored.apply(SetInSync{kQueue, kEpoch, 0, kOwner, true}).empty());
  CHECK(mirrored.apply(SetInSync{kQueue, kEpoch, 0, NodeId(9), true}).empty());
  CHECK(mirrored.apply(SetInSync{kQueue, kEpoch, 1, kSecondMirror, true}).empty());
  CHECK(mirrored.queue().in_sync == Nodes{kFirstMirror});
}

TEST_CASE("a transferred queue has a new epoch, and its former owner is an in-sync mirror") {
  MirroredQueueFixture mirrored({kSecondMirror, kFirstMirror});
  const auto changes = mirrored.apply(TransferOwner{kQueue, kEpoch, kFirstMirror});
  REQUIRE(changes.size() == 2);
  const auto& moved = std::get<OwnerChanged>(changes.front());
  CHECK(moved.from == kOwner);
  CHECK(moved.to == kFirstMirror);
  CHECK(std::holds_alternative<MirrorsChanged>(changes.back()));
  CHECK(mirrored.queue().owner == kFirstMirror);
  CHECK(mirrored.queue().ref.epoch == next_epoch(kEpoch, 0));
  CHECK(mirrored.queue().mirrors == Nodes{kSecondMirror, kOwner});
  CHECK(mirrored.queue().in_sync == Nodes{kSecondMirror, kOwner});
  CHECK(mirrored.catalog.queues_of(kOwner) == 0);
  CHECK(mirrored.catalog.queues_of(kFirstMirror) == 1);
  CHECK(mirrored.catalog.routes_version().revision == mirrored.catalog.revision());
}

TEST_CASE("a mirror takes over if it enters the in-sync set after its owner was marked down") {
  MirroredQueueFixture mirrored({}, kLateFailovers.level);
  mirrored.apply(NodeDown{.node = kOwner, .incarnation = 7, .may_return = true});
  REQUIRE(mirrored.queue().owner == kOwner);
  mirrored.apply(SetInSync{kQueue, kEpoch, mirrored.queue().mirrors_version, kSecondMirror, true});
  CHECK(mirrored.queue().owner == kSecondMirror);
  CHECK(mirrored.queue().ref.epoch > kEpoch);
  CHECK(mirrored.queue().mirrors == Nodes{kFirstMirror});
  CHECK(mirrored.queue().in_sync.empty());
}

TEST_CASE("an owner that is down does not become a mirror when its queue is transferred") {
  MirroredQueueFixture mirrored({});
  mirrored.apply(NodeDown{.node = kOwner, .incarnation = 7, .may_return = true});
  mirrored.apply(SetInSync{kQueue, kEpoch, mirrored.queue().mirrors_version, kFirstMirror, true});
  REQUIRE(mirrored.queue().owner == kOwner);
  mirrored.apply(TransferOwner{kQueue, kEpoch, kFirstMirror});
  CHECK(mirrored.queue().owner == kFirstMirror);
  CHECK(mirrored.queue().mirrors == Nodes{kSecondMirror});
  CHECK(mirrored.queue().in_sync.empty());
}

TEST_CASE("only the current owner can transfer a queue, and only to an in-sync mirror") {
  MirroredQueueFixture mirrored({kFirstMirror});
  CHECK(mirrored.error_of(TransferOwner{QueueId(9), kEpoch, kFirstMirror}) == "the queue no longer exists");
  CHECK(mirrored.error_of(TransferOwner{kQueue, Epoch(3), kFirstMirror}) == "queue 'q' in vhost '/' has a new owner");
  for (const NodeId node : {kSecondMirror, kOwner, NodeId(9)})
    CHECK(mirrored.error_of(TransferOwner{kQueue, kEpoch, node}) ==
          "that node is not an in-sync mirror of queue 'q' in vhost '/'");
  CHECK(mirrored.queue().owner == kOwner);
}

}  // namespace warren::broker
