#include "broker/catalog/assignment/moves.hpp"

#include "tests/broker/catalog/assignment/mirrored_world.hpp"

namespace warren::broker {
namespace {

// The classic queue "q" on a.
struct MovesFixture : MirroredCatalogFixture {
  MovesFixture() { declare("q", 'a'); }

  MoveQueue move(char to, char from, bool takes_over) const {
    return {queue_id("q"), {node_id(to), from == 0 ? NodeId() : node_id(from), takes_over}};
  }
  bool is_moving() const { return static_cast<bool>(queue_record("q").move.to); }
  // Gives the queue one in-sync mirror, and returns its node.
  char add_mirror(amqp::Table more = {}) {
    mirror_to_count(2, std::move(more));
    const char mirror = node_letter(queue_record("q").mirrors.front());
    set_in_sync("q", mirror);
    return mirror;
  }
};

}  // namespace

TEST_CASE_FIXTURE(MovesFixture,
                  "a queue without mirrors moves through a second replica, and then has one replica again") {
  apply(move('b', 'a', true));
  CHECK(assignment_text("q") == "a:b");
  CHECK_FALSE(catalog().preferred_owner(queue_id("q")));
  set_in_sync("q", 'b');
  CHECK(catalog().preferred_owner(queue_id("q")) == node_id('b'));
  transfer_owner("q", 'b');
  CHECK(assignment_text("q") == "b: 2");
  CHECK_FALSE(is_moving());
}

TEST_CASE_FIXTURE(MovesFixture, "a mirror is dropped when the one that replaces it is in sync") {
  const char mirror = add_mirror();
  const char next = mirror == 'b' ? 'c' : 'b';
  apply(move(next, mirror, false));
  CHECK(queue_record("q").mirrors == std::vector{node_id(mirror), node_id(next)});
  set_in_sync("q", next);
  CHECK(queue_record("q").mirrors == std::vector{node_id(next)});
  CHECK(queue_record("q").owner == node_id('a'));
  CHECK_FALSE(is_moving());
}

TEST_CASE_FIXTURE(MovesFixture, "a mirror that may have dropped its replica since an election began does not win it") {
  const auto concede_to_b = [&] {
    apply(TransferOwner{queue_id("q"), queue_record("q").ref.epoch, node_id('b'), true});
  };
  mirror_to_nodes("ab");
  clear_policy();
  mirror_to_nodes("ab");
  concede_to_b();
  CHECK(assignment_text("q") == "a:b 2");
  concede_to_b();
  CHECK(assignment_text("q") == "b:a 3");
}

TEST_CASE_FIXTURE(MovesFixture, "an unfinished replica never takes over, whatever the policy allows its mirrors") {
  mirror_to_count(1, table({{"ha-promote-on-failure", "always"}}));
  apply(move('b', 'a', true));
  mark_down('a');
  CHECK(assignment_text("q") == "a:");
  CHECK_FALSE(is_moving());
}

TEST_CASE_FIXTURE(MovesFixture, "a destination that is in sync takes over from an owner that fails") {
  apply(move('b', 'a', true));
  set_in_sync("q", 'b');
  mark_down('a');
  CHECK(assignment_text("q") == "b: 2");
  CHECK_FALSE(is_moving());
}

TEST_CASE_FIXTURE(MovesFixture, "a move of a classic queue that does not arrive leaves no mirror") {
  apply(move('b', 'a', true));
  SUBCASE("it is cancelled") { apply(MoveQueue{queue_id("q"), {}}); }
  SUBCASE("its destination goes down") { mark_down('b'); }
  CHECK(assignment_text("q") == "a:");
  CHECK_FALSE(is_moving());
}

TEST_CASE_FIXTURE(MovesFixture, "an impossible move is refused with its reason") {
  const auto reason = [&](const Command& command) { return expect_error(command).text; };
  CHECK(reason(move('b', 0, true)).ends_with("its policy determines the number of replicas"));
  CHECK(reason(move('b', 'c', true)).ends_with("the source node must hold a replica and differ from the destination"));
  apply(SetDraining{node_id('c'), true});
  CHECK(reason(move('c', 'a', true)).ends_with("node c is in maintenance mode"));
  MoveQueue outdated = move('b', 'a', true);
  outdated.planned_for = 5;
  CHECK(reason(outdated).ends_with("since the move was planned"));
  apply(move('b', 'a', true));
  CHECK(reason(move('d', 'a', true)).ends_with("it is already moving to node b"));
  mirror_to_nodes("a");
  CHECK(reason(move('d', 'a', true)).ends_with("its policy does not name node d"));
}

TEST_CASE_FIXTURE(MovesFixture, "a decommissioned node is removed only when no queue needs it") {
  const RemoveNode removal{node_id('a'), 0, true};
  CHECK(expect_error(removal).text.ends_with("was cancelled"));
  apply(SetDecommissioning{node_id('a'), true});
  CHECK(expect_error(removal).text.ends_with("a queue still needs node 'a'"));
  apply(move('b', 'a', true));
  set_in_sync("q", 'b');
  transfer_owner("q", 'b');
  apply(removal);
  CHECK(catalog().node(node_id('a')) == nullptr);
  CHECK(has_queue("q"));
}

TEST_CASE_FIXTURE(MovesFixture, "cancelling a rebalance leaves the moves of a decommission alone") {
  // With another port, the catalog takes the announcement of the same process, and no queue ends with a restart.
  for (const char node : {'a', 'b', 'c', 'd'})
    apply(NodeUp{node_id(node), incarnation(node), "h", 2, {}, kFeatureLevel});
  REQUIRE(catalog().feature_level() == kFeatureLevel);
  apply(SetDecommissioning{node_id('a'), true});
  apply(move('b', 'a', true));
  apply(EndRebalance{});
  CHECK(is_moving());
}

TEST_CASE_FIXTURE(MovesFixture, "a decommission outlasts a restart, and cancelling it takes its moves back") {
  apply(SetDecommissioning{node_id('a'), true});
  mark_up('a');
  CHECK_FALSE(takes_new_queues(*catalog().node(node_id('a'))));
  apply(move('b', 'a', true));
  apply(SetDraining{node_id('a'), true});
  apply(SetDecommissioning{node_id('a'), false});
  CHECK(takes_new_queues(*catalog().node(node_id('a'))));
  CHECK(assignment_text("q") == "a:");
}

TEST_CASE_FIXTURE(MovesFixture, "no decommission takes the last disc node, or the majority") {
  const SetDecommissioning last{node_id('c'), true};
  SUBCASE("the last disc node") {
    for (const char node : {'a', 'b'}) apply(SetDecommissioning{node_id(node), true});
    CHECK(expect_error(last).text.ends_with("it is the last disc node; add another one first"));
  }
  SUBCASE("the majority") {
    for (const char node : {'a', 'd'}) mark_down(node);
    CHECK(expect_error(last).text.ends_with("to form a majority"));
  }
}

TEST_CASE_FIXTURE(MovesFixture, "the planner ends only the rebalance that it has finished") {
  apply(StartRebalance{});
  const Revision first = catalog().rebalance().begun_at;
  CHECK(apply(StartRebalance{}).empty());
  expect_error(StartRebalance{{.queue_pattern = "x"}});
  apply(EndRebalance{});
  CHECK(catalog().rebalance().state == RebalanceDefinition::State::cancelled);
  apply(StartRebalance{});
  CHECK(apply(EndRebalance{first}).empty());
  apply(EndRebalance{catalog().rebalance().begun_at});
  CHECK(catalog().rebalance().state == RebalanceDefinition::State::finished);
}

TEST_CASE("the replicas of a new queue go to different zones") {
  MirroredCatalogFixture world("");
  for (const char node : std::string_view("abcd"))
    world.apply(NodeUp{.node = node_id(node), .incarnation = 1, .host = "h", .zone = node == 'd' ? "west" : "east"});
  world.mirror_to_count(2);
  for (const char* name : {"q1", "q2", "q3", "q4"}) {
    world.declare(name, 'a');
    CHECK(world.assignment_text(name) == "a:D");
    QueueDefinition quorum = world.queue_definition(std::string("r") + name);
    quorum.owner = node_id('a');
    quorum.durable = true;
    quorum.type = QueueType::quorum;
    world.apply(DeclareQueue{quorum});
    CHECK(world.queue_record(quorum.name).mirrored_by(node_id('d')));
  }
}

}  // namespace warren::broker
