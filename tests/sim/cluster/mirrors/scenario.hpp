// Scenarios for mirrored queues: sequences of faults that build on each other. Each seed follows at most one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/ids.hpp"
#include "tests/sim/cluster/network.hpp"

namespace warren::sim::multi_node {

enum class Scenario : std::uint8_t {
  none,
  // One holder of a queue (owner or in-sync mirror) has a slow disk. After a confirm all nodes lose power, and this
  // holder is the last to restart: the queue has only what that disk kept.
  slow_disk,
  // A mirror in catch-up gets new messages late, and none after it is proposed for the in-sync set. When it has joined,
  // all other holders are killed.
  late_joiner,
  // The proposal to add a mirror to the in-sync set is delayed, and the mirror restarts meanwhile.
  stale_join,
  // Two disc nodes, and only their link fails: both force a recovery, and meet again. Also in the mix of definitions.
  split,
  // No fault of the network: nodes are only killed or stopped, often several at once. Also in the mix of definitions.
  restarts,
  // No fault but the end of an owner's node during publishes, and often that of the next owner right afterwards. A
  // majority and an in-sync mirror always survive, so clients must not notice.
  failovers,
};

// The queue and the node that a scenario has chosen for its next fault.
struct ScenarioTarget {
  std::size_t entity = 0;
  NodeId owner;
  NodeId node;              // the holder or joining mirror with the slow disk or link
  std::size_t publish = 0;  // its confirm triggers the fault
  Micros until = 0;
  std::optional<std::size_t> had = {};  // messages on `node` at the start; when it has more, its stream is reset
};

}  // namespace warren::sim::multi_node
