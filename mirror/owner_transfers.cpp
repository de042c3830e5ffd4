#include "mirror/owner_transfers.hpp"

#include <algorithm>

#include "base/check.hpp"
#include "broker/catalog/assignment/members.hpp"
#include "broker/queue/move_timeouts.hpp"

namespace warren::mirror {
namespace {

// The longest time for which a transfer holds the commands of its queue, if the controller is slow.
constexpr Instant kProposedTransferMax_ms = 5 * broker::timeouts::kTransfer_ms;

bool reaches_all_running_nodes(const broker::Catalog& catalog) {
  bool reaches_all = true;
  catalog.for_each_node(
      [&](const broker::NodeDefinition& node) { reaches_all &= !node.running || catalog.node_reachable(node.id); });
  return reaches_all;
}

}  // namespace

bool OwnerTransfers::is_possible(const broker::QueueDefinition& definition, NodeId to) const {
  const broker::NodeDefinition* node = catalog_.node(to);
  if (definition.has_members() && !broker::has_majority(catalog_, definition)) return false;
  if (node == nullptr || !node->running || !warren::contains(definition.in_sync, to)) return false;
  // The decommission of a drained node waits for an owner that is leaving, so that owner must not wait for it in turn.
  const bool must_take_over = node->decommissioning && warren::contains(definition.group->leaving, definition.owner);
  return (!node->draining || must_take_over) && node->health != broker::NodeHealth::failed_disk;
}

void OwnerTransfers::start(QueueId queue, NodeId to, Instant begin, const Now& now) {
  WARREN_CHECK(!running_.contains(queue), "a queue has one transfer at a time");
  begin = std::max(begin, now.instant_ms);
  running_.insert(queue, Transfer{to, begin, begin + broker::timeouts::kTransfer_ms, begin == now.instant_ms});
}

void OwnerTransfers::step(QueueRef queue, const Replicator* replicator, const Now& now,
                          broker::OwnerProposals proposals) {
  Transfer* transfer = running_.find(queue.id);
  if (transfer == nullptr || now.instant_ms < transfer->begin_ms) return;
  transfer->begun = true;
  const broker::QueueDefinition* definition = catalog_.queue(queue.id);
  const bool can = definition != nullptr && is_possible(*definition, transfer->to);
  // A proposal cannot be taken back. If the queue continued until its commit, the new owner would lack the last changes
  // and lose its election to some other member. So the queue keeps waiting while the controller is only slow.
  if (transfer->proposed && now.instant_ms >= transfer->deadline_ms && reaches_all_running_nodes(catalog_))
    transfer->deadline_ms =
        std::min(now.instant_ms + broker::timeouts::kTransfer_ms, transfer->begin_ms + kProposedTransferMax_ms);
  if (now.instant_ms >= transfer->deadline_ms || replicator == nullptr || !can) return end(queue.id);
  if (transfer->proposed || replicator->has_pending() || !replicator->is_durable_on(transfer->to)) return;
  transfer->proposed = true;
  proposals.add(broker::TransferOwner::to_mirror(queue, transfer->to));
}

}  // namespace warren::mirror
