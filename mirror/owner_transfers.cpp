#include "mirror/owner_transfers.hpp"

#include <algorithm>

#include "base/check.hpp"
#include "broker/catalog/assignment/members.hpp"
#include "broker/queue/move_timeouts.hpp"

namespace warren::mirror {

bool OwnerTransfers::is_possible(const broker::QueueDefinition& definition, NodeId to) const {
  const broker::NodeDefinition* node = catalog_.node(to);
  if (definition.has_members() && !broker::has_majority(catalog_, definition)) return false;
  return warren::contains(definition.in_sync, to) && node != nullptr && node->running && !node->draining &&
         node->health != broker::NodeHealth::failed_disk;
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
  if (now.instant_ms >= transfer->deadline_ms || replicator == nullptr || !can) return end(queue.id);
  if (transfer->proposed || replicator->has_pending() || !replicator->is_durable_on(transfer->to)) return;
  transfer->proposed = true;
  proposals.add(broker::TransferOwner{queue.id, queue.epoch, transfer->to});
}

}  // namespace warren::mirror
