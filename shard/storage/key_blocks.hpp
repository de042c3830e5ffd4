// Keeps the deduplication keys of a shard's queues in the store, so that they outlive the WAL segments (decision 86).
#pragma once

#include <map>
#include <set>
#include <span>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/queue/storage/key_table.hpp"
#include "shard/storage/store_jobs.hpp"

namespace warren::shard {

// The store holds the keys of persistent messages in *blocks*, each for a fixed range of positions. Before a WAL
// segment is reused, the blocks that its records have changed are written again from the queue's present keys.
class KeyBlocks {
 public:
  static constexpr Position kBlockPositions = 1024;

  // Returns a range that covers all keys that update() writes for `changed`; `first` is 0 if there are none.
  static broker::PositionRange written_positions(broker::PositionRange changed, const broker::KeyTable& keys);

  // Notes the blocks that recovery has found, by their first positions.
  void restore(QueueId queue, std::span<const Position> blocks);
  // Adds to the job the blocks that overlap `changed`, and the erasure of all blocks without keys. `keys`: null if the
  // queue has none, or has left this shard. Requires: with this job, the store has the messages at written_positions().
  void update(QueueId queue, const broker::KeyTable* keys, broker::PositionRange changed, const Now& now,
              StoreJob& job);

 private:
  std::map<QueueId, std::set<Position>> stored_;  // includes the changes of a running job; no set is empty
};

}  // namespace warren::shard
