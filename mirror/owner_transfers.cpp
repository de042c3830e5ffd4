#include "mirror/owner_transfers.hpp"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

#include "base/check.hpp"
#include "base/mutants.hpp"
#include "broker/catalog/assignment/members.hpp"

namespace warren::mirror {
namespace {

// A queue that has not moved by then stays.
constexpr Instant kTransferTimeout_ms = 2000;

}  // namespace

bool OwnerTransfers::is_possible(const broker::QueueDefinition& definition, NodeId to) const {
  const broker::NodeDefinition* node = catalog_.node(to);
  if (definition.has_members() && !broker::has_majority(catalog_, definition)) return false;
  return warren::contains(definition.in_sync, to) && node != nullptr && node->running && !node->draining;
}

void OwnerTransfers::start(QueueId queue, NodeId to, Instant begin, const Now& now) {
  WARREN_CHECK(!running_.contains(queue), "a queue has one transfer at a time");
  begin = std::max(begin, now.instant_ms);
  running_.insert(queue, Transfer{to, begin, begin + kTransferTimeout_ms, begin == now.instant_ms});
}

void OwnerTransfers::step(QueueRef queue, const Replicator* replicator, const Now& now, TransferEffects effects) {
  Transfer* transfer = running_.find(queue.id);
  if (transfer == nullptr || now.instant_ms < transfer->begin_ms) return;
  transfer->begun = true;
  const broker::QueueDefinition* definition = catalog_.queue(queue.id);
  const bool can = definition != nullptr && is_possible(*definition, transfer->to);
  if (now.instant_ms >= transfer->deadline_ms || replicator == nullptr || !can) return end(queue.id, effects);
  if (transfer->proposed || replicator->has_pending() || !replicator->is_durable_on(transfer->to)) return;
  transfer->proposed = true;
  effects.proposals.add(broker::TransferOwner{queue.id, queue.epoch, transfer->to});
}

void OwnerTransfers::end(QueueId queue, TransferEffects effects) {
  if (!running_.contains(queue)) return;
  std::vector<broker::AddressedCommand> held = running_.take(queue).held_commands;
  // A node that is down may be on the other side of a partition, where it sends its publishes to the new owner.
  std::erase_if(held, [this](const broker::AddressedCommand& one) {
    const auto* publish = std::get_if<broker::Enqueue>(&one.command);
    return publish != nullptr && publish->is_numbered() && !catalog_.node_running(publish->publisher.node);
  });
  if (mutant("reorder_commands_after_transfer"))
    std::ranges::move(held, std::back_inserter(effects.queue_commands));
  else if (!mutant("drop_commands_during_transfer"))
    effects.requeued_commands.insert(effects.requeued_commands.begin(), std::make_move_iterator(held.begin()),
                                     std::make_move_iterator(held.end()));
}

bool OwnerTransfers::hold(QueueId queue, std::span<broker::AddressedCommand> commands) {
  Transfer* transfer = running_.find(queue);
  if (transfer == nullptr || !transfer->begun) return false;
  std::ranges::move(commands, std::back_inserter(transfer->held_commands));
  return true;
}

}  // namespace warren::mirror
