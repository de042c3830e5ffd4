// Moves of queues between nodes (docs/internals/placement.md). Every type of queue moves in the same way:
//
//   1. The destination gets a replica, which catches up like any mirror while the queue serves.
//   2. If the destination is to own the queue, the owner transfers it (ReplicatedCatalog::preferred_owner).
//   3. The source loses its replica.
//
// So a move adds before it removes, and the queue never has fewer replicas than before. QueueDefinition::move records
// what is left to do. A move ends early if its destination goes down, and can be restarted.
//
// The functions here depend only on the replicated catalog.
#pragma once

#include "broker/catalog/checks.hpp"
#include "broker/catalog/replicated_catalog.hpp"

namespace warren::broker {

// Whether the policy of a classic queue fixes the nodes of its replicas (`ha-mode` is `all` or `nodes`). Then only the
// owner can change, among these nodes.
bool has_fixed_nodes(const ReplicatedCatalog& catalog, const QueueDefinition& queue);

// Returns an error if the move cannot begin. A move may:
// - change the owner: `to` already holds a replica and takes over;
// - replace the replica on `from` by a new one on `to`, with or without a change of the owner;
// - for a queue with members, add a member on `to`, or remove the member on `from` if that node is being
//   decommissioned.
CheckError check_move(const ReplicatedCatalog& catalog, const QueueDefinition& queue, const QueueMove& move);

// Whether the removal of the node would delete the queue, or remove a member or a replica that it relies on.
bool needs_node(const ReplicatedCatalog& catalog, const QueueDefinition& queue, NodeId node);

// Returns an error if the cluster could not change definitions without this node and the nodes being decommissioned.
CheckError check_dispensable(const ReplicatedCatalog& catalog, const NodeDefinition& node);

// Whether the queue continued from a damaged replica while this node was away, and has not merged the node's replica
// yet.
bool may_have_lost_messages(const QueueDefinition& queue, NodeId node);

}  // namespace warren::broker
