// The messages of a delayed queue, by their due times. The due time is the deadline of a message.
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

// Chunks have messages in the order of their arrival, so a chunk is read whenever some of its messages are due soon.
// Nothing is kept for a single message that is paged out. A message is in memory, or in a stored chunk that is in
// cold_. One in memory either waits or is sent.
class DelayedMessages final : public QueueMessages {
 public:
  DelayedMessages(QueueRef ref, const Now& now)
      : QueueMessages(ref), next_position_(first_position(ref.epoch)), now_(now) {}

  QueueStorage& storage() { return *storage_; }
  // Must be called in each batch: the functions for paging do not get the time.
  void set_time(const Now& now) { now_ = now; }
  // Includes the messages that are sent.
  std::uint64_t size() const { return size_; }
  // An estimate for all messages: one that is removed while it is paged out counts with the mean.
  std::uint64_t body_bytes() const { return body_bytes_; }
  // The sum of the due_weight() of those that are sent.
  std::size_t sent_weight() const { return sent_weight_; }
  // For how long the first message has been due, at most; zero: none is due.
  std::int64_t overdue_ms() const;

  // Gives a new message its position. The caller records it.
  const QueuedMessage& add(MessageRef message, bool redelivered, Instant due);
  // When send_next() may be called. kNever: there is no message, or an earlier one must be read first.
  Instant next_due() const;
  const QueuedMessage& send_next();
  bool is_sent(Position position) const;
  // A message that was sent waits again.
  void take_back(Position position);
  // Returns false if the queue does not have it. `in_wal`: the WAL must record the removal.
  bool remove(Position position, bool in_wal);
  // Visits sent messages too. See Queue::visit_ready().
  bool visit_behind(Position after, ReadyVisitor& visitor) const;
  // Moves all messages out.
  QueueContents take_contents();

  // When request_chunks() or overdue_ms() may have a new result without further input.
  Instant next_check() const;
  void request_chunks(std::vector<ChunkRequest>& loads);
  // Returns the messages that the chunk should have had, which the caller removes.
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
  // Leaves a waiting message to its stored chunk.
  void leave_to_chunk(const QueuedMessage& queued);
  // kNever: no message of the chunk is paged out.
  Instant cold_due(Position chunk) const;
  void set_cold_due(Position chunk, Instant due);
  // Whether no chunk may be read. Messages in memory then leave without waiting for earlier ones in chunks.
  bool is_full() const;

  std::unique_ptr<QueueStorage> storage_ = std::make_unique<QueueStorage>();  // never null
  Position next_position_;
  std::uint64_t size_ = 0;
  std::uint64_t body_bytes_ = 0;
  Now now_;
  ByPosition unstored_;  // in no chunk, or in one that is being written
  ByPosition stored_;    // in memory and in a stored chunk
  std::set<DueKey> waiting_;
  std::set<DueKey> sent_;
  std::set<DueKey> cold_;                      // chunks; no paged-out message of one is due before its time
  std::map<Position, Instant> cold_dues_;      // the same by chunk
  std::map<Position, std::uint64_t> loading_;  // requested chunks with their body bytes
  std::size_t unstored_bytes_ = 0;             // footprints
  std::size_t read_bytes_ = 0;                 // footprints of the waiting messages in stored_
  std::size_t sent_weight_ = 0;
  bool was_evicted_ = false;  // the shard has taken memory back since the last request; reading again would repeat that
};

}  // namespace warren::broker
