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

// A range of ready messages that are paged out, or on their way from or to the store.
struct ColdRange {
  enum class State : std::uint8_t {
    in_memory,  // in memory: being written, or loaded before their turn
    paged_out,  // only in the store
    loading,    // requested from the store
  };
  Position chunk = 0;  // first position of the chunk that has the messages; 0: none
  Position first = 0;
  Position last = 0;
  std::uint32_t count = 0;
  std::uint64_t body_bytes = 0;
  State state = State::paged_out;
  bool has_deadlines = false;  // some messages have one
  std::vector<QueuedMessage> messages = {};
};

// The chunks of one level.
struct LevelChunks {
  const ChunkIndex* index = nullptr;  // null: no message is paged out
  Level level = 0;

  // Returns the chunk that has a message, or 0.
  Position holding(Position position) const { return index->find_holding(level, position).value_or(0); }
};

// The order of delivery is: requeued messages by position, the front, the cold ranges, the tail. Requeued messages are
// older than the rest, because the queue delivered them first.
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
  // Requires: available(). This holds for pop() too.
  const QueuedMessage& head() const { return requeued_ == nullptr ? front_.front() : requeued_->head().queued; }
  QueuedMessage pop();
  // The deadline of the next message, if that is in memory or evicted.
  Instant next_deadline() const { return available() ? head().deadline : is_evicted_ ? evicted_deadline_ : kNever; }
  // Whether the next message has expired, and is in memory. If it is evicted, its expiry ends the eviction.
  bool check_expiry(Instant now);
  // The lowest position, or a lower one in the same chunk. Requires: not empty.
  Position first_position() const;
  void clear();
  // Frees messages until the budget is spent. Returns whether none is left. After the first call only this function and
  // the destructor may be called.
  bool free_some(WorkBudget& work);

  MessageTotals in_memory() const {
    MessageTotals totals = in_memory_;
    if (requeued_ != nullptr) totals += requeued_->in_memory();
    return totals;
  }

  // ---- access out of order ----

  // See Queue::visit_ready().
  bool visit_behind(Position after, LevelChunks chunks, ReadyVisitor& visitor) const;

  struct TakenMessages {
    std::vector<QueuedMessage> messages;  // ascending; those that were paged out have no content
    std::uint64_t body_bytes = 0;         // as this level counted them
  };
  // Takes those of these messages that are here. Requires: they are ascending, and the caller removes the result from
  // the chunks.
  TakenMessages take(std::span<const Removal> removals, LevelChunks chunks);

  // ---- paging ----

  // Takes consecutive messages that are delivered late: from the tail, or from the end of the front while the tail is
  // small. Leaves at least one message and `front_bytes` of footprints at the front. Returns none if nothing is left to
  // take. Requires: the caller puts them back with insert_cold() at once.
  std::vector<QueuedMessage> take_coldest(std::size_t bytes_max, std::size_t front_bytes);
  // Puts the taken messages back as ranges, in their order. Messages held by a range count as being in memory.
  void insert_cold(std::vector<ColdRange> runs);
  // Appends ranges from recovery and counts their messages.
  void restore_cold(std::vector<ColdRange> runs);
  // The store has written a chunk, so its ranges drop the messages that they held until then.
  void on_chunk_written(Position chunk);
  // Requests the next messages that are not in memory: first `returned_bytes` of requeued ones, then `bytes` of cold
  // ranges. Calls load(chunk), mostly once per chunk. chunk_of(position) returns the chunk of a requeued message.
  template <class ChunkOf, class Load>
  void read_ahead(std::size_t returned_bytes, std::size_t bytes, ChunkOf&& chunk_of, Load&& load);
  struct MissingMessages {
    std::uint32_t messages = 0;
    std::uint64_t body_bytes = 0;
    std::vector<std::pair<Position, Position>> ranges = {};  // ranges with missing messages
  };
  // Takes the messages of a requested chunk, ascending; the chunk ends at chunk_last. Returns the missing messages,
  // which are lost.
  MissingMessages on_chunk_loaded(Position chunk, Position chunk_last, std::vector<QueuedMessage> messages);
  const Ring<ColdRange>& cold() const { return cold_; }
  // The requeued messages; null: none.
  RequeuedMessages* requeued() const { return requeued_.get(); }
  // Whether a message may have to be read before it can be delivered.
  bool has_cold() const { return !cold_.empty() || (requeued_ != nullptr && requeued_->has_paged()); }
  // Whether the next message is not in memory and may have a deadline.
  bool hides_deadline() const {
    if (available()) return false;
    return requeued_ == nullptr ? !cold_.empty() && cold_.front().has_deadlines
                                : requeued_->head().queued.deadline != kNever;
  }

  // ---- eviction ----
  //
  // Paging leaves the first messages in memory, and reads them again if they are missing. An *evicted* level has given
  // up those too, and is not read until its next message is needed, expires or changes.

  bool is_evicted() const { return is_evicted_; }
  // Marks the level as evicted, and takes its front. Requires: it is available or evicted, and insert_cold() follows at
  // once with ranges that are paged out.
  std::vector<QueuedMessage> begin_eviction();
  void end_eviction() { is_evicted_ = false; }

  // Calls visit(const QueuedMessage&) for each message in memory. It may skip those outside of first..last.
  template <class Visit>
  void for_each_hot(Visit&& visit, Position first = 0, Position last = ~Position{0}) const;

 private:
  void count_in(const QueuedMessage& queued) {
    ++size_;
    in_memory_.add(*queued.message);
  }
  void take_requeued(std::span<const Removal> removals, TakenMessages& taken);
  // Returns the footprint of the message, or 0 if it is not to be removed.
  std::size_t take_if_listed(QueuedMessage& queued, std::span<const Removal> removals, TakenMessages& taken);
  std::size_t take_from(Ring<QueuedMessage>& ring, std::span<const Removal> removals, TakenMessages& taken);
  void take_from(ColdRange& run, std::span<const Removal> removals, LevelChunks chunks, TakenMessages& taken);
  // Restores the content of requeued messages.
  void on_requeued_loaded(Position chunk, Position chunk_last, std::vector<QueuedMessage>& messages,
                          MissingMessages& lost);
  // Refills an empty front with the next messages if they are in memory.
  void advance();
  // The index of the first cold range that may belong to the chunk.
  std::size_t first_range_of(Position chunk) const;
  // Whether another range of the same chunk is loading.
  bool is_chunk_loading(std::size_t run) const;

  Ring<QueuedMessage> front_;
  Ring<ColdRange> cold_;
  Ring<QueuedMessage> tail_;
  std::unique_ptr<RequeuedMessages> requeued_;  // null, or not empty
  std::size_t size_ = 0;
  MessageTotals in_memory_;  // without requeued messages
  std::size_t front_bytes_ = 0;
  std::size_t tail_bytes_ = 0;
  Instant evicted_deadline_ = kNever;  // of the next message; valid while is_evicted_
  bool is_evicted_ = false;            // then the level is not empty
  bool took_from_front_ = false;       // whether take_coldest() took from the front
};

template <class ChunkOf, class Load>
void PriorityLevel::read_ahead(std::size_t returned_bytes, std::size_t bytes, ChunkOf&& chunk_of, Load&& load) {
  // Cold ranges wait until the requeued messages are loaded.
  if (requeued_ != nullptr && requeued_->has_paged())
    return requeued_->read_ahead(requeued_->front_end(returned_bytes), chunk_of, load);
  // The size of paged-out headers is unknown, but a chunk is bounded with them. So the number of chunks is limited too.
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
