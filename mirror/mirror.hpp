// A mirror of a queue: applies the owner's changes and keeps the contents ready for a change of ownership
// (docs/internals/failover.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "base/pool.hpp"
#include "base/ring.hpp"
#include "base/time.hpp"
#include "broker/queue/fifo/priority_level.hpp"
#include "broker/queue/storage/contents.hpp"
#include "broker/queue/storage/queue_messages.hpp"
#include "broker/queue/storage/types.hpp"
#include "broker/queue/storage/wal_records.hpp"
#include "mirror/messages.hpp"

namespace warren::mirror {

// The outputs of a Mirror's handlers, and the shard state that they depend on. Requires: begin() was called on `wal`.
struct MirrorEffects {
  broker::WalRecordWriter& wal;
  std::uint64_t next_write = 0;              // number of the WAL write that gets the records
  std::vector<ReplicationMessage>& replies;  // the messages to send to the owner
  std::vector<broker::ChunkKey>& erased_chunks;
  // Positions that the mirror must not use, because this node stores divergent messages (accepted on the losing side of
  // a split brain) of the queue there. Null: none.
  const broker::PositionSet* reserved = nullptr;
  // True if the local disk cannot keep up, in which case the mirror refuses batches. Otherwise an owner that does not
  // wait for this mirror would fill this node's memory with batches.
  bool is_disk_behind = false;
  // True if the shard's memory limit allows the mirror to buffer more catch-up batches until the catch-up is complete.
  bool may_defer = true;
};

// The replica of a queue on a node that does not own it. It has no consumers and decides nothing: it applies the
// records that the owner sends, and acks them. If its node becomes the owner, take_contents() turns it into a queue.
//
// Like a queue, a mirror writes persistent messages to the WAL and pages out messages to chunks, but it never reads
// chunks back. It keeps the contents of a former epoch until the new owner has said which of them are valid.
//
// Two things make a catch-up harder than applying records:
// - The sender table, which deduplicates resent publishes, must match the messages. Otherwise the next owner would
//   confirm a resent publish that it does not hold, or enqueue one twice. Halfway through a catch-up they do not match.
//   So a mirror with a sender table *defers* the batches until the last one of the catch-up has arrived, and applies
//   them all in one step. If they are too large, the mirror discards the table instead, and nacks resent publishes if
//   it becomes the owner.
// - A stored chunk cannot restore a message that it marks as removed, but the owner may still have that message. Such a
//   chunk becomes *stale*: the mirror leaves it out of its positions, so the owner sends all its messages again, and
//   they replace it.
class Mirror final : public broker::QueueMessages {
 public:
  // Creates an empty mirror. `levels`: the queue's number of priorities. `durable`: the queue and its persistent
  // messages survive a restart. `is_first_replica`: the WAL has no records of the queue.
  Mirror(QueueRef ref, std::size_t levels, bool durable, bool is_first_replica = false)
      : QueueMessages(ref), levels_(levels), durable_(durable), gets_new_positions_(is_first_replica) {}

  // Moves all contents out; the mirror is empty afterwards.
  broker::QueueContents take_contents();
  // Enters a new epoch and ends the current replication. From now on the host ignores batches from the former owner, so
  // that owner gets no more acks from this mirror for its confirms.
  void set_epoch(QueueRef ref);

  // Forgets the progress under the former replication id, and replies with the positions of all messages.
  void on(const StartReplication& start, MirrorEffects& effects);
  // Applies or defers the batch, or replies with a ReplicationGap. ack() sends the acknowledgement.
  void on(const ReplicationBatch& batch, const Now& now, MirrorEffects& effects);
  // Removes messages locally, without an instruction from the owner. Used for divergent messages (left over from a
  // split brain) that this node has republished.
  void discard(const broker::PositionSet& positions, const Now& now, MirrorEffects& effects);
  // Adds messages fetched from other replicas, and drops each chunk that spans one of them. Requires: `messages` comes
  // from Merge::take_batch(), and so includes the messages of those chunks; no catch-up is in progress.
  void merge(std::vector<broker::QueuedMessage> messages, const Now& now, MirrorEffects& effects);
  // Postpones the expiry of all in-memory messages by `ms`.
  void postpone_deadlines(std::int64_t ms);
  // Acknowledges received and durable batches. To be called after each batch of input and after each WAL fsync.
  void ack(std::uint64_t durable_write, std::vector<ReplicationMessage>& replies);
  // Whether some batch is not acknowledged as durable yet, usually because it waits for a WAL fsync.
  bool has_pending_acks() const { return !unacked_batches_.empty(); }
  // Whether the last batch of the current catch-up has arrived.
  bool has_caught_up() const { return has_caught_up_; }
  // Whether an owner has started replication in this epoch, and no gap has ended it.
  bool is_replicating() const { return replication_id_ != 0; }

  // What this replica reports in an election: its version, and whether it is verified, unverified or damaged.
  const broker::ReplicaState& replica() const { return replica_; }
  // Records that this replica may lack messages that its version covers. The mark stays until a new catch-up completes.
  void mark_damaged(broker::WalRecordWriter& wal);
  // The position below which this replica has received every confirmed message. Reported in VersionResponse.
  Position known_end() const;

  std::size_t message_count() const { return messages_.size(); }
  // The number of messages that the owner had and this mirror lacked, as of the last batch.
  std::uint64_t missing_count() const { return missing_count_; }
  // Calls visit(position, message) for positions first..last in memory, until it returns false.
  template <class Visit>
  void for_each_in_memory(Position first, Position last, Visit&& visit) const {
    for (auto at = messages_.lower_bound(first); at != messages_.end() && at->first <= last; ++at)
      if (!visit(at->first, at->second.message)) return;
  }
  // Whether the mirror has applied exactly the batches up to `number` under this replication id.
  bool is_at(ReplicationId replication_id, std::uint64_t number) const {
    return replication_id != 0 && replication_id == replication_id_ && number == received_batch_ && deferred_.empty();
  }
  // The size of the batches that wait in memory for the end of the catch-up.
  std::size_t deferred_bytes() const { return deferred_.empty() ? 0 : deferred_bytes_; }
  // Whether the chunk is stale: the owner resends its valid messages, which stay in memory until the chunk is dropped.
  bool is_stale_chunk(broker::Priority priority, Position chunk) const {
    return stale_chunks_.contains({priority, chunk});
  }
  void check_invariants() const;

  std::size_t levels() const override { return levels_; }
  void load(broker::QueueContents contents) override;
  broker::PositionSet positions() const override;
  void for_each_in_memory(const Visit& visit) const override;
  const broker::ChunkIndex* chunks() const override { return storage_ == nullptr ? nullptr : &storage_->chunks(); }
  broker::QueueMeta meta() const override;
  const broker::SenderTable* senders() const override { return storage_ == nullptr ? nullptr : storage_->senders(); }
  broker::KeyTable* keys() const override { return storage_ == nullptr ? nullptr : storage_->keys(); }
  Now stored_time(const Now& now) const override { return storage_ == nullptr ? now : storage_->stored_time(now); }
  void record_clock(const Now& now, broker::WalRecordWriter& wal) override {
    storage().record_clock(ref_.id, now, wal);
  }
  broker::MemoryUse memory() const override {
    return {in_memory_.bytes, 0, in_memory_.large_body_bytes, in_memory_.messages,
            storage_ == nullptr ? 0 : storage_->key_bytes()};
  }
  std::size_t page_out(std::size_t bytes_max, std::size_t chunk_bytes, const Now& now,
                       std::vector<broker::ChunkWrite>& writes) override;
  std::size_t page_out_unacked(std::size_t, std::size_t, const Now&, std::vector<broker::ChunkWrite>&) override {
    return 0;
  }
  bool flush_to_chunks(Position first, Position last, std::size_t bytes_max, std::size_t chunk_bytes, const Now& now,
                       std::vector<broker::ChunkWrite>& writes) override;
  void on_chunk_written(broker::Priority priority, Position chunk) override;
  void take_changed_chunks(std::vector<broker::ChunkMeta>& changed, std::vector<broker::ChunkKey>& erased) override;
  // Erases all chunks and messages, and logs the removal in the WAL, so that recovery does not restore them into a
  // later mirror. The logged removal excludes the `reserved` positions.
  void drop(broker::WalRecordWriter& wal, std::vector<broker::ChunkKey>& erased_chunks,
            const broker::PositionSet& reserved = {});

 private:
  using ChunkStart = std::pair<broker::Priority, Position>;
  using MessageMap = std::map<Position, broker::QueuedMessage, std::less<>,
                              pool::Allocator<std::pair<const Position, broker::QueuedMessage>>>;
  struct UnackedBatch {
    std::uint64_t number = 0;
    std::uint64_t write = 0;  // the WAL write that must be durable before the batch is acked
  };

  // Applies the owner's records. Returns false if they conflict with the mirror's contents, in which case the owner
  // must restart replication.
  bool apply(const broker::PeerRecords& records, const Now& now, MirrorEffects& effects);
  // Buffers a catch-up batch until the catch-up is complete. Returns false if the batch cannot be deferred; the caller
  // must then apply the deferred batches and this one.
  bool defer(const ReplicationBatch& batch);
  bool enqueue(const broker::WalRecord& record, const Now& now, MirrorEffects& effects);
  bool add_keys(std::string_view encoded, const Now& now, MirrorEffects& effects);
  void report_keys(MirrorEffects& effects) const;
  // Records a new message's arrival time from the mirror's own clock, so that the owner need not send it. The last
  // batch of a catch-up carries the owner's arrival times.
  void mark_arrival(Position position, const Now& now);
  void mark_stale(const ChunkStart& chunk);
  void remove_range(Position first, Position last, const Now& now, MirrorEffects& effects);
  void flush(MirrorEffects& effects);
  // Drops the stale chunks for which `which(chunk_start)` is true.
  template <class Which>
  void drop_stale(const Which& which, const Now& now, MirrorEffects& effects);
  void log_chunk_replacement(const ChunkStart& chunk, Position last, const Now& now, MirrorEffects& effects);
  void report_gap(ReplicationId replication_id, MirrorEffects& effects);
  void advance_version(const ReplicationBatch& batch, MirrorEffects& effects);
  void remove_message(MessageMap::iterator at);
  broker::Priority priority_of(const broker::QueuedMessage& queued) const {
    return broker::priority_of(*queued.message, levels_);
  }
  broker::QueueStorage& storage();

  std::size_t levels_;
  bool durable_;
  // True if no incoming message can have been on this disk before. Only then may a message bypass the WAL (decision
  // 59): otherwise the WAL could contain an earlier removal of the same position, which recovery would apply to the
  // chunk.
  bool gets_new_positions_;
  // This replica's version and trust. The version does not advance during a catch-up, because only a complete replica
  // may claim the owner's batches. The version on disk may be lower: batches without persistent messages do not update
  // it.
  broker::ReplicaState replica_;
  bool has_started_ = false;                      // an owner has started replication at least once
  bool has_caught_up_ = false;                    // the catch-up of the current replication id is complete
  std::vector<broker::PeerRecordsRef> deferred_;  // unapplied catch-up batches; only if there is a sender table
  std::size_t deferred_bytes_ = 0;  // bytes deferred under the current replication id, plus per-batch overhead
  // The current replication id; 0 if no replication is running.
  ReplicationId replication_id_ = 0;
  std::uint64_t received_batch_ = 0;  // the last batch received
  std::uint64_t acked_batch_ = 0;     // the last batch acknowledged as received; at most received_batch_
  std::uint64_t missing_count_ = 0;   // ReplicationBatch::missing of the last batch received
  Position next_position_ = 1;        // an upper bound, above every message's position
  // The value of known_end() from before the current catch-up, or before the first of several interrupted ones. None if
  // the last catch-up has completed.
  std::optional<Position> known_end_before_catch_up_;
  // The messages that are not paged out, or whose chunk is still being written.
  MessageMap messages_;
  // When the messages arrived. Empty for a stream, whose messages carry their own times.
  broker::ArrivalTimes arrivals_;
  broker::MessageTotals in_memory_;  // the count and size of messages_
  // The state of the mirror's data on disk; null until something is stored.
  std::unique_ptr<broker::QueueStorage> storage_;
  // The stale chunks, each with its last position. A stale chunk stays until the owner has resent its messages, because
  // it may be this node's only durable copy of confirmed messages. The resent messages wait in memory, and reach the
  // WAL in the same write that drops the chunk. No stale chunk remains when catch-up ends.
  std::map<ChunkStart, Position> stale_chunks_;
  bool wrote_wal_ = false;  // the current batch wrote to the WAL
  // The WAL write that covers the messages reported in MirrorPositions. The owner does not resend those messages, and
  // takes the first ack as proof that they are durable too. So no batch is acked as durable before this write is
  // durable.
  std::uint64_t positions_write_ = 0;
  // The batches that are not acknowledged as durable. Their numbers have no gaps and end at received_batch_. Empty
  // without replication.
  Ring<UnackedBatch> unacked_batches_;
};

}  // namespace warren::mirror
