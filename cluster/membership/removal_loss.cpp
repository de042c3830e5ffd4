#include "cluster/membership/removal_loss.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/catalog/assignment/members.hpp"
#include "broker/catalog/assignment/moves.hpp"

namespace warren::cluster {

bool is_complete_without(const broker::Catalog& catalog, const broker::QueueDefinition& queue, NodeId node) {
  const auto stays = [&](NodeId other) { return other != node && catalog.node(other) != nullptr; };
  if (stays(queue.owner)) return true;
  const auto in_sync = static_cast<std::size_t>(std::ranges::count_if(queue.in_sync, stays));
  // A classic queue confirms when all in-sync mirrors have a message, and another one when any majority has it.
  return in_sync > (queue.has_members() ? broker::seats_of(queue) - broker::majority_of(queue) : 0);
}

std::optional<MembershipFailure> loss_by_removal(const broker::Catalog& catalog, NodeId node,
                                                 const std::set<QueueId>& empty_queues) {
  const broker::NodeDefinition* removed = catalog.node(node);
  if (removed == nullptr) return std::nullopt;
  std::vector<QueueName> owned;
  bool has_other_replica = false;  // one of them, which then survives without some messages
  std::vector<QueueName> damaged;
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    catalog.for_each_queue_and_partition(vhost.id, [&](const broker::QueueDefinition& queue) {
      const bool is_needed = queue.is_stored_on(node) && !is_complete_without(catalog, queue, node) &&
                             (queue.owner == node || (queue.has_members() && contains(queue.in_sync, node)));
      if (is_needed && queue.survives_restart() && !empty_queues.contains(queue.ref.id)) {
        owned.push_back({vhost.name, queue.name});
        has_other_replica |= !queue.mirrors.empty();
      }
      if (broker::may_have_lost_messages(queue, node)) damaged.push_back({vhost.name, queue.name});
    });
  });
  if (!owned.empty()) {
    MembershipFailure failure = queues_would_be_lost(removed->name, std::move(owned));
    if (has_other_replica)
      failure.message = fmt::format(
          "this would destroy the messages that only node {} stores, which may be some or all of those in these "
          "durable queues:",
          removed->name);
    return failure;
  }
  if (damaged.empty()) return std::nullopt;
  return MembershipFailure{
      MembershipErrorKind::would_lose,
      fmt::format("node {} may hold the last copies of messages from these damaged queues:", removed->name),
      removed->name, std::move(damaged)};
}

std::optional<MembershipFailure> loss_by_offline_removal(const broker::Catalog& catalog, NodeId node) {
  if (std::optional<MembershipFailure> loss = loss_by_removal(catalog, node)) return loss;
  std::vector<QueueName> replicated;
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    catalog.for_each_queue_and_partition(vhost.id, [&](const broker::QueueDefinition& queue) {
      // A queue with members cannot have continued without this node, unless the others are a majority.
      const bool may_have_continued = !queue.has_members() || broker::seats_of(queue) > broker::majority_of(queue);
      if (queue.survives_restart() && queue.is_stored_on(node) && may_have_continued)
        replicated.push_back({vhost.name, queue.name});
    });
  });
  if (replicated.empty()) return std::nullopt;
  const std::string& name = catalog.node(node)->name;
  return MembershipFailure{
      MembershipErrorKind::would_lose,
      fmt::format("these queues keep the messages that this node has, but if node {} has run since this node stopped, "
                  "the messages that it has accepted meanwhile would be lost:",
                  name),
      name, std::move(replicated)};
}

}  // namespace warren::cluster
