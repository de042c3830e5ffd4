// The state of the members of quorum queues, streams and delayed exchanges, as this node sees
// them.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "broker/catalog/assignment/members.hpp"
#include "broker/catalog/catalog.hpp"

namespace warren::manage {

// The queues with members of all vhosts, with partitions and the queues of delayed exchanges.
std::vector<QueueId> queues_with_members(const broker::Catalog& catalog);

// The same, and the classic queues with mirrors.
std::vector<QueueId> replicated_queues(const broker::Catalog& catalog);

// Returns the owner and in-sync mirrors of a classic queue that this node can neither reach nor replace, because it has
// no majority. Unless there are none, the queue can neither confirm nor deliver.
std::vector<NodeId> irreplaceable_replicas(const broker::Catalog& catalog, const broker::QueueDefinition& queue);
// Returns the in-sync mirrors, without irreplaceable_replicas().
std::vector<NodeId> mirrors_shown_in_sync(const broker::Catalog& catalog, const broker::QueueDefinition& queue);

// "queue 'q' in vhost '/'", "partition 3 of queue ..." or "delayed exchange ...".
std::string queue_phrase(const broker::Catalog& catalog, const broker::QueueDefinition& queue);
// For a row: "q", "q (partition 3)" or "q (delayed exchange)".
std::string listed_name(const broker::QueueDefinition& queue);

// ---- these require QueueDefinition::has_members() ----

// The owner, then all other nodes with a copy, also joining ones.
std::vector<NodeId> nodes_with_replica(const broker::QueueDefinition& queue);
// The number of members when all changes in progress are complete.
inline std::size_t planned_members(const broker::QueueDefinition& queue) {
  return broker::MemberRoles(queue).planned_size();
}
// False while the node joins.
bool is_member(const broker::QueueDefinition& queue, NodeId node);
// The members that can confirm a message without delay: online, in sync, and with a disk that works. Without `except`.
std::size_t serving_members(const broker::Catalog& catalog, const broker::QueueDefinition& queue, NodeId except = {});
// Whether the node is a member, and the other serving members are no majority.
bool is_quorum_critical(const broker::Catalog& catalog, const broker::QueueDefinition& queue, NodeId node);

}  // namespace warren::manage
