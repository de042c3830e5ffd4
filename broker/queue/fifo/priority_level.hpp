// The ready messages of one priority. The next and the newest ones are in memory; those in between may be paged out.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "base/ring.hpp"
#include "base/time.hpp"
#include "base/work_budget.hpp"
#include "broker/message.hpp"
#include "broker/queue/browse/ready_visitor.hpp"
#include "broker/queue/fifo/requeued_messages.hpp"
#include "broker/queue/storage/chunk_index.hpp"
#include "broker/queue/storage/queued_message.hpp"

namespace warren::broker {

// A range of ready messages that are paged out, or are being written to or read from the store.
struct ColdRange {
  enum class State : std::uint8_t {
    in_memory,  // still being written to the store, or already read ahead
    paged_out,  // only in the store
    loading,    // requested from the store
  };
  Position chunk = 0;  // first position of the chunk that contains the messages; 0: no chunk
  Position first = 0;
  Position last = 0;
  std::uint32_t count = 0;
  std::uint64_t body_bytes = 0;
  State state = State::paged_out;
  bool has_deadlines = false;  // whether any message in the range has an expiry deadline
  std::vector<QueuedMessage> messages = {};
};

// A view of the chunk index that is restricted to one priority.
struct PriorityChunks {
  const ChunkIndex* index = nullptr;  // the queue's chunk index; null if no message is paged out
  Priority priority = 0;

  // Returns the first position of the chunk that contains the message, or 0 if no chunk does.
  Position holding(Position position) const { return index->find_holding(priority, position).value_or(0); }
};

// The ready messages of one priority. They are delivered in this order: requeued messages by position, the front (in
// memory), the cold ranges (paged out), and the tail (in memory). Requeued messages are older than the rest, because
// the queue has already delivered them.
class PriorityLevel {
 public:
  bool empty() const { return size_ == 0; }
  std::size_t size() const { return size_; }
  void push(QueuedMessage queued);
  // Adds a requeued message, which may be paged out.
  void requeue(RequeuedMessages::Entry entry);
  // Whether the next message is in memory. If not, its chunk must be loaded.
  bool available() const {
    return requeued_ == nullptr ? !front_.empty() : static_cast<bool>(requeued_->head().queued.message);
  }
  // The next message to deliver. Both head() and pop() require available().
  const QueuedMessage& head() const { return requeued_ == nullptr ? front_.front() : requeued_->head().queued; }
  QueuedMessage pop();
  // The expiry deadline of the next message if that message is in memory or evicted; otherwise kNever.
  Instant next_deadline() const { return available() ? head().deadline : is_evicted_ ? evicted_deadline_ : kNever; }
  // Returns whether the next message has expired and is in memory. If it has expired while evicted, this call ends the
  // eviction, so that the message is loaded again.
  bool check_expiry(Instant now);
  // Returns the position of the first message. If that message is paged out, the result may be a lower position in the
  // same chunk. Requires: the level is not empty.
  Position first_position() const;
  void clear();
  // Frees messages until the work budget is spent, and returns whether all are freed. After the first call, only this
  // function and the destructor may be called.
  bool free_some(WorkBudget& work);

  MessageTotals in_memory() const {
    MessageTotals totals = in_memory_;
    if (requeued_ != nullptr) totals += requeued_->in_memory();
    return totals;
  }

  // ---- access out of order ----

  // Visits the messages after position `after`. Returns false if the visitor stopped early. See Queue::visit_ready().
  bool visit_behind(Position after, PriorityChunks chunks, ReadyVisitor& visitor) const;

  struct TakenMessages {
    std::vector<QueuedMessage> messages;  // sorted by position; paged-out messages have no content
    std::uint64_t body_bytes = 0;  // total body size that this priority counted for the messages; may be an estimate
  };
  // Removes and returns the messages listed in `removals` that are in this level. Requires: `removals` is sorted by
  // position, and the caller removes the returned messages from their chunks.
  TakenMessages take(std::span<const Removal> removals, PriorityChunks chunks);

  // ---- paging ----

  // Takes about `bytes_max` of consecutive messages to page out, choosing messages that will be delivered late: from
  // tail_, or from the end of front_ while tail_ is small. Leaves at least one message and `front_bytes` of memory in
  // front_. The result is empty if nothing can be taken. Requires: insert_cold() is called immediately afterwards.
  std::vector<QueuedMessage> take_coldest(std::size_t bytes_max, std::size_t front_bytes);
  // Reinserts the messages from take_coldest() or begin_eviction() as cold ranges, in their original order. Messages
  // that a range still holds count as being in memory.
  void insert_cold(std::vector<ColdRange> runs);
  // Appends ranges of paged-out messages that were found during recovery, and adds their messages to size().
  void restore_cold(std::vector<ColdRange> runs);
  // Called when the store has written a chunk. Frees the chunk's messages, which had stayed in memory until then.
  void on_chunk_written(Position chunk);
  // Requests the next paged-out messages from the store: first `returned_bytes` of requeued messages, then `bytes` of
  // cold ranges. Calls load(chunk), usually once per chunk. chunk_of(position) returns the chunk of a requeued message.
  template <class ChunkOf, class Load>
  void read_ahead(std::size_t returned_bytes, std::size_t bytes, ChunkOf&& chunk_of, Load&& load);
  struct MissingMessages {
    std::uint32_t messages = 0;
    std::uint64_t body_bytes = 0;
    std::vector<std::pair<Position, Position>> ranges = {};  // ranges with missing messages
  };
  // Restores the messages of a requested chunk that ends at chunk_last. `messages` is sorted by position. Returns the
  // expected messages that the chunk did not contain, which are lost.
  MissingMessages on_chunk_loaded(Position chunk, Position chunk_last, std::vector<QueuedMessage> messages);
  const Ring<ColdRange>& cold() const { return cold_; }
  // The requeued messages, or null if there are none.
  RequeuedMessages* requeued() const { return requeued_.get(); }
  // Whether any message may have to be read from the store before it can be delivered.
  bool has_cold() const { return !cold_.empty() || (requeued_ != nullptr && requeued_->has_paged()); }
  // Whether the next message is paged out and may have an expiry deadline, so that it must be loaded to expire on time.
  bool hides_deadline() const {
    if (available()) return false;
    return requeued_ == nullptr ? !cold_.empty() && cold_.front().has_deadlines
                                : requeued_->head().queued.deadline != kNever;
  }

  // ---- eviction ----
  //
  // Ordinary paging leaves the first messages in memory, and reloads them if they are missing. An *evicted* level has
  // dropped even those from memory, and is not loaded until its next message is needed, expires or changes.

  bool is_evicted() const { return is_evicted_; }
  // Marks this priority as evicted, and takes out its first messages so that they can be paged out. Requires:
  // available() or is_evicted(), and the caller immediately calls insert_cold() with ranges that are paged out.
  std::vector<QueuedMessage> begin_eviction();
  void end_eviction() { is_evicted_ = false; }

  // Calls visit(const QueuedMessage&) for each message in memory. Messages outside first..last may be skipped.
  template <class Visit>
  void for_each_hot(Visit&& visit, Position first = 0, Position last = ~Position{0}) const;

 private:
  void count_in(const QueuedMessage& queued) {
    ++size_;
    in_memory_.add(*queued.message);
  }
  void take_requeued(std::span<const Removal> removals, TakenMessages& taken);
  // Moves the message to `taken` if `removals` lists it. Returns its memory footprint, or 0 if it is not listed.
  std::size_t take_if_listed(QueuedMessage& queued, std::span<const Removal> removals, TakenMessages& taken);
  std::size_t take_from(Ring<QueuedMessage>& ring, std::span<const Removal> removals, TakenMessages& taken);
  void take_from(ColdRange& run, std::span<const Removal> removals, PriorityChunks chunks, TakenMessages& taken);
  // Restores the content of paged-out requeued messages from a loaded chunk, and adds missing ones to `lost`.
  void on_requeued_loaded(Position chunk, Position chunk_last, std::vector<QueuedMessage>& messages,
                          MissingMessages& lost);
  // If front_ is empty, refills it with the next messages, provided that they are in memory.
  void advance();
  // Returns the index of the first range in cold_ that may belong to the chunk.
  std::size_t first_range_of(Position chunk) const;
  // Whether another cold range of the same chunk as cold_[run] is being loaded, so that the chunk is already requested.
  bool is_chunk_loading(std::size_t run) const;

  Ring<QueuedMessage> front_;
  Ring<ColdRange> cold_;
  Ring<QueuedMessage> tail_;
  std::unique_ptr<RequeuedMessages> requeued_;  // the requeued messages, or null if there are none
  std::size_t size_ = 0;
  MessageTotals in_memory_;  // totals of the messages in memory, excluding requeued messages
  std::size_t front_bytes_ = 0;
  std::size_t tail_bytes_ = 0;
  Instant evicted_deadline_ = kNever;  // deadline of the next message; valid while is_evicted_
  bool is_evicted_ = false;            // whether even the first messages are paged out; never true while empty()
  bool took_from_front_ = false;       // whether the last take_coldest() took its messages from front_
};

template <class ChunkOf, class Load>
void PriorityLevel::read_ahead(std::size_t returned_bytes, std::size_t bytes, ChunkOf&& chunk_of, Load&& load) {
  // Cold ranges are not read until the requeued messages are loaded.
  if (requeued_ != nullptr && requeued_->has_paged())
    return requeued_->read_ahead(requeued_->front_end(returned_bytes), chunk_of, load);
  // The header sizes of paged-out messages are unknown, so `ahead` may be too low. The size limit of a chunk includes
  // headers, so limiting the number of chunks too bounds the memory.
  constexpr std::size_t kBytesPerChunk = 32 << 10;
  std::size_t chunks_left = 3 + bytes / kBytesPerChunk;
  std::size_t ahead = front_bytes_;
  for (std::size_t i = 0; i < cold_.size() && ahead < bytes; ++i) {
    ColdRange& run = cold_[i];
    if ((i == 0 || run.chunk != cold_[i - 1].chunk) && chunks_left-- == 0) return;
    ahead += run.body_bytes + run.count * (sizeof(Message) + sizeof(QueuedMessage));
    if (run.state != ColdRange::State::paged_out) continue;
    const bool is_requested = is_chunk_loading(i);
    run.state = ColdRange::State::loading;
    if (!is_requested) load(run.chunk);
  }
}

template <class Visit>
void PriorityLevel::for_each_hot(Visit&& visit, Position first, Position last) const {
  const auto visit_ring = [&](const Ring<QueuedMessage>& ring) {
    std::size_t i = ring.partition_point([first](const QueuedMessage& one) { return one.position < first; });
    for (; i < ring.size() && ring[i].position <= last; ++i) visit(ring[i]);
  };
  if (requeued_ != nullptr) requeued_->for_each_in_memory(visit);
  visit_ring(front_);
  for (std::size_t i = first_range_of(first); i < cold_.size() && cold_[i].first <= last; ++i)
    for (const QueuedMessage& queued : cold_[i].messages) visit(queued);
  visit_ring(tail_);
}

}  // namespace warren::broker
