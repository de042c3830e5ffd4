// The messages of a FIFO queue: ready, unacked and dead ones, in memory or in chunks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/queue/dead/dead_messages.hpp"
#include "broker/queue/effects.hpp"
#include "broker/queue/fifo/ready_messages.hpp"
#include "broker/queue/fifo/unacked_messages.hpp"
#include "broker/queue/settings.hpp"
#include "broker/queue/storage/queue_messages.hpp"
#include "broker/queue/storage/queue_storage.hpp"

namespace warren::broker {

// Stores all messages of a FIFO queue, and records their changes for the WAL and the mirrors. A message that the queue
// takes out of ready() or unacked() counts as memory in use until it is put back, or removed through this class.
class FifoMessages final : public QueueMessages {
 public:
  FifoMessages(QueueRef ref, const QueueSettings& settings)
      : QueueMessages(ref),
        next_position_(first_position(ref.epoch)),
        ready_(settings.max_priority),
        durable_(settings.durable) {}

  ReadyMessages& ready() { return ready_; }
  const ReadyMessages& ready() const { return ready_; }
  UnackedMessages& unacked() { return unacked_; }
  const UnackedMessages& unacked() const { return unacked_; }
  // The dead messages, or null if there are none.
  DeadMessages* dead() const { return dead_.get(); }
  // Whether the dead messages exceed their memory limit, so that the queue should avoid dead-lettering more.
  bool has_too_many_dead() const { return dead_ != nullptr && dead_->status.is_full; }
  Priority priority_of(const QueuedMessage& queued) const { return ready_.priority_of(*queued.message); }
  Priority priority_of(const UnackedMessage& one) const {
    return one.queued.message ? priority_of(one.queued) : one.priority;
  }
  // The position of the next new message.
  Position next_position() const { return next_position_; }
  bool is_durable() const { return durable_; }
  // Whether the message must be written to the WAL to survive a restart: it is persistent, and the queue is durable.
  bool needs_wal(const Message& message) const { return durable_ && message.traits().persistent; }
  bool is_mirrored() const { return mirrored_; }

  SenderTable& track_senders() { return storage().senders(ref_.epoch); }
  // Assigns the next position to a newly published message, and counts its memory. The caller queues or delivers it.
  QueuedMessage accept(MessageRef message, bool redelivered, Instant deadline, const Now& now) {
    if (arrivals_.needs_mark(now)) [[unlikely]]
      mark_arrival(now);
    memory_bytes_ += message->footprint_bytes();
    if (redelivered) repeated_end_ = next_position_ + 1;
    return {std::move(message), next_position_++, redelivered, deadline};
  }
  // Records a new message in the WAL and for the mirrors. Requires: the message needs the WAL, or the queue is
  // mirrored.
  void record_enqueued(const QueuedMessage& queued, WalBypass bypass, const Now& now, QueueEffects& effects);
  // Remembers and records the deduplication key of a new message. Requires: record_enqueued() was called if the message
  // needs the WAL or the queue is mirrored, and the message will not be removed with forget().
  void add_key(const DeduplicationKey& key, const Now& now, QueueEffects& effects);
  void record_delivered(const QueuedMessage& queued) {
    const bool in_wal = needs_wal(*queued.message);
    if (in_wal || mirrored_) storage().on_delivered(priority_of(queued), queued.position, in_wal);
  }
  // Sets the nodes that have consumers, and replicates the list if it changed (see QueueStorage::consumer_nodes()).
  void record_consumer_nodes(const std::vector<NodeId>& nodes) {
    if (storage_ != nullptr) storage_->set_consumer_nodes(nodes);
  }
  // Whether this message or a later message of its priority was recorded as delivered.
  bool was_delivered(Priority priority, Position position) const {
    return storage_ != nullptr && storage_->was_delivered(priority, position);
  }
  Position last_delivered() const;
  // Sets and records the delivery count of the message at `position`. `message` is null if it is paged out or unknown.
  void record_count(Position position, std::uint32_t count, const Message* message) {
    storage().on_counted({position, position, count}, message == nullptr ? durable_ : needs_wal(*message));
  }
  // The delivery counts of requeued messages, or null if no count was ever recorded.
  const DeliveryCounts* delivery_counts() const { return storage_ == nullptr ? nullptr : storage_->delivery_counts(); }
  // Removes a message for good and records its removal. Requires: it was already taken out of ready() or unacked().
  void remove(const QueuedMessage& queued) {
    forget(queued);
    if (storage_ != nullptr) storage_->on_removed(priority_of(queued), queued.position, needs_wal(*queued.message));
  }
  // Removes a message that was never recorded in the WAL or for a mirror, so that no removal record is needed.
  void forget(const QueuedMessage& queued) { memory_bytes_ -= queued.message->footprint_bytes(); }
  // Removes a message that is paged out.
  void remove_paged(Priority priority, Position position) { storage().on_removed(priority, position, durable_); }
  // Removes all ready messages. If `dropped` is not null, the messages are moved there to be freed later.
  void remove_ready(DroppedMessages* dropped);
  // Removes all messages and erases all chunks, when the queue is deleted.
  void clear(QueueEffects& effects);
  // Appends the WAL and replication records of this batch, and the keys of the erased chunks, to `effects`.
  void flush(const Now& now, QueueEffects& effects) {
    if (ready_.empty() ? arrivals_.size() > 1 && unacked_.size() == 0 : arrivals_.empty()) [[unlikely]]
      fit_arrivals(now, effects);
    if (storage_ == nullptr) return;
    storage_->flush(ref_.id, effects.wal, effects.replication);
    if (storage_->chunks().has_erased()) storage_->chunks().take_erased(ref_.id, effects.erased_chunks);
  }

  // ---- times of arrival ----

  // The lowest position of the messages in ready(); next_position() if there is none.
  Position first_ready() const;
  const ArrivalTimes& arrivals() const { return arrivals_; }

  // ---- messages on their way to the dead-letter exchange ----

  // Keeps a message until the dead-letter service has finished dead-lettering it. `queued.message` is null if it is
  // paged out. Requires: the message was already taken out of ready() or unacked().
  void add_dead(Priority priority, QueuedMessage queued, std::size_t body_bytes, DeathReason reason);
  // Removes the messages whose dead-lettering has finished, and offers the newly dead messages to the dead-letter
  // service. Requires: dead() is not null.
  void end_dead_batch(QueueEffects& effects);
  std::unique_ptr<DeadMessages> take_dead() { return std::move(dead_); }
  std::size_t dead_count() const { return dead_ == nullptr ? 0 : dead_->size(); }

  // ---- storage ----

  // Starts or stops writing records for mirrors.
  void set_mirrored(bool on);
  // Moves all messages out of this object and returns them.
  QueueContents take_contents();
  // Sets whether the queue has consumers. If it does, paging leaves the next messages to deliver in memory.
  void set_consumed(bool consumed) { consumed_ = consumed; }
  // Which ready messages the queue needs in memory now to make progress. The priorities that contain them are not
  // evicted.
  enum class Demand : std::uint8_t { none, next_message, all_levels };
  void set_demand(Demand demand) { demand_ = demand; }
  // Whether the first message of a priority is still to be read from the store, and may have expired.
  bool may_hide_expired() const;
  // Allows evicted priorities to load their first message again, for example because the settings changed.
  void end_evictions();
  struct ReadAhead {
    std::size_t bytes = 0;
    bool wanted = false;    // a client waits for messages
    bool limited = false;   // the queue's limits may need the first message of any priority
    bool for_dead = false;  // also read messages that would only be dropped or dead-lettered
  };
  // Appends read requests for the chunks that the queue needs soon. Returns whether any were skipped because
  // `ahead.for_dead` is false.
  bool request_chunks(const ReadAhead& ahead, std::vector<ChunkRequest>& loads);
  // Restores the paged-out messages of a loaded chunk. Returns the number of lost messages.
  std::uint32_t on_chunk_loaded(Priority priority, Position chunk, const std::vector<StoredMessage>& messages,
                                const Now& now);
  std::size_t heap_bytes() const;

  std::size_t levels() const override { return ready_.level_count(); }
  void load(QueueContents contents) override;
  PositionSet positions() const override;
  void for_each_in_memory(const Visit& visit) const override;
  const ChunkIndex* chunks() const override { return storage_ == nullptr ? nullptr : &storage_->chunks(); }
  QueueMeta meta() const override;
  std::span<const NodeId> consumer_nodes() const override {
    return storage_ == nullptr ? std::span<const NodeId>() : storage_->consumer_nodes();
  }
  const SenderTable* senders() const override { return storage_ == nullptr ? nullptr : storage_->senders(); }
  KeyTable* keys() const override { return storage_ == nullptr ? nullptr : storage_->keys(); }
  // Returns the memory in use. Requeued and dead messages count as ready, but see DeadMessages::counts_as_unacked().
  MemoryUse memory() const override;
  std::size_t page_out(std::size_t bytes_max, std::size_t chunk_bytes, const Now& now,
                       std::vector<ChunkWrite>& writes) override;
  std::size_t evict(std::size_t bytes_max, std::size_t chunk_bytes, const Now& now,
                    std::vector<ChunkWrite>& writes) override;
  std::size_t page_out_unacked(std::size_t bytes_max, std::size_t chunk_bytes, const Now& now,
                               std::vector<ChunkWrite>& writes) override;
  bool flush_to_chunks(Position first, Position last, std::size_t bytes_max, std::size_t chunk_bytes, const Now& now,
                       std::vector<ChunkWrite>& writes) override;
  void on_chunk_written(Priority priority, Position chunk) override;
  void take_changed_chunks(std::vector<ChunkMeta>& changed, std::vector<ChunkKey>& erased) override;

 private:
  QueueStorage& storage() {
    if (storage_ == nullptr) storage_ = std::make_unique<QueueStorage>();
    return *storage_;
  }
  template <class Function>
  void for_each_ready(Function&& visit) const;
  // Visits the unacked messages at first..last, including the dead ones.
  template <class Function>
  void for_each_unacked(Function&& visit, Position first = 0, Position last = ~Position{0}) const;
  void record_ready_removed(Priority priority);
  // Records in arrivals_ that the messages from the next position on arrived in the current second.
  void mark_arrival(const Now& now);
  // Drops the obsolete arrival times of an empty queue, or records a first arrival time if the ready messages have
  // none.
  void fit_arrivals(const Now& now, QueueEffects& effects);

  // ---- ready messages (ready_paging.cpp) ----

  bool is_demanded(Priority priority) const;
  // Drops all ready messages of a priority from memory, and returns the bytes freed. Requires: each of these messages
  // is in a chunk that the store has written.
  std::size_t evict_stored(Priority priority, const Now& now, std::vector<ChunkWrite>& writes);
  // Removes the messages at first..last that a loaded chunk should have contained but did not. Otherwise they would be
  // reported as lost again after a restart.
  void remove_missing(Priority priority, Position first, Position last,
                      const std::vector<StoredMessage>& loaded_messages);

  // ---- messages that are or were unacked (unacked_paging.cpp) ----

  std::size_t requeued_front_bytes() const;
  std::size_t page_out_requeued(Priority priority, std::size_t bytes_max, std::size_t chunk_bytes, const Now& now,
                                std::vector<ChunkWrite>& writes);
  std::size_t page_out_range(Position first, Position last, std::size_t chunk_bytes, const Now& now,
                             std::vector<ChunkWrite>& writes);
  // Drops from memory each unacked or requeued message at first..last for which may_leave(priority, const
  // QueuedMessage&) is true, meaning that a stored chunk contains it. Returns the bytes freed.
  template <class MayLeave>
  std::size_t drop_from_memory(Position first, Position last, MayLeave&& may_leave);
  void drop_stored(Priority priority, Position chunk);
  // Pages out about `bytes_max` of dead messages, but keeps the first `kept_bytes` of the waiting ones in memory.
  // Returns the bytes that are freed now or when the writes are done.
  std::size_t page_out_dead(std::size_t bytes_max, std::size_t kept_bytes, std::size_t chunk_bytes, const Now& now,
                            std::vector<ChunkWrite>& writes);

  Position next_position_;
  ReadyMessages ready_;
  UnackedMessages unacked_;
  ArrivalTimes arrivals_;  // arrival times of the ready messages, and of the unacked ones, which may be requeued
  std::unique_ptr<QueueStorage> storage_;  // the chunks and pending records; null if nothing was ever stored
  std::unique_ptr<DeadMessages> dead_;     // the messages being dead-lettered, or null; points into storage_
  // The position after the last message that was recovered, or that arrived flagged as redelivered.
  Position repeated_end_ = 1;
  std::uint64_t memory_bytes_ = 0;  // footprints of the messages in memory, except for dead ones
  bool durable_;
  bool mirrored_ = false;  // whether the queue writes records for mirrors
  bool consumed_ = false;
  Demand demand_ = Demand::none;
};

template <class Function>
void FifoMessages::for_each_ready(Function&& visit) const {
  for (std::size_t priority = 0; priority < ready_.level_count(); ++priority)
    ready_.priority(static_cast<Priority>(priority)).for_each_hot(visit);
}

template <class Function>
void FifoMessages::for_each_unacked(Function&& visit, Position first, Position last) const {
  unacked_.for_each([&](const UnackedMessage& delivery) {
    if (delivery.queued.message) visit(delivery.queued);
  });
  if (dead_ != nullptr) dead_->bodies().for_each(visit, first, last);
}

}  // namespace warren::broker
