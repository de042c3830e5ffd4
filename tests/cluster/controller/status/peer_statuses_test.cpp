#include "cluster/controller/status/peer_statuses.hpp"

#include <doctest/doctest.h>

#include "base/limits.hpp"

namespace warren::peer_statuses_test {

using namespace warren::cluster;

TEST_CASE("the last status of a node is kept, and changed alarms are returned") {
  PeerStatuses states;
  CHECK(states.find(NodeId(2)) == nullptr);
  CHECK(states.on_status(NodeId(2), {}) == 0);
  CHECK(states.on_status(NodeId(2), {1, "0.1.0", {}}) == 1);
  CHECK(states.on_status(NodeId(2), {1, "0.1.0", {}}) == 0);
  CHECK(states.on_status(NodeId(2), {2, "0.1.0", {}}) == 3);
  REQUIRE(states.find(NodeId(2)) != nullptr);
  CHECK(states.find(NodeId(2))->alarms == 2);
  CHECK(states.find(NodeId(2))->version == "0.1.0");
}

TEST_CASE("the status of a removed node is dropped") {
  PeerStatuses states;
  states.on_status(NodeId(2), {1, {}, {}});
  states.on_status(NodeId(3), {1, {}, {}});
  states.keep([](NodeId node) { return node == NodeId(3); });
  CHECK(states.all().size() == 1);
  CHECK(states.find(NodeId(2)) == nullptr);
}

TEST_CASE("texts that are too long are dropped") {
  PeerStatuses states;
  const std::string longest(limits::kShortStringBytesMax, 'x');
  states.on_status(NodeId(2), {0, longest + "x", {{longest + "x", 1, "amqp", ""}, {longest, 2, "amqp", ""}}});
  CHECK(states.find(NodeId(2))->version.empty());
  REQUIRE(states.find(NodeId(2))->listeners.size() == 1);
  CHECK(states.find(NodeId(2))->listeners.front().port == 2);
}

}  // namespace warren::peer_statuses_test
