// Rebuilds the contents of queues from the store and the WALs (docs/internals/recovery.md, step 2).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string_view>
#include <vector>

#include "base/ids.hpp"
#include "broker/queue/storage/delivery_counts.hpp"
#include "broker/queue/storage/types.hpp"
#include "broker/queue/storage/wal_records.hpp"
#include "shard/storage/key_replay.hpp"
#include "shard/storage/store_jobs.hpp"

namespace warren::shard {

// Merges the store's contents with the WAL records. The store is not a snapshot as of the checkpoint: messages are
// paged out at any time, so it also contains chunks whose messages the WAL enqueues again, and removals that the WAL
// repeats. Replay is therefore idempotent: an enqueue adds a message only if no chunk contains it, and a removal marks
// the message wherever it is. Only the metadata of chunks is read.
//
// Requires: chunks and queues from the store are added first, then the records of each WAL in order.
class RecoveredQueues {
 public:
  void add(broker::ChunkMeta meta);
  void add(broker::QueueMeta meta);
  void add(QueueId id, const broker::ReplicaState& state) { queue(id).replica = state; }
  // Adds a stored block of deduplication keys; `encoded` is empty if it is damaged. Returns false if it cannot be
  // decoded. May also be called after the WAL records.
  bool add(const KeyBlockId& block, std::string_view encoded) {
    return keys_of(queue(block.queue)).add_block(block.first, encoded);
  }
  // Makes take() drop all deduplication keys, because it is unknown which messages damage has destroyed.
  void distrust_keys() { distrusts_keys_ = true; }
  // Sorts each queue's chunks. Must be called after the last chunk is added.
  void sort_chunks();
  // Replays one WAL record of a queue. `is_stored`: the messages of the record's batch that bypassed the WAL have
  // reached the store. Returns false if stream offsets, arrival times or keys in the record cannot be decoded.
  bool apply(const broker::WalRecord& record, bool is_stored = true);
  // Whether some messages bypassed the WAL and never reached the store. This is not damage: the process ended between
  // the two writes, and no confirm or ack was sent for these messages.
  bool has_holes() const { return has_holes_; }
  // Whether a replica version was ignored because it covers messages that never reached the disk (see has_holes()). The
  // replica would otherwise claim a batch that it holds only in part.
  bool has_void_versions() const { return has_void_versions_; }
  // Whether take() has dropped deduplication keys whose messages may be lost. The disk still contains these keys.
  bool has_dropped_keys() const { return has_dropped_keys_; }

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
    std::vector<broker::ChunkMeta> chunks;  // sorted by priority and first position
    // Messages from the WAL, strictly ascending by position; a removed entry's message is null.
    std::vector<broker::StoredMessage> messages;
    // The messages that would break the ascending order of `messages`, because a mirror's catch-up enqueues older
    // positions after newer ones. Keeping them apart spares removals a linear search. Contains no removed messages.
    std::map<Position, broker::StoredMessage> out_of_order;
    broker::DeliveryCounts counts;
    broker::ReplicaState replica;
    // The messages that never reached the store; see has_holes(). No batch after a hole was acknowledged, so later
    // versions are ignored.
    std::vector<broker::PositionRange> holes;
    std::unique_ptr<KeyReplay> keys;  // the queue's deduplication keys; null if it has none
  };

  Queue& queue(QueueId id);
  static bool chunk_has(broker::ChunkMeta& chunk, Position position);
  static void enqueue(Queue& queue, const broker::WalRecord& record);
  static void remove_range(Queue& queue, Position first, Position last);
  static void drop_chunk(Queue& queue, const broker::WalRecord& record);
  static KeyReplay& keys_of(Queue& queue);
  broker::RecoveredQueue finish(QueueId id, Queue& queue);

  std::map<QueueId, Queue> queues_;
  bool has_holes_ = false;
  bool has_void_versions_ = false;
  bool distrusts_keys_ = false;
  bool has_dropped_keys_ = false;
  Queue* cached_queue_ = nullptr;
  QueueId cached_id_;
};

}  // namespace warren::shard
