#include "shard/queues/transfer_requests.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace warren::shard {

using manage::QueueTransfer;

void TransferRequests::start(std::uint64_t query_id, const std::vector<QueueTransfer>& moves, QueueHost& host,
                             const Now& now) {
  Running added{query_id, {}};
  for (const QueueTransfer& move : moves) {
    if (!host.has(move.queue)) continue;
    (void)host.transfer(move.queue, move.to, now);
    added.transfers.push_back(move);
  }
  running_.push_back(std::move(added));
}

std::vector<TransferRequests::Finished> TransferRequests::take_finished(const QueueHost& host,
                                                                        const broker::Catalog& catalog) {
  std::vector<Finished> ended;
  std::erase_if(running_, [&](const Running& one) {
    const auto is_running = [&](const QueueTransfer& move) { return host.transfers().contains(move.queue); };
    if (std::ranges::any_of(one.transfers, is_running)) return false;
    Finished& finished = ended.emplace_back(Finished{one.query_id, {}});
    for (const QueueTransfer& move : one.transfers) {
      const broker::QueueDefinition* queue = catalog.queue(move.queue);
      JsonMap cells;
      cells[manage::kTransferredQueue] = move.queue.value;
      cells[manage::kTransferTarget] = move.to.value;
      cells[manage::kWasTransferred] = queue != nullptr && queue->owner == move.to;
      finished.rows.push_back({std::to_string(move.queue.value), std::move(cells)});
    }
    return true;
  });
  return ended;
}

}  // namespace warren::shard
