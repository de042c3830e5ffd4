#include "shard/catalog_replica.hpp"
#include "tests/broker/catalog/peer_states.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

namespace warren::catalog_replica_test {

using namespace warren::cluster;
using namespace warren::shard;

namespace {

constexpr NodeId kSelf{1};
constexpr NodeId kOther{2};
constexpr std::uint64_t kProcess = 7;
constexpr std::uint64_t kFormerProcess = 6;

struct ReplicaFixture {
  ReplicaFixture() {
    settings.identity.self = kSelf;
    settings.identity.incarnation = kProcess;
    settings.initial_commands = {broker::AddVhost{"v"}, broker::AddNode{"n1", broker::NodeKind::disc, "h", 1},
                                 broker::AddNode{"n2", broker::NodeKind::disc, "h", 2},
                                 broker::NodeUp{kOther, 9, "h", 2}};
    replica.bootstrap(settings, [](const broker::CatalogChanges&) {});
  }

  CatalogActions go_up(std::uint64_t process = kProcess) {
    return replica.apply(broker::NodeUp{kSelf, process, "h", 1}).actions;
  }
  // Replaces the catalog with what it is after these commands.
  CatalogActions replace_after(const std::vector<broker::Command>& missed) {
    CatalogReplica ahead(settings.identity);
    ShardSettings present;
    present.catalog_image = replica.image();
    (void)ahead.restore(present);
    for (const broker::Command& command : missed) ahead.apply(command);
    return replica.replace(*ahead.image());
  }
  broker::DeclareQueue declare_queue() const {
    broker::QueueDefinition queue;
    queue.vhost = replica.catalog().find_vhost("v")->id;
    queue.name = "q";
    queue.owner = kOther;
    return broker::DeclareQueue{queue};
  }

  ShardSettings settings;
  CatalogReplica replica{[] {
    NodeIdentity identity;
    identity.self = kSelf;
    identity.incarnation = kProcess;
    return identity;
  }()};
};

template <class Action>
const Action* find(const CatalogActions& actions) {
  for (const CatalogAction& action : actions)
    if (const auto* found = std::get_if<Action>(&action)) return found;
  return nullptr;
}

}  // namespace

TEST_CASE_FIXTURE(ReplicaFixture, "the queues start when this process is up, not when a former one was") {
  CHECK(find<StartQueues>(go_up(kFormerProcess)) == nullptr);
  CHECK_FALSE(replica.is_serving());
  CHECK(find<ReconcileQueue>(replica.apply(declare_queue()).actions) == nullptr);
  CHECK(find<StartQueues>(go_up()) != nullptr);
  CHECK(replica.queues_run());
  CHECK(replica.is_serving());
}

TEST_CASE_FIXTURE(ReplicaFixture, "a deleted vhost closes its sessions after its queues were dropped") {
  go_up();
  CHECK(find<ReconcileQueue>(replica.apply(declare_queue()).actions) != nullptr);
  const CatalogActions actions = replica.apply(broker::DeleteVhost{"v"}).actions;
  CHECK(find<DropQueue>(actions) != nullptr);
  CHECK(std::holds_alternative<ReviewSessions>(actions.back()));
}

TEST_CASE_FIXTURE(ReplicaFixture, "a node that an operator drains closes its clients and hands its queues over") {
  go_up();
  CatalogActions actions;
  SUBCASE("by a command") { actions = replica.apply(broker::SetDraining{kSelf, true}).actions; }
  SUBCASE("by a snapshot") { actions = replace_after({broker::SetDraining{kSelf, true}}); }
  CHECK(find<ReviewSessions>(actions) != nullptr);
  CHECK(find<TransferQueues>(actions) != nullptr);
  CHECK_FALSE(replica.is_serving());
  // A move may have waited for this node.
  const CatalogActions revived = replica.apply(broker::SetDraining{kSelf, false}).actions;
  CHECK(revived.size() == 1);
  CHECK(find<ReconcileQueues>(revived) != nullptr);
}

TEST_CASE_FIXTURE(ReplicaFixture, "a snapshot has the same effect as the commands that this shard has missed") {
  go_up();
  CHECK(find<DropPeer>(replace_after({})) == nullptr);
  const CatalogActions lost = replace_after({broker::NodeDown{kOther, 9}});
  REQUIRE(find<DropPeer>(lost) != nullptr);
  CHECK(find<DropPeer>(lost)->lost.node == kOther);
  CHECK(find<DropPeer>(lost)->reset_connection);
}

TEST_CASE_FIXTURE(ReplicaFixture,
                  "a process that is back in its cluster looks for queues of sessions that have ended") {
  CHECK(find<DeleteAbandonedQueues>(go_up()) == nullptr);
  replica.apply(broker::NodeDown{.node = kSelf, .incarnation = kProcess, .may_return = true});
  CatalogActions actions;
  SUBCASE("by a command") { actions = go_up(); }
  SUBCASE("by a snapshot") { actions = replace_after({broker::NodeUp{kSelf, kProcess, "h", 1}}); }
  CHECK(find<DeleteAbandonedQueues>(actions) != nullptr);
}

TEST_CASE_FIXTURE(ReplicaFixture, "a queue that a snapshot lacks is reviewed, because a later entry may declare it") {
  go_up();
  const std::shared_ptr<const broker::CatalogImage> before = replica.image();
  replica.apply(declare_queue());
  const CatalogActions actions = replica.replace(*before);
  REQUIRE(find<ReviewMissingQueue>(actions) != nullptr);
  CHECK(find<ReviewMissingQueue>(actions)->queue.name == "q");
}

TEST_CASE_FIXTURE(ReplicaFixture, "a node that is removed keeps its queues until it is a member again") {
  go_up();
  broker::DeclareQueue own = declare_queue();
  own.queue.owner = kSelf;
  own.queue.durable = true;
  replica.apply(own);
  replica.apply(broker::NodeDown{kSelf, kProcess});
  const std::shared_ptr<const broker::CatalogImage> before = replica.image();
  CatalogActions actions;
  SUBCASE("by a command") { actions = replica.apply(broker::RemoveNode{kSelf}).actions; }
  SUBCASE("by a snapshot") { actions = replace_after({broker::RemoveNode{kSelf}}); }
  REQUIRE(find<KeepQueues>(actions) != nullptr);
  CHECK(find<KeepQueues>(actions)->queues.at(0).name == "q");
  CHECK(find<DropQueue>(actions) == nullptr);
  CHECK(find<ReviewMissingQueue>(actions) == nullptr);
  replica.replace(*before);
  actions = go_up();
  CHECK(find<ReconcileQueues>(actions) != nullptr);
  CHECK(find<ReviewMissingQueue>(actions) == nullptr);
  const QueueId id = replica.catalog().find_queue(own.queue.vhost, "q")->ref.id;
  CHECK(find<DropQueue>(replica.apply(broker::DeleteQueue{id}).actions) != nullptr);
}

TEST_CASE_FIXTURE(ReplicaFixture, "the queues rest while a snapshot lists a former process of this node") {
  go_up();
  CatalogActions actions = replace_after({});
  CHECK(find<CloseSessions>(actions) == nullptr);
  CHECK_FALSE(replica.lists_former_process());
  actions = replace_after({broker::NodeUp{kSelf, kFormerProcess, "h", 1}});
  CHECK(find<CloseSessions>(actions) != nullptr);
  CHECK(replica.lists_former_process());
  go_up();
  CHECK_FALSE(replica.lists_former_process());
}

TEST_CASE_FIXTURE(ReplicaFixture,
                  "a node that was marked as down keeps its streams when it is up again, and reconciles its queues") {
  go_up();
  replica.apply(broker::NodeDown{kSelf, kProcess});
  const CatalogActions actions = go_up();
  CHECK(find<DropPeer>(actions) == nullptr);
  REQUIRE(find<ReconcileQueues>(actions) != nullptr);
  CHECK(find<ReconcileQueues>(actions)->hosted);
}

TEST_CASE_FIXTURE(ReplicaFixture, "subscribers are closed if their queue has ended while this node was marked down") {
  go_up();
  broker::DeclareQueue own = declare_queue();
  own.queue.owner = kSelf;
  replica.apply(own);
  const QueueId id = replica.catalog().find_queue(own.queue.vhost, "q")->ref.id;
  const broker::NodeDown cut_off{kSelf, kProcess, false, true}, ended{kSelf, kProcess, false, false};
  const broker::NodeUp back{kSelf, kProcess, "h", 1};
  SUBCASE("in the log") {
    CHECK(find<CloseSubscribers>(replica.apply(cut_off).actions) == nullptr);
    const CatalogActions actions = replica.apply(ended).actions;
    REQUIRE(find<CloseSubscribers>(actions) != nullptr);
    CHECK(find<CloseSubscribers>(actions)->queues == std::set{id});
  }
  SUBCASE("in a snapshot") { CHECK(find<CloseSubscribers>(replace_after({cut_off, ended})) != nullptr); }
  SUBCASE("in a snapshot that lists the node as up again") {
    CHECK(find<CloseSubscribers>(replace_after({cut_off, ended, back})) != nullptr);
  }
  SUBCASE("but not after a short outage") { CHECK(find<CloseSubscribers>(replace_after({cut_off, back})) == nullptr); }
  SUBCASE("nor after an ordinary deletion") {
    CHECK(find<CloseSubscribers>(replace_after({broker::DeleteQueue{id}})) == nullptr);
  }
}

TEST_CASE_FIXTURE(ReplicaFixture, "an unreachable node is dropped once, and resolved when it is reachable") {
  const CatalogActions lost = replica.set_peers(broker::testing::failed({kOther}));
  CHECK(find<DropPeer>(lost) != nullptr);
  CHECK(replica.set_peers(broker::testing::failed({kOther})).empty());
  CHECK_FALSE(replica.catalog().node_reachable(kOther));
  const CatalogActions back = replica.set_peers({});
  REQUIRE(find<ResolvePeer>(back) != nullptr);
  CHECK_FALSE(find<ResolvePeer>(back)->found.ended);
}

}  // namespace warren::catalog_replica_test
