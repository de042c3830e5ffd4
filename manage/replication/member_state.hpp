// The state of the members of quorum queues, streams and delayed exchanges, as this node sees
// them.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "broker/catalog/assignment/members.hpp"
#include "broker/catalog/catalog.hpp"

namespace warren::manage {

// Returns all quorum queues and streams in all vhosts, including partitions and the queues of delayed exchanges.
std::vector<QueueId> queues_with_members(const broker::Catalog& catalog);

// Like queues_with_members(), but also includes mirrored classic queues.
std::vector<QueueId> replicated_queues(const broker::Catalog& catalog);

// Returns the nodes of a classic queue's owner and in-sync mirrors that this node cannot reach and, lacking a majority,
// cannot replace. If there are any, the queue can neither confirm nor deliver.
std::vector<NodeId> irreplaceable_replicas(const broker::Catalog& catalog, const broker::QueueDefinition& queue);
// Returns the in-sync mirrors, without irreplaceable_replicas().
std::vector<NodeId> mirrors_shown_in_sync(const broker::Catalog& catalog, const broker::QueueDefinition& queue);

// Returns "queue 'q' in vhost '/'", "partition 3 of queue ..." or "delayed exchange ...".
std::string queue_phrase(const broker::Catalog& catalog, const broker::QueueDefinition& queue);
// Returns the name shown in listings: "q", "q (partition 3)" or "q (delayed exchange)".
std::string listed_name(const broker::QueueDefinition& queue);

// ---- these require QueueDefinition::has_members() ----

// Returns the owner, followed by all other nodes with a replica, including joining ones.
std::vector<NodeId> nodes_with_replica(const broker::QueueDefinition& queue);
// The number of members when all changes in progress are complete.
inline std::size_t planned_members(const broker::QueueDefinition& queue) {
  return broker::MemberRoles(queue).planned_size();
}
// Whether the node is a member of the queue. False while it is still joining.
bool is_member(const broker::QueueDefinition& queue, NodeId node);
// Counts the members, other than `except`, that can confirm without delay: online, in sync, and with a working disk.
std::size_t serving_members(const broker::Catalog& catalog, const broker::QueueDefinition& queue, NodeId except = {});
// Whether the node is a member without which the serving members do not form a majority.
bool is_quorum_critical(const broker::Catalog& catalog, const broker::QueueDefinition& queue, NodeId node);

}  // namespace warren::manage
