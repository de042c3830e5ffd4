// Moves of queues between nodes (docs/internals/placement.md). Every type of queue moves in the same way:
//
//   1. The destination gets a copy, which catches up like any mirror while the queue serves.
//   2. If the destination is to own the queue, the owner transfers it (ReplicatedCatalog::preferred_owner).
//   3. The source loses its copy.
//
// So a move adds before it removes, and the queue never has fewer copies than before. QueueDefinition::move has what is
// left to do. It ends early if its destination goes down, and can be begun again.
//
// The functions here depend only on the replicated catalog.
#pragma once

#include "broker/catalog/checks.hpp"
#include "broker/catalog/replicated_catalog.hpp"

namespace warren::broker {

// Whether the policy of a classic queue says which nodes have its copies (`ha-mode` is `all` or `nodes`). Then only
// the owner can change, among these nodes.
bool has_fixed_nodes(const ReplicatedCatalog& catalog, const QueueDefinition& queue);

// Returns why the move cannot begin. A move may:
// - change the owner: `to` has a copy and takes over;
// - replace the copy on `from` by a new one on `to`, with or without a change of the owner;
// - with members, add one on `to`, or remove the one on `from` if that node is being decommissioned.
CheckError check_move(const ReplicatedCatalog& catalog, const QueueDefinition& queue, const QueueMove& move);

// Whether the removal of the node would delete the queue, or take a member or a copy that it relies on.
bool needs_node(const ReplicatedCatalog& catalog, const QueueDefinition& queue, NodeId node);

// Returns why the other nodes could not change definitions without this one, and without those that are being
// decommissioned.
CheckError check_dispensable(const ReplicatedCatalog& catalog, const NodeDefinition& node);

// Whether the queue has continued with a damaged copy while this node was away, and has not merged its copy yet.
bool may_have_lost_messages(const QueueDefinition& queue, NodeId node);

}  // namespace warren::broker
