#include "tests/broker/catalog/peer_states.hpp"
#include "tests/broker/catalog/world.hpp"

namespace warren::broker {
namespace {

using amqp::ReplyCode;

constexpr NodeId kOne{1};
constexpr NodeId kTwo{2};

// Two members that have not started.
class TwoNodeFixture : public CatalogFixture {
 public:
  TwoNodeFixture() {
    apply(AddNode{"w1@h", NodeKind::disc, "h", 25672});
    apply(AddNode{"w2@h", NodeKind::ram, "h", 25673});
  }

  std::vector<Change> mark_up(NodeId node, std::uint64_t incarnation) {
    return apply(NodeUp{node, incarnation, "h", 25672});
  }
  std::vector<Change> mark_down(NodeId node, std::uint64_t incarnation) { return apply(NodeDown{node, incarnation}); }

  std::vector<Change> declare_on(std::string name, NodeId owner, bool durable, SessionRef session = {}) {
    QueueDefinition queue = queue_definition(std::move(name), session);
    queue.owner = owner;
    queue.durable = durable;
    return apply(DeclareQueue{queue});
  }
  void declare_on_node_one() {
    declare_on("durable1", kOne, true);
    declare_on("transient1", kOne, false);
  }
  // One queue of each kind on each node.
  void declare_on_both_nodes() {
    declare_on_node_one();
    declare_on("durable2", kTwo, true);
    declare_on("transient2", kTwo, false);
    declare_on("exclusive of 1 on 2", kTwo, true, {SessionId(5), kOne, 0});
    declare_on("exclusive of 2 on 1", kOne, true, {SessionId(5), kTwo, 0});
  }
};

Names deleted_queues(const std::vector<Change>& changes) {
  Names names;
  for (const Change& change : changes)
    if (const auto* deleted = std::get_if<QueueDeleted>(&change)) names.push_back(deleted->queue.name);
  return names;
}

}  // namespace

TEST_CASE("a node is added once, with an id of its own") {
  TwoNodeFixture cluster;
  const NodeDefinition* node = cluster.catalog().find_node("w2@h");
  REQUIRE(node != nullptr);
  CHECK(node->id == kTwo);
  CHECK(node->kind == NodeKind::ram);
  CHECK(node->cluster_port == 25673);
  CHECK(node->incarnation == 0);
  CHECK_FALSE(node->running);
  CHECK(cluster.catalog().node(kTwo) == node);
  CHECK(cluster.apply(AddNode{"w2@h", NodeKind::ram, "elsewhere", 1}).empty());
  CHECK(cluster.expect_error(AddNode{"w2@h", NodeKind::disc, "h", 1}).text ==
        "node 'w2@h' is already a member with a different node type");
  CHECK(cluster.catalog().node_count() == 2);
  Names names;
  cluster.catalog().for_each_node([&](const NodeDefinition& held) { names.push_back(held.name); });
  CHECK(names == Names{"w1@h", "w2@h"});
}

TEST_CASE("a node that rejoins without its data gets a new id, and durable queues that only it had stay defined") {
  TwoNodeFixture cluster;
  cluster.mark_up(kOne, 7);
  cluster.mark_up(kTwo, 8);
  cluster.declare_on("only there", kTwo, true);
  const AddNode replacement{"w2@h", NodeKind::ram, "h", 1, 8};
  cluster.expect_error(replacement);  // the node is running
  cluster.mark_down(kTwo, 8);
  const auto changes = cluster.apply(replacement);
  CHECK(deleted_queues(changes).empty());
  const NodeDefinition* node = cluster.catalog().find_node("w2@h");
  REQUIRE(node != nullptr);
  CHECK(node->id > kTwo);
  CHECK(node->incarnation == 0);
  CHECK(cluster.catalog().node(kTwo) == nullptr);
  const QueueDefinition* queue = cluster.catalog().find_queue(cluster.catalog().find_vhost("/")->id, "only there");
  REQUIRE(queue != nullptr);
  CHECK(queue->owner == kTwo);
}

TEST_CASE("a late repetition of a command that added a member does not replace it") {
  TwoNodeFixture cluster;
  cluster.mark_up(kTwo, 8);
  cluster.mark_down(kTwo, 8);
  const std::string error = "node 'w2@h' is already a member and has run before";
  SUBCASE("of the first one") {
    CHECK(cluster.expect_error(AddNode{"w2@h", NodeKind::ram, "h", 25673}).text == error);
    CHECK(cluster.catalog().find_node("w2@h")->id == kTwo);
  }
  SUBCASE("of one that replaced a member without data") {
    const AddNode replacement{"w2@h", NodeKind::ram, "h", 1, 8};
    cluster.apply(replacement);
    const NodeId id = cluster.catalog().find_node("w2@h")->id;
    CHECK(cluster.apply(replacement).empty());  // it has not started yet
    cluster.mark_up(id, 9);
    cluster.mark_down(id, 9);
    CHECK(cluster.expect_error(replacement).text == error);
    CHECK(cluster.catalog().find_node("w2@h")->id == id);
  }
  SUBCASE("of one for a member that found its data again") {
    cluster.mark_up(kTwo, 9);
    cluster.mark_down(kTwo, 9);
    CHECK(cluster.expect_error(AddNode{"w2@h", NodeKind::ram, "h", 1, 8}).text == error);
  }
}

TEST_CASE("invalid nodes are rejected, and the number of nodes is limited") {
  TwoNodeFixture cluster;
  CHECK(cluster.expect_error(AddNode{"", NodeKind::disc, "h", 1}).text == "a node needs a name and a type");
  CHECK(cluster.expect_error(AddNode{"w3", NodeKind::none, "h", 1}).text == "a node needs a name and a type");
  CHECK(cluster.expect_error(AddNode{std::string(256, 'n'), NodeKind::disc, "h", 1}).text ==
        "the node name can be at most 255 bytes");
  CHECK(cluster.expect_error(AddNode{"w3", NodeKind::disc, std::string(256, 'h'), 1}).code ==
        ReplyCode::precondition_failed);
  for (int i = 3; i <= 64; ++i) cluster.apply(AddNode{"w" + std::to_string(i), NodeKind::disc, "h", 1});
  CHECK(cluster.expect_error(AddNode{"w65", NodeKind::disc, "h", 1}).text == "a cluster can have at most 64 nodes");
}

TEST_CASE("a started node runs until a NodeDown with its incarnation") {
  TwoNodeFixture cluster;
  const auto first = cluster.mark_up(kOne, 7);
  REQUIRE(first.size() == 1);
  CHECK_FALSE(std::get<NodeWentUp>(first.front()).restarted);
  CHECK(cluster.catalog().node_running(kOne));
  CHECK_FALSE(cluster.catalog().node_running(kTwo));
  CHECK(cluster.catalog().node(kOne)->incarnation == 7);
  CHECK(cluster.mark_up(kOne, 7).empty());
  CHECK(cluster.mark_down(kOne, 6).empty());
  CHECK(cluster.catalog().node_running(kOne));
  CHECK(count_changes<NodeWentDown>(cluster.mark_down(kOne, 7)) == 1);
  CHECK_FALSE(cluster.catalog().node_running(kOne));
  CHECK(cluster.mark_down(kOne, 7).empty());
  const auto again = cluster.mark_up(kOne, 7);
  CHECK_FALSE(std::get<NodeWentUp>(again.front()).restarted);
  CHECK(cluster.mark_down(NodeId(9), 7).empty());
}

TEST_CASE("NodeUp updates the address of a node") {
  TwoNodeFixture cluster;
  cluster.mark_up(kOne, 7);
  CHECK(count_changes<NodeWentUp>(cluster.apply(NodeUp{kOne, 7, "other", 1})) == 1);
  CHECK(cluster.catalog().node(kOne)->host == "other");
  CHECK(cluster.expect_error(NodeUp{NodeId(9), 7, "h", 1}).text == "node 9 is not a member of the cluster");
  CHECK(cluster.expect_error(NodeUp{NodeId(9), 7, "h", 1}).code == ReplyCode::not_found);
  CHECK(cluster.expect_error(NodeUp{kOne, 0, "h", 1}).text == "the node did not report its process incarnation");
}

TEST_CASE("a node that goes down loses its transient queues and the exclusive queues of its connections") {
  TwoNodeFixture cluster;
  cluster.mark_up(kOne, 1);
  cluster.mark_up(kTwo, 1);
  cluster.declare_on_both_nodes();
  cluster.declare_auto_delete_exchange("x", "fanout");
  cluster.bind("x", "transient2");
  const auto changes = cluster.mark_down(kTwo, 1);
  CHECK(std::holds_alternative<NodeWentDown>(changes.front()));
  CHECK(deleted_queues(changes) == Names{"transient2", "exclusive of 2 on 1"});
  CHECK(deleted_exchanges(changes) == Names{"x"});
  for (const char* kept : {"durable1", "transient1", "durable2", "exclusive of 1 on 2"}) CHECK(cluster.has_queue(kept));
}

TEST_CASE("a node that may return keeps its transient queues and the exclusive queues of its connections") {
  TwoNodeFixture cluster;
  cluster.mark_up(kOne, 1);
  cluster.mark_up(kTwo, 1);
  cluster.declare_on_both_nodes();
  const NodeDown unreachable_node{kTwo, 1, false, true};
  const auto changes = cluster.apply(unreachable_node);
  CHECK(count_changes<NodeWentDown>(changes) == 1);
  CHECK(deleted_queues(changes).empty());
  CHECK_FALSE(cluster.catalog().node_running(kTwo));
  CHECK(cluster.apply(unreachable_node).empty());
  SUBCASE("the same process returns to them") {
    CHECK(deleted_queues(cluster.mark_up(kTwo, 1)).empty());
    CHECK_FALSE(cluster.catalog().node(kTwo)->may_return);
  }
  SUBCASE("they are deleted when the process has ended") {
    const auto ended = cluster.mark_down(kTwo, 1);
    CHECK(count_changes<NodeWentDown>(ended) == 0);
    CHECK(count_changes<NodeEnded>(ended) == 1);
    CHECK(deleted_queues(ended) == Names{"transient2", "exclusive of 2 on 1"});
    CHECK(cluster.mark_down(kTwo, 1).empty());
  }
  SUBCASE("they are deleted when another process comes") {
    CHECK(deleted_queues(cluster.mark_up(kTwo, 2)) == Names{"transient2", "exclusive of 2 on 1"});
  }
}

TEST_CASE("the set of unreachable nodes is not part of the replicated catalog") {
  TwoNodeFixture cluster;
  cluster.mark_up(kOne, 1);
  cluster.mark_up(kTwo, 1);
  Catalog& catalog = const_cast<Catalog&>(cluster.catalog());
  const CatalogVersion before = catalog.version();
  catalog.set_peers(testing::unresponsive({kTwo}));
  CHECK(catalog.node_running(kTwo));
  CHECK_FALSE(catalog.node_reachable(kTwo));
  CHECK(catalog.node_reachable(kOne));
  CHECK(catalog.version() != before);
  CHECK(catalog.revision() == before.revision);
  catalog.reset();
  CHECK(catalog.peer(kTwo).is_missing());
}

TEST_CASE("a restarted node loses its transient queues even without a NodeDown") {
  TwoNodeFixture cluster;
  cluster.mark_up(kOne, 1);
  cluster.mark_up(kTwo, 1);
  cluster.declare_on_both_nodes();
  cluster.declare_exchange("transient", "fanout");
  const auto changes = cluster.mark_up(kTwo, 2);
  CHECK(std::get<NodeWentUp>(changes.front()).restarted);
  CHECK(deleted_queues(changes) == Names{"transient2", "exclusive of 2 on 1"});
  CHECK(cluster.has_exchange("transient"));
  CHECK(cluster.catalog().node_running(kTwo));
  cluster.declare_on("transient2", kTwo, false);
  cluster.mark_down(kTwo, 2);
  CHECK(std::get<NodeWentUp>(cluster.mark_up(kTwo, 3).front()).restarted);
}

TEST_CASE(
    "transient exchanges are deleted when the only running node restarts, durable auto-delete exchanges are not") {
  TwoNodeFixture cluster;
  cluster.mark_up(kOne, 1);
  cluster.declare_on_node_one();
  cluster.declare_exchange("transient", "fanout");
  cluster.declare_auto_delete_exchange("transient and auto-delete", "fanout");
  ExchangeDefinition durable_exchange = cluster.exchange_definition("lasting and auto-delete", "fanout");
  durable_exchange.durable = durable_exchange.auto_delete = true;
  cluster.apply(DeclareExchange{durable_exchange});
  cluster.bind("transient", "durable1");
  cluster.bind_exchange("transient and auto-delete", "transient");
  cluster.bind_exchange("lasting and auto-delete", "transient");
  cluster.bind("lasting and auto-delete", "transient1");
  cluster.bind("amq.direct", "durable1");
  const auto changes = cluster.mark_up(kOne, 2);
  CHECK(deleted_queues(changes) == Names{"transient1"});
  CHECK(deleted_exchanges(changes) == Names{"transient", "transient and auto-delete"});
  CHECK(cluster.has_exchange("lasting and auto-delete"));
  CHECK(cluster.catalog().binding_count() == 1);
  CHECK(cluster.route("amq.direct") == Names{"durable1"});
  CHECK(count_changes<ExchangeDeleted>(cluster.mark_up(kOne, 3)) == 0);
}

TEST_CASE("when the last node goes down, auto-delete exchanges stay until it returns") {
  TwoNodeFixture cluster;
  cluster.mark_up(kOne, 1);
  cluster.declare_on_node_one();
  cluster.declare_auto_delete_exchange("x", "fanout");
  cluster.bind("x", "transient1");
  CHECK(deleted_exchanges(cluster.mark_down(kOne, 1)).empty());
  CHECK(deleted_exchanges(cluster.mark_up(kOne, 2)) == Names{"x"});
}

TEST_CASE("removing a node deletes all its queues") {
  TwoNodeFixture cluster;
  cluster.mark_up(kOne, 1);
  cluster.mark_up(kTwo, 1);
  cluster.declare_on_both_nodes();
  cluster.declare_auto_delete_exchange("x", "fanout");
  cluster.bind("x", "durable2");
  const auto changes = cluster.apply(RemoveNode{kTwo});
  CHECK(deleted_queues(changes) == Names{"durable2", "transient2", "exclusive of 1 on 2", "exclusive of 2 on 1"});
  CHECK(deleted_exchanges(changes) == Names{"x"});
  REQUIRE(std::holds_alternative<NodeRemoved>(changes.back()));
  CHECK(std::get<NodeRemoved>(changes.back()).node.name == "w2@h");
  CHECK(cluster.catalog().node(kTwo) == nullptr);
  CHECK_FALSE(cluster.catalog().node_running(kTwo));
  CHECK(cluster.apply(RemoveNode{kTwo}).empty());
  cluster.apply(AddNode{"w2@h", NodeKind::ram, "h", 1});
  CHECK(cluster.catalog().find_node("w2@h")->id == NodeId(3));
}

TEST_CASE("a late command to remove or drain a node does not affect its next process") {
  TwoNodeFixture cluster;
  cluster.mark_up(kTwo, 8);
  cluster.mark_up(kTwo, 9);
  const std::string error = "node 'w2@h' has restarted in the meantime; try again";
  CHECK(cluster.expect_error(RemoveNode{kTwo, 8}).text == error);
  CHECK(cluster.expect_error(SetDraining{kTwo, true, 8}).text == error);
  CHECK(count_changes<NodeDraining>(cluster.apply(SetDraining{kTwo, true, 9})) == 1);
  CHECK(count_changes<NodeRemoved>(cluster.apply(RemoveNode{kTwo, 9})) == 1);
  CHECK(cluster.apply(RemoveNode{kTwo, 9}).empty());
}

TEST_CASE("a queue cannot be declared on an unknown node, or depend on a process that has ended") {
  TwoNodeFixture cluster;
  cluster.mark_up(kOne, 1);
  const auto rejected = [&](NodeId owner, bool durable, SessionRef session) {
    QueueDefinition queue = cluster.queue_definition("q", session);
    queue.owner = owner;
    queue.durable = durable;
    const ClientError refusal = cluster.expect_error(DeclareQueue{queue});
    CHECK(refusal.text == "the node hosting queue 'q' in vhost '/' is not running");
    return refusal.code == ReplyCode::precondition_failed;
  };
  CHECK(rejected(NodeId(9), true, {}));
  CHECK(rejected(kTwo, false, {}));
  CHECK(rejected(kOne, true, {SessionId(1), kTwo, 0}));
  cluster.declare_on("q", kTwo, true);
  CHECK(cluster.has_queue("q"));
}

TEST_CASE("draining ends with the process") {
  TwoNodeFixture cluster;
  cluster.mark_up(kOne, 1);
  CHECK(count_changes<NodeDraining>(cluster.apply(SetDraining{kOne, true})) == 1);
  CHECK(cluster.apply(SetDraining{kOne, true}).empty());
  cluster.mark_down(kOne, 1);
  cluster.mark_up(kOne, 1);
  CHECK(cluster.catalog().node(kOne)->draining);
  cluster.mark_up(kOne, 2);
  CHECK_FALSE(cluster.catalog().node(kOne)->draining);
  CHECK(cluster.expect_error(SetDraining{NodeId(9), true}).code == ReplyCode::not_found);
}

TEST_CASE("the cluster name can be set") {
  CatalogFixture world;
  CHECK(world.catalog().cluster_name().empty());
  CHECK(count_changes<ClusterNameChanged>(world.apply(SetClusterName{"rabbits"})) == 1);
  CHECK(world.apply(SetClusterName{"rabbits"}).empty());
  CHECK(world.catalog().cluster_name() == "rabbits");
  CHECK(world.expect_error(SetClusterName{std::string(256, 'c')}).text == "the cluster name can be at most 255 bytes");
}

}  // namespace warren::broker
