#include "cluster/membership/restored_member.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "broker/catalog/assignment/mirror_spec.hpp"

namespace warren::cluster {
namespace {

constexpr std::size_t kHandoverCommandsMax = 256;

void hand_over(const broker::Catalog& catalog, const broker::QueueDefinition& queue, NodeId self,
               RoleHandover& handover) {
  const auto set_in_sync = [&](NodeId node, bool in_sync) {
    handover.commands.push_back(broker::SetInSync{.queue = queue.ref.id,
                                                  .epoch = queue.ref.epoch,
                                                  .mirrors_version = queue.mirrors_version,
                                                  .node = node,
                                                  .in_sync = in_sync});
  };
  if (queue.owner != self) return set_in_sync(self, false);
  const bool allows_unsynced = broker::allows_unsynced_owner(catalog.policy_of(queue.ref.id).get(), false);
  if (queue.in_sync.empty() && !allows_unsynced) {
    handover.undecided = &queue;
    return;
  }
  const std::vector<NodeId>& candidates = queue.in_sync.empty() ? queue.mirrors : queue.in_sync;
  const auto next = std::ranges::find_if(candidates, [&](NodeId node) { return catalog.node_reachable(node); });
  if (next == candidates.end()) return;
  set_in_sync(*next, true);
  handover.commands.push_back(broker::TransferOwner::to_mirror(queue.ref, *next));
}

}  // namespace

RoleHandover hand_over_roles(const broker::Catalog& catalog, NodeId self) {
  RoleHandover handover;
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    catalog.for_each_queue_and_partition(vhost.id, [&](const broker::QueueDefinition& queue) {
      const bool is_trusted = queue.owner == self ? !queue.mirrors.empty() : warren::contains(queue.in_sync, self);
      if (!is_trusted || queue.has_members()) return;
      handover.is_complete = false;
      if (handover.commands.size() < kHandoverCommandsMax) hand_over(catalog, queue, self, handover);
    });
  });
  return handover;
}

std::string restored_member_waits_for(const broker::Catalog& catalog, const RoleHandover& handover) {
  const broker::QueueDefinition* queue = handover.commands.empty() ? handover.undecided : nullptr;
  if (queue == nullptr) return "its cluster and the mirrors of its queues, because it was restored from a backup";
  return fmt::format(
      "a decision about queues without an in-sync mirror, such as '{}' in vhost '{}'. Run start_app on this node to "
      "keep the messages from the backup, or set the policy key ha-promote-on-failure: always to keep a mirror's "
      "messages",
      queue->name, catalog.vhost(queue->vhost)->name);
}

}  // namespace warren::cluster
