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
#include "broker/queue/dead/dead_messages.hpp"
#include "broker/queue/storage/queue_messages.hpp"

namespace warren::broker {

// Stores the messages of a delayed queue. Chunks hold messages in arrival order, so a chunk is read whenever some of
// its messages are due soon. No per-message state is kept for paged-out messages. A message that is not due yet is
// either in memory or in a stored chunk listed in cold_. A *due* message belongs to DeadMessages, which pages it in; it
// stays here only until it is in a stored chunk.
class DelayedMessages final : public QueueMessages {
 public:
  DelayedMessages(QueueRef ref, const Now& now)
      : QueueMessages(ref), next_position_(first_position(ref.epoch)), now_(now) {}

  QueueStorage& storage() { return *storage_; }
  // Sets the current time. Must be called in each batch, because some paging functions have no time parameter.
  void set_time(const Now& now) { now_ = now; }
  // The number of messages, including the due ones.
  std::uint64_t size() const { return size_; }
  // The estimated total body size. Removing a paged-out message subtracts the mean size, because its own is unknown.
  std::uint64_t body_bytes() const { return body_bytes_; }
  // The due messages, or null if there are none.
  DeadMessages* due() const { return due_.get(); }
  // An upper bound on how long the earliest message has been overdue; zero if no message is due.
  std::int64_t overdue_ms() const;

  // Adds a message and assigns its position. The caller writes the WAL and replication records.
  const QueuedMessage& add(MessageRef message, bool redelivered, Instant due);
  // The earliest time at which make_next_due() may be called. Returns kNever if no message is waiting in memory, an
  // earlier message must first be read from disk, or enough messages are due already.
  Instant next_due() const;
  // Moves the next message to due(). Flags it as a possible duplicate if its position is below `own_from` and its due
  // time is no later than `repeated_until`.
  void make_next_due(Position own_from, Instant repeated_until);
  // Removes the due messages that have been routed, and offers the newly due messages to the dead-letter service.
  // Requires: due() is not null.
  void end_due_batch(bool in_wal, QueueEffects& effects);
  // Removes a message. Returns false if the queue does not contain it. `in_wal`: the WAL must record the removal.
  bool remove(Position position, bool in_wal);
  // Visits the messages at positions above `after`, including due ones. See Queue::visit_ready().
  bool visit_behind(Position after, ReadyVisitor& visitor) const;
  // Moves all messages out of this object and returns them.
  QueueContents take_contents();

  // The next time at which to call request_chunks() and overdue_ms(), whose results change as time passes.
  Instant next_check() const;
  void request_chunks(std::size_t bytes_ahead, std::vector<ChunkRequest>& loads);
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
  // Returns the memory in use. Messages that were paged in because they are due soon count as unacked, so that a
  // backlog does not cause them to be paged out again.
  MemoryUse memory() const override {
    return {.ready_bytes = unstored_bytes_ + (due_ == nullptr ? 0 : due_->bodies().bytes()),
            .unacked_bytes = read_bytes_,
            .replicated_messages = storage_->is_mirrored() ? unstored_.size() : 0};
  }
  std::size_t page_out(std::size_t bytes_max, std::size_t chunk_bytes, const Now& now,
                       std::vector<ChunkWrite>& writes) override;
  std::size_t evict(std::size_t bytes_max, std::size_t, const Now&, std::vector<ChunkWrite>&) override {
    return due_ == nullptr ? 0 : due_->page_out(bytes_max, 0).freed_bytes;
  }
  std::size_t page_out_unacked(std::size_t bytes_max, std::size_t chunk_bytes, const Now& now,
                               std::vector<ChunkWrite>& writes) override;
  bool flush_to_chunks(Position first, Position last, std::size_t bytes_max, std::size_t chunk_bytes, const Now& now,
                       std::vector<ChunkWrite>& writes) override;
  void on_chunk_written(Priority priority, Position chunk) override;
  void take_changed_chunks(std::vector<ChunkMeta>& changed, std::vector<ChunkKey>& erased) override;

 private:
  using DueKey = std::pair<Instant, Position>;
  using ByPosition = std::map<Position, QueuedMessage>;

  static DueKey key_of(const QueuedMessage& queued) { return {queued.deadline, Position{queued.position}}; }
  // Returns the message, or null if it is not in memory.
  const QueuedMessage* find(Position position) const;
  bool is_due(Position position) const;
  // Clears the position's bit in due_bits_. Requires: is_due(position).
  void unmark_due(Position position);
  // Whether a message in or adjacent to first..last is due.
  bool may_have_due(Position first, Position last) const;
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
  ByPosition stored_;    // messages that are not due, and both in memory and in a stored chunk
  std::set<DueKey> waiting_;
  std::unique_ptr<DeadMessages> due_;           // the messages that are due, or null; points into storage_
  std::map<Position, std::uint64_t> due_bits_;  // the positions in due_, as one bit mask per 64 positions
  std::set<DueKey> cold_;  // the chunks with paged-out messages, ordered by the earliest time at which one may be due
  std::map<Position, Instant> cold_dues_;      // the due times in cold_, indexed by chunk
  std::map<Position, std::uint64_t> loading_;  // the body bytes of each requested chunk, by its first position
  std::size_t unstored_bytes_ = 0;             // the memory size of the messages in unstored_
  std::size_t read_bytes_ = 0;                 // the memory size of the messages in stored_
  // Whether memory pressure has evicted messages since the last chunk request. If so, reading more would only cause
  // another eviction.
  bool was_evicted_ = false;
};

}  // namespace warren::broker
