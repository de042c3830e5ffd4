// The messages of a delayed queue, ordered by due time. A message's due time is stored in its deadline field.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "broker/queue/browse/ready_visitor.hpp"
#include "broker/queue/storage/queue_messages.hpp"

namespace warren::broker {

// Stores the messages of a delayed queue. Chunks hold messages in arrival order, so a chunk is read whenever some of
// its messages are due soon. No per-message state is kept for paged-out messages. Each message is either in memory or
// in a stored chunk listed in cold_. A message in memory is either *waiting*, or *sent* and not yet acked.
class DelayedMessages final : public QueueMessages {
 public:
  DelayedMessages(QueueRef ref, const Now& now)
      : QueueMessages(ref), next_position_(first_position(ref.epoch)), now_(now) {}

  QueueStorage& storage() { return *storage_; }
  // Sets the current time. Must be called in each batch, because some paging functions have no time parameter.
  void set_time(const Now& now) { now_ = now; }
  // The number of messages, including those that are sent but not yet acked.
  std::uint64_t size() const { return size_; }
  // The estimated total body size. Removing a paged-out message subtracts the mean size, because its own is unknown.
  std::uint64_t body_bytes() const { return body_bytes_; }
  // The total due_weight() of the messages that are sent but not yet acked.
  std::size_t sent_weight() const { return sent_weight_; }
  // An upper bound on how long the earliest message has been overdue; zero if no message is due.
  std::int64_t overdue_ms() const;

  // Adds a message and assigns its position. The caller writes the WAL and replication records.
  const QueuedMessage& add(MessageRef message, bool redelivered, Instant due);
  // The time from which send_next() may be called. kNever: no message is waiting in memory, or an earlier one must
  // first be read from disk.
  Instant next_due() const;
  const QueuedMessage& send_next();
  bool is_sent(Position position) const;
  // Returns a sent message to the waiting state, so that it is sent again.
  void take_back(Position position);
  // Removes a message. Returns false if the queue does not contain it. `in_wal`: the WAL must record the removal.
  bool remove(Position position, bool in_wal);
  // Visits the messages at positions above `after`, including sent ones. See Queue::visit_ready().
  bool visit_behind(Position after, ReadyVisitor& visitor) const;
  // Moves all messages out.
  QueueContents take_contents();

  // When request_chunks() or overdue_ms() may have a new result without further input.
  Instant next_check() const;
  void request_chunks(std::vector<ChunkRequest>& loads);
  // Takes the messages read from a requested chunk. Returns the positions of messages that are missing from the chunk,
  // which the caller must remove.
  std::vector<Position> on_chunk_loaded(Position chunk, const std::vector<StoredMessage>& messages);

  std::size_t levels() const override { return 1; }
  void load(QueueContents contents) override;
  PositionSet positions() const override;
  void for_each_in_memory(const Visit& visit) const override;
  const ChunkIndex* chunks() const override { return &storage_->chunks(); }
  QueueMeta meta() const override { return storage_->meta(ref_.id, next_position_); }
  const SenderTable* senders() const override { return storage_->senders(); }
  Now stored_time(const Now& now) const override { return storage_->stored_time(now); }
  void record_clock(const Now& now, WalRecordWriter& wal) override { storage_->record_clock(ref_.id, now, wal); }
  // Messages that were read because they are due soon count as unacked, so that a backlog does not push them out.
  MemoryUse memory() const override {
    return {.ready_bytes = unstored_bytes_,
            .unacked_bytes = read_bytes_,
            .replicated_messages = storage_->is_mirrored() ? unstored_.size() : 0};
  }
  std::size_t page_out(std::size_t bytes_max, std::size_t chunk_bytes, const Now& now,
                       std::vector<ChunkWrite>& writes) override;
  std::size_t page_out_unacked(std::size_t bytes_max, std::size_t chunk_bytes, const Now& now,
                               std::vector<ChunkWrite>& writes) override;
  bool flush_to_chunks(Position first, Position last, std::size_t bytes_max, std::size_t chunk_bytes, const Now& now,
                       std::vector<ChunkWrite>& writes) override;
  void on_chunk_written(Level level, Position chunk) override;
  void take_changed_chunks(std::vector<ChunkMeta>& changed, std::vector<ChunkKey>& erased) override;

 private:
  using DueKey = std::pair<Instant, Position>;
  using ByPosition = std::map<Position, QueuedMessage>;

  static DueKey key_of(const QueuedMessage& queued) { return {queued.deadline, Position{queued.position}}; }
  // Null: the message is not in memory.
  const QueuedMessage* find(Position position) const;
  const QueuedMessage& insert(ByPosition& into, QueuedMessage queued);
  void erase_from_memory(const QueuedMessage& queued);
  // Drops a waiting message from memory; it remains in its stored chunk.
  void leave_to_chunk(const QueuedMessage& queued);
  // The earliest time at which a paged-out message of the chunk may be due. kNever: none of its messages is paged out.
  Instant cold_due(Position chunk) const;
  void set_cold_due(Position chunk, Instant due);
  // Whether the memory for messages read from chunks is used up, so that no chunk may be read. Messages in memory are
  // then sent without waiting for earlier ones on disk.
  bool is_full() const;

  std::unique_ptr<QueueStorage> storage_ = std::make_unique<QueueStorage>();  // never null
  Position next_position_;
  std::uint64_t size_ = 0;
  std::uint64_t body_bytes_ = 0;
  Now now_;
  ByPosition unstored_;  // messages in no chunk, or in a chunk that is still being written
  ByPosition stored_;    // messages that are both in memory and in a stored chunk
  std::set<DueKey> waiting_;
  std::set<DueKey> sent_;
  std::set<DueKey> cold_;  // the chunks with paged-out messages, ordered by the earliest time at which one may be due
  std::map<Position, Instant> cold_dues_;      // the due times in cold_, indexed by chunk
  std::map<Position, std::uint64_t> loading_;  // requested chunks with their body bytes
  std::size_t unstored_bytes_ = 0;             // the memory size of the messages in unstored_
  std::size_t read_bytes_ = 0;                 // the memory size of the waiting messages in stored_
  std::size_t sent_weight_ = 0;
  // Memory pressure has evicted messages since the last chunk request, so reading more would only cause another
  // eviction.
  bool was_evicted_ = false;
};

}  // namespace warren::broker
