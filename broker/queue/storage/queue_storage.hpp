// Collects the WAL and replication records of one queue during a batch, and keeps its chunks.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "broker/queue/storage/chunk_index.hpp"
#include "broker/queue/storage/delivery_counts.hpp"
#include "broker/queue/storage/key_table.hpp"
#include "broker/queue/storage/types.hpp"
#include "broker/queue/storage/wal_records.hpp"

namespace warren::broker {

class QueueStorage {
 public:
  // Records that a message was permanently removed from the queue. `in_wal`: the WAL contains its enqueue record.
  void on_removed(Priority priority, Position position, bool in_wal) {
    if (!chunks_.empty()) chunks_.mark_removed(priority, position);
    record_removed(position, position, in_wal);
  }
  // Records that the messages at all positions first..last were permanently removed from the queue.
  void on_run_removed(Priority priority, Position first, Position last, bool in_wal) {
    chunks_.remove_range(priority, first, last, [](Position) {});
    record_removed(first, last, in_wal);
  }
  // Records that all messages of one priority in the paged-out range first..last were permanently removed.
  void on_range_removed(Priority priority, Position first, Position last, bool in_wal) {
    // Record each position separately, because the positions in between may belong to other priorities.
    chunks_.remove_range(priority, first, last, [&](Position position) { record_removed(position, position, in_wal); });
  }
  // Records that a message was delivered. `in_wal`: the delivery must be recorded in the WAL too.
  void on_delivered(Priority priority, Position position, bool in_wal = true);
  // Writes an arrival time mark to the WAL, unless it is already written. Must precede the enqueue record of each new
  // message. Marks that cover only transient messages therefore never reach the WAL.
  void record_arrival(QueueId queue, ArrivalTimes::Mark mark, WalRecordWriter& wal) {
    if (std::exchange(recorded_arrival_, mark.first) != mark.first) [[unlikely]]
      wal.arrival(queue, mark);
  }
  // Records a new delivery count for a run of messages. `in_wal`: the count must be recorded in the WAL too.
  void on_counted(const CountRun& run, bool in_wal);
  // The delivery counts of requeued messages, or null if no count was ever recorded.
  DeliveryCounts* delivery_counts() const { return counted_ == nullptr ? nullptr : &counted_->counts; }

  // Starts or stops collecting records for mirrors. These records cover all messages, even those that are not in the
  // WAL.
  void set_mirrored(bool on) { mirrored_ = on; }
  bool is_mirrored() const { return mirrored_; }

  // Writes the collected records to the WAL and, if `replication` is not null, for the mirrors.
  void flush(QueueId queue, WalRecordWriter& wal, WalRecordWriter* replication = nullptr);

  ChunkIndex& chunks() { return chunks_; }
  const ChunkIndex& chunks() const { return chunks_; }
  // Whether this message or a later one of its priority was delivered.
  bool was_delivered(Priority priority, Position position) const {
    return priority < delivered_.size() && position <= delivered_[priority];
  }
  // The highest delivered position of this priority, or zero if there is none.
  Position last_delivered(Priority priority) const { return priority < delivered_.size() ? delivered_[priority] : 0; }
  void restore_delivered(std::vector<Position> marks) { delivered_ = std::move(marks); }
  // The current time on the clock that the queue's deadlines use on disk. See QueueMessages::stored_time().
  Now stored_time(const Now& now) const { return clock_ == nullptr ? now : clock_->at(now.instant_ms); }
  void record_clock(QueueId queue, const Now& now, WalRecordWriter& wal) {
    if (clock_ == nullptr) restore_clock({now.wall_ms(), now.wall_ms()}, now);
    wal.clock(queue, clock_->read(now));
  }
  void restore_clock(ClockReading last, const Now& now) { clock_ = std::make_unique<DelayClock>(last, now); }
  // The table that detects duplicate publishes after a failover, or null if this replica has no record of the numbered
  // publishes that its messages came from.
  SenderTable* senders() const { return senders_.get(); }
  // Returns the table that detects resent publishes. If there is none, creates a table that covers all publishes from
  // epoch `since` on.
  SenderTable& senders(Epoch since) {
    if (senders_ == nullptr) senders_ = std::make_unique<SenderTable>(since);
    return *senders_;
  }
  void forget_senders() { senders_.reset(); }
  // The queue's deduplication keys, or null if this replica has never had one.
  KeyTable* keys() const { return keys_.get(); }
  // Returns the key table, and creates an empty one if there is none.
  KeyTable& track_keys(bool is_durable) {
    if (keys_ == nullptr) keys_ = std::make_unique<KeyTable>(is_durable);
    return *keys_;
  }
  // Forgets all deduplication keys, and records that in the WAL. Must be called before the replica is deleted.
  void drop_keys(QueueId queue, WalRecordWriter& wal);
  // The nodes whose consumers keep a queue with auto-delete or x-expires alive. The list is replicated, so that a new
  // owner knows which nodes to wait for (QueueUse). It is not persisted: a restart deletes no durable auto-delete
  // queue.
  std::span<const NodeId> consumer_nodes() const { return consumer_nodes_; }
  void set_consumer_nodes(const std::vector<NodeId>& nodes) {
    if (nodes == consumer_nodes_) return;
    consumer_nodes_ = nodes;
    have_consumer_nodes_changed_ = true;
  }
  // The stream's offset map. Null if the queue is not a stream, or if this replica has not received its offsets yet.
  const OffsetMap* offsets() const { return offsets_.get(); }
  // Returns the stream's offset map, and creates an empty one if there is none.
  OffsetMap& track_offsets() {
    if (offsets_ == nullptr) offsets_ = std::make_unique<OffsetMap>();
    return *offsets_;
  }
  // Returns the queue metadata that the store persists in addition to the chunks.
  QueueMeta meta(QueueId queue, Position next_position) const;
  std::size_t heap_bytes() const { return sizeof(QueueStorage) + chunks_.heap_bytes() + key_bytes(); }
  std::size_t key_bytes() const { return keys_ == nullptr ? 0 : keys_->heap_bytes(); }

 private:
  struct Run {
    Position first;
    Position last;
  };
  struct Counted {
    DeliveryCounts counts;
    std::vector<CountRun> for_wal;  // the count changes of this batch that the WAL must record
    std::vector<CountRun> for_mirrors;
  };

  void record_removed(Position first, Position last, bool in_wal) {
    if (counted_ != nullptr) [[unlikely]]
      counted_->counts.erase(first, last);
    if (keys_ != nullptr) [[unlikely]]
      keys_->on_removed(first, last);
    if (in_wal) append_run(removed_, first, last);
    if (mirrored_) append_run(removed_for_mirrors_, first, last);
  }
  static void append_run(std::vector<Run>& runs, Position first, Position last) {
    if (!runs.empty() && first <= runs.back().last + 1 && first >= runs.back().first)
      runs.back().last = std::max(runs.back().last, last);
    else
      runs.push_back({first, last});
  }

  ChunkIndex chunks_;
  Position recorded_arrival_ = 0;  // position of the last arrival mark that was written to the WAL
  std::unique_ptr<Counted> counted_;
  std::vector<Run> removed_;
  std::vector<Position> delivered_;        // the highest delivered position of each priority
  std::vector<Priority> newly_delivered_;  // priorities whose delivered position is not in the WAL yet
  std::vector<Priority> delivered_for_mirrors_;
  std::vector<Run> removed_for_mirrors_;
  std::unique_ptr<OffsetMap> offsets_;
  std::unique_ptr<SenderTable> senders_;
  std::unique_ptr<KeyTable> keys_;
  std::unique_ptr<DelayClock> clock_;  // the clock for a delayed queue's stored deadlines; null: the wall clock
  std::vector<NodeId> consumer_nodes_;
  bool have_consumer_nodes_changed_ = false;  // whether consumer_nodes_ changed since the last flush()
  bool mirrored_ = false;
};

}  // namespace warren::broker
