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

  // Records the queue's key blocks that recovery found in the store. `blocks` lists their first positions.
  void restore(QueueId queue, std::span<const Position> blocks);
  // Adds to the job writes for the key blocks that overlap `changed`, and erases for all blocks without keys. `keys` is
  // null if the queue has no keys or has left this shard. Requires: once this job commits, the store contains the
  // messages at written_positions().
  void update(QueueId queue, const broker::KeyTable* keys, broker::PositionRange changed, const Now& now,
              StoreJob& job);

 private:
  // The first positions of each queue's stored blocks, including a running job's changes; no set is empty.
  std::map<QueueId, std::set<Position>> stored_;
};

}  // namespace warren::shard
