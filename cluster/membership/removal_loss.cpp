#include "cluster/membership/removal_loss.hpp"

#include <fmt/core.h>

#include <utility>
#include <vector>

#include "broker/catalog/assignment/moves.hpp"

namespace warren::cluster {

std::optional<MembershipFailure> loss_by_removal(const broker::Catalog& catalog, NodeId node,
                                                 const std::set<QueueId>& empty_queues) {
  const broker::NodeDefinition* removed = catalog.node(node);
  if (removed == nullptr) return std::nullopt;
  std::vector<QueueName> owned;
  std::vector<QueueName> damaged;
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    catalog.for_each_queue_and_partition(vhost.id, [&](const broker::QueueDefinition& queue) {
      if (queue.owner == node && queue.survives_restart() && !empty_queues.contains(queue.ref.id))
        owned.push_back({vhost.name, queue.name});
      if (broker::may_have_lost_messages(queue, node)) damaged.push_back({vhost.name, queue.name});
    });
  });
  if (!owned.empty()) return queues_would_be_lost(removed->name, std::move(owned));
  if (damaged.empty()) return std::nullopt;
  return MembershipFailure{
      MembershipErrorKind::would_lose,
      fmt::format("node {} may hold the last copies of messages from these damaged queues:", removed->name),
      removed->name, std::move(damaged)};
}

}  // namespace warren::cluster
