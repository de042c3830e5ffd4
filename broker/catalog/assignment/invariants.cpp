#include "broker/catalog/assignment/invariants.hpp"

#include <algorithm>
#include <vector>

#include "base/check.hpp"
#include "broker/catalog/replicated_catalog.hpp"

namespace warren::broker {
namespace {

// Whether each node is in `nodes` once, and in `all`.
bool is_subset(const std::vector<NodeId>& nodes, const std::vector<NodeId>& all) {
  return std::ranges::all_of(nodes,
                             [&](NodeId node) { return std::ranges::count(nodes, node) == 1 && contains(all, node); });
}

void check_mirrors(const ReplicatedCatalog& catalog, const QueueDefinition& queue) {
  for (const NodeId mirror : queue.mirrors) {
    WARREN_CHECK(mirror != queue.owner && std::ranges::count(queue.mirrors, mirror) == 1,
                 "a node has one copy of a queue");
    const NodeDefinition* node = catalog.node(mirror);
    WARREN_CHECK(node != nullptr && node->kind != NodeKind::witness, "a mirror is on a node that keeps messages");
    WARREN_CHECK(node->running || queue.has_members() || !catalog.node_running(queue.owner),
                 "the mirrors of a classic queue run while its owner does");
  }
  for (const NodeId node : queue.retained->former_mirrors)
    WARREN_CHECK(!queue.has_replica_on(node) && std::ranges::count(queue.retained->former_mirrors, node) == 1,
                 "a former mirror has no other place");
  WARREN_CHECK(is_subset(queue.in_sync, queue.mirrors), "the in-sync set consists of mirrors");
  WARREN_CHECK(queue.mirrors.empty() || queue.mirrors_version != 0, "a list of mirrors has a version");
  WARREN_CHECK(!queue.syncing || queue.in_sync.size() < queue.mirrors.size(), "a request to sync ends with its work");
  const QueueMove& move = queue.move;
  WARREN_CHECK(move.to ? queue.has_replica_on(move.to) : move == QueueMove{}, "a move has a destination with a copy");
  WARREN_CHECK(!move.from || (move.from != move.to && queue.has_replica_on(move.from)),
               "a move begins at another copy");
}

void check_members(const QueueDefinition& queue) {
  const MemberGroup& group = *queue.group;
  if (group.joining.empty() && group.leaving.empty() && group.vacant_seats == 0) return;
  WARREN_CHECK(queue.has_members(), "nodes join or leave only a queue with members");
  WARREN_CHECK(is_subset(group.joining, queue.mirrors), "a joining node is a mirror");
  for (const NodeId node : group.joining) WARREN_CHECK(!contains(queue.in_sync, node), "only a member is in sync");
  WARREN_CHECK(group.vacant_seats == 0 || !queue.mirrors.empty(), "the only copy needs no majority");
  std::vector<NodeId> replicas = queue.mirrors;
  replicas.push_back(queue.owner);
  WARREN_CHECK(is_subset(group.leaving, replicas), "a leaving node has a copy");
  WARREN_CHECK(group.leaving.size() < replicas.size(), "one copy of a queue stays");
}

void check_partitions(const ReplicatedCatalog& catalog, const QueueDefinition& first) {
  const Partitioning& state = *first.partitioning;
  WARREN_CHECK(state.count != 0 && state.count <= state.partitions.size() && state.partitions.front() == first.ref.id,
               "partition 0 lists itself and all partitions in use");
  WARREN_CHECK(state.slots != nullptr, "partition 0 has the slot map");
  state.slots->check_invariants(state.partitions.size(), state.count);
  for (std::size_t number = 0; number < state.partitions.size(); ++number) {
    // A deletion may take several commands.
    const QueueDefinition* one = catalog.queue(state.partitions[number]);
    if (one == nullptr) continue;
    WARREN_CHECK(one->partitioning->first == first.ref.id && one->partitioning->number == number,
                 "a partition knows its queue and its number");
    WARREN_CHECK(one->type == first.type, "all partitions of a queue have one type");
  }
}

}  // namespace

void check_assignments(const ReplicatedCatalog& catalog) {
  catalog.for_each_vhost([&](const VhostDefinition& vhost) {
    catalog.for_each_queue_and_partition(vhost.id, [&](const QueueDefinition& queue) {
      check_mirrors(catalog, queue);
      check_members(queue);
      if (queue.is_partition() && queue.partitioning->number == 0) check_partitions(catalog, queue);
    });
  });
}

}  // namespace warren::broker
