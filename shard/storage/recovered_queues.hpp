// Rebuilds the contents of queues from the store and the WALs (docs/internals/recovery.md, step 2).
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "base/ids.hpp"
#include "broker/queue/storage/delivery_counts.hpp"
#include "broker/queue/storage/types.hpp"
#include "broker/queue/storage/wal_records.hpp"

namespace warren::shard {

// The store is not a snapshot as of the checkpoint. Messages are paged out at any time, so it also has chunks whose
// messages the WAL enqueues again, and removals that the WAL repeats. Replay is therefore idempotent: an enqueue adds a
// message only if no chunk has it, and a removal marks it wherever it is. No chunk is read; its metadata is enough.
//
// Requires: chunks and queues from the store are added first, then the records of each WAL in order.
class RecoveredQueues {
 public:
  void add(broker::ChunkMeta meta);
  void add(broker::QueueMeta meta);
  void add(QueueId id, const broker::CopyState& state) { queue(id).copy = state; }
  // Must be called after the last chunk is added.
  void sort_chunks();
  // Applies a record of a queue. `is_stored`: the store has got the messages that bypassed its batch. Returns false for
  // undecodable offsets.
  bool apply(const broker::WalRecord& record, bool is_stored = true);
  // Whether messages have bypassed the WAL and never reached the store. That is no damage: the process has ended
  // between the two writes, and no confirm or ack was sent for them.
  bool has_holes() const { return has_holes_; }
  // Whether a stamp was ignored because it covers such messages. The copy would otherwise claim a batch of which it
  // lacks a part.
  bool has_void_stamps() const { return has_void_stamps_; }

  template <class Visit>
  void for_each_id(Visit&& visit) const {
    for (const auto& [id, queue] : queues_) visit(id);
  }
  // Visits every queue in order of its id, and moves its contents out.
  template <class Visit>
  void take(Visit&& visit) {
    for (auto& [id, queue] : queues_) visit(finish(id, queue));
    queues_.clear();
  }

 private:
  struct Queue {
    broker::QueueMeta meta;
    std::vector<broker::ChunkMeta> chunks;        // by level and first position
    std::vector<broker::StoredMessage> messages;  // strictly ascending by position; without a message: removed
    // The messages that would break that order, because the catch-up of a mirror enqueues older positions after newer
    // ones. So no removal has to visit all messages. None of these is removed.
    std::map<Position, broker::StoredMessage> out_of_order;
    broker::DeliveryCounts counts;
    broker::CopyState copy;
    bool has_hole = false;  // see has_holes(); no later batch was acknowledged, and its stamp is void
  };

  Queue& queue(QueueId id);
  static bool chunk_has(broker::ChunkMeta& chunk, Position position);
  static void enqueue(Queue& queue, const broker::WalRecord& record);
  static void remove_range(Queue& queue, Position first, Position last);
  static void drop_chunk(Queue& queue, const broker::WalRecord& record);
  static broker::RecoveredQueue finish(QueueId id, Queue& queue);

  std::map<QueueId, Queue> queues_;
  bool has_holes_ = false;
  bool has_void_stamps_ = false;
  Queue* cached_queue_ = nullptr;
  QueueId cached_id_;
};

}  // namespace warren::shard
