#include "broker/catalog/assignment/assigner.hpp"

#include "tests/broker/catalog/assignment/mirrored_world.hpp"

namespace warren::broker {
namespace {

amqp::Table promote_always(std::string event) { return table({{"ha-promote-on-" + std::move(event), "always"}}); }

// Queue "q", owned by a and mirrored by b and c in this order. The nodes in `synced` are in sync. d does not run.
class ThreeNodeFixture : public MirroredCatalogFixture {
 public:
  explicit ThreeNodeFixture(std::string_view synced, amqp::Table more = {}) : MirroredCatalogFixture("a") {
    mirror_to_all(std::move(more));
    declare("q", 'a');
    mark_up('b');
    mark_up('c');
    for (const char node : synced) set_in_sync("q", node);
  }
};

std::vector<OwnerChanged> owner_changes(const std::vector<Change>& changes) {
  std::vector<OwnerChanged> moved;
  for (const Change& change : changes)
    if (const auto* one = std::get_if<OwnerChanged>(&change)) moved.push_back(*one);
  return moved;
}

}  // namespace

TEST_CASE("a new queue is mirrored at once, and all its mirrors are in sync") {
  MirroredCatalogFixture world("abc");
  world.mirror_to_all();
  const auto changes = world.declare("q", 'a');
  CHECK(changes.size() == 1);
  CHECK((world.assignment_text("q") == "a:BC" || world.assignment_text("q") == "a:CB"));
  CHECK(world.catalog().has_mirror_policy(world.queue_id("q")));
  world.declare("q mine", 'a', true, {SessionId(1), NodeId(1), 0});
  CHECK(world.assignment_text("q mine") == "a:");
  CHECK_FALSE(world.catalog().has_mirror_policy(world.queue_id("q mine")));
  world.declare("another", 'a');
  CHECK(world.assignment_text("another") == "a:");
  CHECK_FALSE(world.catalog().has_mirror_policy(QueueId(99)));
}

TEST_CASE("a queue declaration cannot set the mirrors") {
  MirroredCatalogFixture world;
  QueueDefinition wanted = world.queue_definition("other");
  wanted.owner = NodeId(1);
  wanted.mirrors = wanted.in_sync = {NodeId(2)};
  world.apply(DeclareQueue{wanted});
  CHECK(world.assignment_text("other") == "a:");
}

TEST_CASE("draining nodes, witnesses and stopped nodes do not become mirrors") {
  MirroredCatalogFixture world("abc");
  world.mirror_to_all();
  world.apply(SetDraining{node_id('b'), true});
  world.apply(AddNode{"e", NodeKind::witness, "h", 1});
  world.apply(NodeUp{node_id('e'), 99, "h", 1});
  world.declare("q", 'a');
  CHECK(world.assignment_text("q") == "a:C");
  world.apply(SetDraining{node_id('b'), false});
  CHECK(world.assignment_text("q") == "a:Cb");
}

TEST_CASE("a mirror stays while its node drains") {
  MirroredCatalogFixture world("ab");
  world.mirror_to_all();
  world.declare("q", 'a');
  world.apply(SetDraining{node_id('b'), true});
  world.mirror_to_all(table({{"ha-sync-mode", "automatic"}}));
  CHECK(world.assignment_text("q") == "a:B");
}

TEST_CASE("a queue starts on another node if the policy does not name its owner, or its owner does not run") {
  MirroredCatalogFixture world("abc");
  world.mirror_to_nodes("bc");
  world.declare("q1", 'a');
  CHECK(world.assignment_text("q1") == "b:C");
  CHECK(world.catalog().queues_of(node_id('a')) == 0);
  CHECK(world.catalog().queues_of(node_id('b')) == 1);
  world.mirror_to_count(2);
  world.declare("q2", 'd');
  CHECK(world.assignment_text("q2").substr(1) == ":");
  CHECK(world.catalog().node_running(world.queue_record("q2").owner));
}

TEST_CASE("the oldest in-sync mirror takes over, with a new epoch") {
  ThreeNodeFixture trio("cb");
  const auto changes = trio.mark_down('a');
  REQUIRE(std::holds_alternative<NodeWentDown>(changes.front()));
  REQUIRE(owner_changes(changes).size() == 1);
  CHECK(owner_changes(changes).front().from == node_id('a'));
  CHECK(owner_changes(changes).front().to == node_id('b'));
  CHECK(trio.assignment_text("q") == "b:C 2");
  ThreeNodeFixture other("c");
  other.mark_down('a');
  CHECK(other.assignment_text("q") == "c:b 2");
  CHECK(other.catalog().routes_version().revision == other.catalog().revision());
}

TEST_CASE("8/54 a transient queue fails over to its mirror, and one without a mirror is deleted") {
  MirroredCatalogFixture world("ab");
  world.mirror_to_all();
  world.declare("q", 'a', false);
  world.declare("other", 'a', false);
  world.mark_down('a');
  CHECK(world.assignment_text("q") == "b: 2");
  CHECK(world.assignment_text("other") == "none");
  world.mark_down('b');
  CHECK(world.assignment_text("q") == "none");
}

TEST_CASE("without an in-sync mirror the owner stays although it is down, unless the policy allows another one") {
  ThreeNodeFixture by_default("");
  by_default.mark_down('a');
  CHECK(by_default.assignment_text("q") == "a:bc");
  ThreeNodeFixture on_failure("", promote_always("failure"));
  on_failure.mark_down('a');
  CHECK(on_failure.assignment_text("q") == "b:c 2");
  ThreeNodeFixture stopped("", promote_always("failure"));
  stopped.mark_down('a', true);
  CHECK(stopped.assignment_text("q") == "a:bc");
  ThreeNodeFixture on_shutdown("", promote_always("shutdown"));
  on_shutdown.mark_down('a', true);
  CHECK(on_shutdown.assignment_text("q") == "b:c 2");
}

TEST_CASE("a mirror that goes down leaves the in-sync set, and returns as the youngest mirror") {
  ThreeNodeFixture trio("bc");
  const auto changes = trio.mark_down('b');
  CHECK(count_changes<MirrorsChanged>(changes) == 1);
  CHECK(owner_changes(changes).empty());
  CHECK(trio.assignment_text("q") == "a:C");
  trio.repeat_mark_up('b');
  CHECK(trio.assignment_text("q") == "a:Cb");
  trio.mark_down('b');
  trio.mark_up('b');
  CHECK(trio.assignment_text("q") == "a:Cb");
  trio.mark_up('d');
  trio.set_in_sync("q", 'b');
  CHECK(trio.assignment_text("q") == "a:CBd");
}

TEST_CASE("a restart without NodeDown is handled as a failure") {
  ThreeNodeFixture trio("c");
  const auto changes = trio.mark_up('a');
  CHECK(owner_changes(changes).size() == 1);
  CHECK(trio.assignment_text("q") == "c:ba 2");
  CHECK(owner_changes(trio.mark_up('b')).empty());
  CHECK(trio.assignment_text("q") == "c:ab 2");
}

TEST_CASE("a restarted owner begins a new epoch, and the in-sync set becomes empty") {
  ThreeNodeFixture trio("");
  trio.mark_down('a');
  const auto again = trio.repeat_mark_up('a');
  CHECK(owner_changes(again).empty());
  CHECK(trio.assignment_text("q") == "a:bc");
  const auto changes = trio.mark_up('a');
  REQUIRE(owner_changes(changes).size() == 1);
  CHECK(owner_changes(changes).front().from == owner_changes(changes).front().to);
  CHECK(trio.assignment_text("q") == "a:bc 2");
}

TEST_CASE("a queue that was once mirrored keeps getting new epochs") {
  MirroredCatalogFixture world("ab");
  world.declare("q", 'a');
  world.declare("p", 'a');
  CHECK(owner_changes(world.mark_up('a')).empty());
  world.mirror_to_all();
  world.mark_up('a');
  CHECK(world.assignment_text("q") == "a:b 2");
  world.clear_policy();
  CHECK(world.assignment_text("q") == "a: 2");
  world.mark_up('a');
  CHECK(world.assignment_text("q") == "a: 3");
  CHECK(world.assignment_text("p") == "a:");
}

TEST_CASE("after all nodes stop one by one and start in any order, the last owner has the queue") {
  for (const std::string_view order : {"abc", "bca", "cba"}) {
    CAPTURE(order);
    ThreeNodeFixture trio("bc");
    trio.mark_down('a', true);
    trio.mark_down('b', true);
    trio.mark_down('c', true);
    CHECK(trio.assignment_text("q") == "c: 3");
    for (const char node : order) trio.mark_up(node);
    CHECK(trio.queue_record("q").owner == node_id('c'));
    CHECK(ThreeNodeFixture::epoch_count(trio.queue_record("q")) == 4);
    CHECK(trio.queue_record("q").mirrors.size() == 2);
    CHECK(trio.queue_record("q").in_sync.empty());
  }
}

TEST_CASE("after all nodes lose power at once and start in any order, the node that starts last is the owner") {
  for (const std::string_view order : {"abc", "bca", "cab"}) {
    CAPTURE(order);
    ThreeNodeFixture trio("bc");
    for (const char node : order) trio.mark_up(node);
    CHECK(trio.queue_record("q").owner == node_id(order.back()));
    CHECK(trio.queue_record("q").mirrors.size() == 2);
    CHECK(trio.queue_record("q").in_sync.empty());
  }
}

TEST_CASE("ha-mode \"exactly\" replaces a lost mirror, which is not a mirror when it returns") {
  MirroredCatalogFixture world("ab");
  world.mirror_to_count(2);
  world.declare("q", 'a');
  world.mark_up('c');
  CHECK(world.assignment_text("q") == "a:B");
  world.mark_down('b');
  CHECK(world.assignment_text("q") == "a:c");
  world.mark_up('b');
  CHECK(world.assignment_text("q") == "a:c");
  world.set_in_sync("q", 'c');
  world.mark_down('a');
  CHECK(world.assignment_text("q") == "c:b 2");
  world.mark_down('b');
  CHECK(world.assignment_text("q") == "c: 2");
  world.mark_up('a');
  CHECK(world.assignment_text("q") == "c:a 2");
}

TEST_CASE("removing a node transfers mirrored queues to the best mirror and deletes its other queues") {
  ThreeNodeFixture complete("c");
  complete.declare("lonely", 'a');
  complete.apply(RemoveNode{node_id('a')});
  CHECK(complete.assignment_text("q") == "c:b 2");
  CHECK(complete.assignment_text("lonely") == "none");
  ThreeNodeFixture incomplete("");
  incomplete.mark_down('a');
  incomplete.apply(RemoveNode{node_id('a')});
  CHECK(incomplete.assignment_text("q") == "b:c 2");
  incomplete.apply(RemoveNode{node_id('c')});
  CHECK(incomplete.assignment_text("q") == "b: 2");
  incomplete.apply(RemoveNode{node_id('b')});
  CHECK(incomplete.assignment_text("q") == "none");
}

TEST_CASE("setting, changing and clearing a policy changes the mirrors and keeps the owner") {
  MirroredCatalogFixture world("ab");
  world.declare("q", 'a');
  const auto set = world.mirror_to_all();
  CHECK(std::holds_alternative<PolicySet>(set.front()));
  CHECK(count_changes<MirrorsChanged>(set) == 1);
  CHECK(world.assignment_text("q") == "a:b");
  world.set_in_sync("q", 'b');
  world.mark_up('c');
  world.mirror_to_count(2);
  CHECK(world.assignment_text("q") == "a:B");
  world.mirror_to_nodes("ac");
  CHECK(world.assignment_text("q") == "a:c");
  CHECK(count_changes<MirrorsChanged>(world.clear_policy()) == 1);
  CHECK(world.assignment_text("q") == "a:");
  for (int i = 0; i < 3; ++i) {
    world.mirror_to_all();
    world.clear_policy();
  }
  CHECK(world.assignment_text("q") == "a:");
  CHECK(world.catalog().queues_of(node_id('a')) == 1);
}

TEST_CASE("a policy for other queues changes no mirrors") {
  ThreeNodeFixture trio("b");
  PolicyDefinition other;
  other.name = "other";
  other.pattern = "^p";
  other.definition = table({{"ha-mode", "all"}});
  CHECK(count_changes<MirrorsChanged>(trio.apply_all_parts(SetPolicy{"/", other})) == 0);
  CHECK(trio.assignment_text("q") == "a:Bc");
}

TEST_CASE("an owner that the policy does not name must transfer the queue to an in-sync mirror, and then leaves") {
  MirroredCatalogFixture world("abc");
  world.declare("q", 'a');
  world.mirror_to_nodes("bc");
  CHECK(world.queue_record("q").owner == node_id('a'));
  CHECK(world.queue_record("q").mirrors.size() == 2);
  CHECK_FALSE(world.catalog().preferred_owner(world.queue_id("q")));
  CHECK(owner_changes(world.set_in_sync("q", 'c')).empty());
  CHECK(world.queue_record("q").owner == node_id('a'));
  CHECK(world.catalog().preferred_owner(world.queue_id("q")) == node_id('c'));
  world.transfer_owner("q", 'c');
  CHECK(world.assignment_text("q") == "c:b 2");
  CHECK_FALSE(world.catalog().preferred_owner(world.queue_id("q")));
  world.set_in_sync("q", 'b');
  world.mirror_to_nodes("ab");
  CHECK(world.assignment_text("q") == "c:Ba 2");
  CHECK(world.catalog().preferred_owner(world.queue_id("q")) == node_id('b'));
}

TEST_CASE("if an owner goes down before it has transferred the queue, a node named by the policy takes over") {
  MirroredCatalogFixture world("abc");
  world.declare("q", 'a');
  world.mirror_to_nodes("bc");
  world.set_in_sync("q", 'c');
  world.mark_down('a');
  CHECK(world.assignment_text("q") == "c:b 2");
  world.mark_up('a');
  CHECK(world.assignment_text("q") == "c:b 2");
}

TEST_CASE("an owner keeps its queue if the policy names it, names no nodes, or is deleted") {
  MirroredCatalogFixture world("abc");
  world.declare("q", 'a');
  world.mirror_to_all();
  world.set_in_sync("q", 'c');
  CHECK_FALSE(world.catalog().preferred_owner(world.queue_id("q")));
  world.mirror_to_nodes("ac");
  CHECK_FALSE(world.catalog().preferred_owner(world.queue_id("q")));
  world.mirror_to_nodes("c");
  CHECK(world.catalog().preferred_owner(world.queue_id("q")) == node_id('c'));
  world.clear_policy();
  CHECK_FALSE(world.catalog().preferred_owner(world.queue_id("q")));
}

TEST_CASE("a transferred queue can fail over to its former owner") {
  ThreeNodeFixture trio("bc");
  trio.transfer_owner("q", 'c');
  CHECK(trio.assignment_text("q") == "c:BA 2");
  trio.mark_down('b');
  trio.mark_down('c');
  CHECK(trio.assignment_text("q") == "a: 3");
}

TEST_CASE("a failover reports queues in order of id, after the node that went down") {
  MirroredCatalogFixture world("ab");
  world.mirror_to_all();
  for (int i = 0; i < 5; ++i) world.declare("q" + std::to_string(i), 'a');
  const auto moved = owner_changes(world.mark_down('a'));
  REQUIRE(moved.size() == 5);
  CHECK(std::ranges::is_sorted(moved, {}, &OwnerChanged::queue));
  CHECK(world.catalog().queues_of(node_id('a')) == 0);
  CHECK(world.catalog().queues_of(node_id('b')) == 5);
}

}  // namespace warren::broker
