// Turns the policy of a classic queue (`ha-mode`, docs/guides/mirroring.md) into a choice of nodes. These are pure
// functions: every node applies the same catalog command, and must reach the same result (docs/internals/failover.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "base/ids.hpp"
#include "broker/definitions/definitions.hpp"

namespace warren::broker {

// The mirrors that a policy wants.
struct MirrorSpec {
  enum class Mode : std::uint8_t { none, all, exactly, nodes };
  Mode mode = Mode::none;
  std::size_t count = 1;      // for Mode::exactly, the number of replicas including the owner; at least one
  std::vector<NodeId> nodes;  // for Mode::nodes, the nodes in the policy's order, including the owner
};

// The nodes that hold a replica of one queue.
struct QueueAssignment {
  NodeId owner;
  std::vector<NodeId> mirrors = {};  // the nodes with mirrors, oldest first
  std::vector<NodeId> in_sync = {};  // the in-sync subset of `mirrors`; see QueueDefinition::in_sync
  QueueMove move = {};

  friend bool operator==(const QueueAssignment&, const QueueAssignment&) = default;
};

// Sorts the nodes in the order in which the queue selects them. The order is the same on every node and differs between
// queues, which spreads mirrors over the cluster.
std::vector<NodeId> preferred_order(QueueId queue, std::vector<NodeId> nodes);

// Selects owner and mirrors. Existing mirrors are preferred to new ones, and in-sync mirrors that stay remain in sync.
// The owner changes only if the policy does not name it and an in-sync mirror can take over. `running`: the nodes that
// can be mirrors, in order of preference. The result has no move. Requires: the queue is not exclusive, because
// exclusive queues have no mirrors.
QueueAssignment assign_queue(const MirrorSpec& spec, const QueueAssignment& current, std::span<const NodeId> running);

}  // namespace warren::broker
