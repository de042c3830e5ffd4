#include "manage/replication/member_state.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "manage/core/columns.hpp"

namespace warren::manage {
namespace {

template <class IsWanted>
std::vector<QueueId> queues_that(const broker::Catalog& catalog, const IsWanted& is_wanted) {
  std::vector<QueueId> ids;
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    catalog.for_each_queue_and_partition(vhost.id, [&](const broker::QueueDefinition& queue) {
      if (is_wanted(queue)) ids.push_back(queue.ref.id);
    });
  });
  return ids;
}

}  // namespace

std::vector<QueueId> queues_with_members(const broker::Catalog& catalog) {
  return queues_that(catalog, [](const broker::QueueDefinition& queue) { return queue.has_members(); });
}

std::vector<QueueId> replicated_queues(const broker::Catalog& catalog) {
  return queues_that(
      catalog, [](const broker::QueueDefinition& queue) { return queue.has_members() || !queue.mirrors.empty(); });
}

std::vector<NodeId> irreplaceable_replicas(const broker::Catalog& catalog, const broker::QueueDefinition& queue) {
  const bool has_majority = catalog.cluster_state().reported != broker::ClusterMode::minority;
  if (has_majority || queue.has_members() || queue.in_sync.empty()) return {};
  std::vector<NodeId> nodes = queue.in_sync;
  nodes.push_back(queue.owner);
  std::erase_if(nodes, [&](NodeId node) { return catalog.node_reachable(node); });
  return nodes;
}

std::vector<NodeId> mirrors_shown_in_sync(const broker::Catalog& catalog, const broker::QueueDefinition& queue) {
  const std::vector<NodeId> absent = irreplaceable_replicas(catalog, queue);
  std::vector<NodeId> nodes = queue.in_sync;
  std::erase_if(nodes, [&](NodeId node) { return contains(absent, node); });
  return nodes;
}

std::string queue_phrase(const broker::Catalog& catalog, const broker::QueueDefinition& queue) {
  std::string kind = queue.type == broker::QueueType::delayed ? "delayed exchange" : "queue";
  if (queue.is_partition()) kind = fmt::format("partition {} of queue", queue.partitioning->number);
  return fmt::format("{} '{}' in vhost '{}'", kind, queue.name, vhost_name(catalog, queue.vhost));
}

std::string listed_name(const broker::QueueDefinition& queue) {
  if (queue.is_partition()) return fmt::format("{} (partition {})", queue.name, queue.partitioning->number);
  return queue.is_delayed() ? queue.name + " (delayed exchange)" : queue.name;
}

std::vector<NodeId> nodes_with_replica(const broker::QueueDefinition& queue) {
  std::vector<NodeId> nodes{queue.owner};
  nodes.insert(nodes.end(), queue.mirrors.begin(), queue.mirrors.end());
  return nodes;
}

bool is_member(const broker::QueueDefinition& queue, NodeId node) {
  return queue.owner == node || (queue.mirrored_by(node) && !contains(queue.group->joining, node));
}

std::size_t serving_members(const broker::Catalog& catalog, const broker::QueueDefinition& queue, NodeId except) {
  const auto serves = [&](NodeId node) {
    const broker::NodeDefinition* host = catalog.node(node);
    return node != except && catalog.node_reachable(node) && is_member(queue, node) &&
           (host == nullptr || host->health != broker::NodeHealth::failed_disk);
  };
  return static_cast<std::size_t>(std::ranges::count_if(queue.in_sync, serves)) + (serves(queue.owner) ? 1 : 0);
}

bool is_quorum_critical(const broker::Catalog& catalog, const broker::QueueDefinition& queue, NodeId node) {
  return is_member(queue, node) && serving_members(catalog, queue, node) < broker::majority_of(queue);
}

}  // namespace warren::manage
