#include <doctest/doctest.h>

#include "tests/tools/ctl/fake_client.hpp"

namespace warren::ctl::testing {
namespace {

JsonList shares_of_two_nodes() {
  JsonList shares;
  for (const char* node : {"a@h", "b@h"})
    shares.emplace_back(JsonMap{
        {"node", node}, {"quorum_queues", 1}, {"mirrored_queues", 0}, {"streams", 0}, {"owned", 1}, {"copies", 2}});
  return shares;
}

// A node that has accepted a plan of four moves, and then reports these states.
FakeNode node_with_moves(std::initializer_list<JsonMap> states) {
  FakeNode node;
  node.responses.emplace_back(AdminResult(JsonValue(
      JsonMap{{"move_count", 4}, {"moves", JsonList{JsonMap{{"name", "q"}}}}, {"shares", shares_of_two_nodes()}})));
  for (JsonMap state : states) {
    state["shares"] = shares_of_two_nodes();
    node.responses.emplace_back(AdminResult(JsonValue(std::move(state))));
  }
  return node;
}

}  // namespace

TEST_CASE("rebalance shows its progress, and prints the shares when it has finished") {
  FakeNode node = node_with_moves({JsonMap{{"rebalance", "running"}, {"moves_left", 4}},
                                   JsonMap{{"rebalance", "running"}, {"moves_left", 1}},
                                   JsonMap{{"rebalance", "finished"}, {"moves_left", 0}}});
  const ToolOutput printed = run_line(node, "rebalance all --silent");
  CHECK(printed.code == 0);
  CHECK(printed.out == "a@h\t1\t0\t0\t1\t2\nb@h\t1\t0\t0\t1\t2\n");
  CHECK(node.responses.empty());
}

TEST_CASE("a dry run lists its moves above the shares, and does not wait") {
  FakeNode node = node_with_moves({});
  const ToolOutput printed = run_line(node, "rebalance all --dry-run");
  CHECK(printed.out.starts_with("Re-balancing leaders of all queues...\nname\nq\nNode name\t"));
  CHECK(printed.out.ends_with("This was a dry run. Planned moves: 4, of which the first 1 are listed.\n"));
  CHECK(node.requests.size() == 1);
}

TEST_CASE("a command that waits for moves fails if they are cancelled") {
  FakeNode rebalancing = node_with_moves({JsonMap{{"rebalance", "cancelled"}}});
  CHECK(run_line(rebalancing, "rebalance all").code == manage::kUnavailable);
  FakeNode leaving = node_with_moves({JsonMap{{"members", JsonList{"a@h", "b@h"}}}});
  const ToolOutput printed = run_line(leaving, "decommission b@h");
  CHECK(printed.code == manage::kUnavailable);
  CHECK(printed.err == "Error:\nthe decommission was cancelled\n");
}

TEST_CASE("decommission says once what it waits for, and ends when the node is no member") {
  const JsonMap waiting{{"members", JsonList{"a@h", "b@h"}},
                        {"decommissioning", JsonList{"b@h"}},
                        {"waits_for", JsonList{"node c@h is down"}}};
  FakeNode node = node_with_moves({waiting, waiting, JsonMap{{"members", JsonList{"a@h"}}}});
  const ToolOutput printed = run_line(node, "decommission b@h");
  CHECK(printed.code == 0);
  CHECK(printed.err == "Waiting, because node c@h is down\n");
  CHECK(printed.out.ends_with("a@h\t1\t0\t0\t1\t2\nNode b@h has left the cluster and can be shut down.\n"));
}

TEST_CASE("a command that loses its node says that the moves continue") {
  FakeNode node = node_with_moves({JsonMap{{"rebalance", "running"}}});
  const ToolOutput printed = run_line(node, "rebalance all");
  CHECK(printed.code == manage::kUnavailable);
  CHECK(printed.err.starts_with("The moves continue in the background; run placement_status to follow them.\n"));
}

}  // namespace warren::ctl::testing
