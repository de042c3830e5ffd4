#include "cluster/controller/status/node_event.hpp"

#include <doctest/doctest.h>

#include <string>
#include <utility>

#include "tests/broker/catalog/world.hpp"

namespace warren::cluster {
namespace {

using broker::table;

void check(const NodeEvent& happening, std::string_view key, amqp::Table headers) {
  EventMessage event = describe(happening, "me@h");
  event.headers.sort_and_dedupe();
  CHECK(event.key == key);
  CHECK(event.headers == headers);
}

}  // namespace

TEST_CASE("an event about another node also names the observer") {
  const amqp::Table headers = table({{"node", "b@h"}, {"observer", "me@h"}});
  check(PeerReachability{"b@h", false}, "node.unreachable", headers);
  check(PeerReachability{"b@h", true}, "node.reachable", headers);
  check(NetsplitChange{"b@h", true, true}, "partition.began",
        table({{"node", "b@h"}, {"observer", "me@h"}, {"partial", true}}));
  check(NetsplitChange{"b@h", false, false}, "partition.ended",
        table({{"node", "b@h"}, {"observer", "me@h"}, {"partial", false}}));
}

TEST_CASE("an event about the node itself has its name") {
  check(PauseChange{true}, "node.paused", table({{"node", "me@h"}}));
  check(PauseChange{false}, "node.resumed", table({{"node", "me@h"}}));
  check(AlarmChange{"disk", true}, "alarm.set", table({{"node", "me@h"}, {"type", "disk"}}));
  check(AlarmChange{"memory", false}, "alarm.cleared", table({{"node", "me@h"}, {"type", "memory"}}));
}

TEST_CASE("an event about a rejected change has the reason, one about replayed messages the number lost") {
  check(DefinitionRejected{"no", "bob", 3}, "definition.refused",
        table({{"more", std::int64_t{3}}, {"node", "me@h"}, {"reason", "no"}, {"user", "bob"}}));
  amqp::Table offered = table(
      {{"lost", std::int64_t{2}}, {"messages", std::int64_t{5}}, {"name", "q"}, {"node", "me@h"}, {"vhost", "/"}});
  check(DivergentReplayed{"/", "q", "", 5, 2}, "queue.divergent.replayed", offered);
  offered.set("owner", "b@h");
  offered.sort_and_dedupe();
  check(DivergentReplayed{"/", "q", "b@h", 5, 2}, "queue.divergent.replayed", offered);
}

}  // namespace warren::cluster
