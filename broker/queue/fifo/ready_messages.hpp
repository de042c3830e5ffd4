// The ready messages of a queue, in the order of delivery.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/message.hpp"
#include "broker/queue/fifo/priority_level.hpp"
#include "broker/queue/storage/types.hpp"

namespace warren::broker {

class DroppedMessages;

// The ready messages of a queue: higher priorities first, and first in, first out within each priority. A requeued
// message returns to its old position.
class ReadyMessages {
 public:
  // `max_priority`: the highest supported message priority, or nullopt if the queue ignores priorities.
  explicit ReadyMessages(std::optional<std::uint8_t> max_priority);

  bool empty() const { return size_ == 0; }
  std::size_t size() const { return size_; }
  // The total body size of the ready messages, including those that are paged out.
  std::uint64_t body_bytes() const { return body_bytes_; }

  // Appends a new message. Requires: its position is higher than that of every message pushed before.
  void push(QueuedMessage queued) {
    count_in(queued);
    if (levels_ == nullptr) return single_level_.push(std::move(queued));
    levels_->occupy_level_of(*queued.message).push(std::move(queued));
  }
  // Returns a message, which may be paged out, to its original position. Requires: it was popped from this priority.
  void requeue(Priority priority, RequeuedMessages::Entry entry);

  // Whether the next message is in memory.
  bool available() const {
    return size_ != 0 &&
           (levels_ == nullptr ? single_level_.available() : levels_->by_priority[levels_->highest()].available());
  }
  // The next message to deliver. Both head() and pop() require available().
  const QueuedMessage& head() const {
    return levels_ == nullptr ? single_level_.head() : levels_->by_priority[levels_->highest()].head();
  }
  QueuedMessage pop() {
    return count_out(levels_ == nullptr ? single_level_.pop() : levels_->pop_from(levels_->highest()));
  }
  // Removes and returns the first message of one priority. Requires: that message is in memory.
  QueuedMessage pop(Priority priority) {
    return count_out(levels_ == nullptr ? single_level_.pop() : levels_->pop_from(priority));
  }
  // Removes and returns an expired message from the head of any priority. Messages expire only at a head.
  std::optional<QueuedMessage> pop_expired(Instant now);
  // Returns the earliest expiry deadline among the first messages of all priorities, or kNever.
  Instant next_deadline() const {
    if (empty()) return kNever;
    return levels_ == nullptr ? single_level_.next_deadline() : levels_->next_deadline();
  }
  // Removes and returns the listed messages of the priority that `chunks` selects. See PriorityLevel::take().
  std::vector<QueuedMessage> take(std::span<const Removal> removals, PriorityChunks chunks);
  // Removes all messages. If `dropped` is not null, they are moved there to be freed later; otherwise they are freed
  // now.
  void clear(DroppedMessages* dropped = nullptr);

  // ---- paging ----

  Priority priority_of(const Message& message) const {
    if (levels_ == nullptr) return 0;
    return static_cast<Priority>(std::min<std::size_t>(message.traits().priority, levels_->by_priority.size() - 1));
  }
  // The priority of the next message. Requires: not empty.
  Priority next_priority() const { return levels_ == nullptr ? 0 : static_cast<Priority>(levels_->highest()); }
  std::size_t level_count() const { return levels_ == nullptr ? 1 : levels_->by_priority.size(); }
  // Whether so many priorities contain messages that paging out a batch would write only a few messages to each chunk.
  bool has_many_levels() const;
  PriorityLevel& priority(Priority priority) {
    return levels_ == nullptr ? single_level_ : levels_->by_priority[priority];
  }
  const PriorityLevel& priority(Priority priority) const {
    return levels_ == nullptr ? single_level_ : levels_->by_priority[priority];
  }
  MessageTotals in_memory() const;
  // Appends ranges of paged-out messages that were found during recovery. Requires: the queue supports this priority.
  void restore_cold(Priority priority, std::vector<ColdRange> runs);
  // Restores the messages of a loaded chunk, and returns those that are lost. See PriorityLevel::on_chunk_loaded().
  PriorityLevel::MissingMessages on_chunk_loaded(Priority priority, Position chunk, Position chunk_last,
                                                 std::vector<QueuedMessage> messages);

 private:
  // One PriorityLevel per priority, and a bitmap of the levels that contain messages.
  struct Levels {
    std::vector<PriorityLevel> by_priority;
    std::array<std::uint64_t, 4> occupied{};

    // Returns the priority level to which a message belongs, and marks that level as non-empty.
    PriorityLevel& occupy_level_of(const Message& message);
    void mark_occupied(std::size_t priority);
    void unmark_if_empty(std::size_t priority);
    // Returns the highest priority that has messages. Requires: at least one level has messages.
    unsigned highest() const;
    QueuedMessage pop_from(unsigned priority);
    Instant next_deadline() const;
    // Returns a priority whose first message has expired and is in memory, if any (see PriorityLevel::check_expiry()).
    std::optional<unsigned> find_expired(Instant now);
  };

  void count_in(const QueuedMessage& queued) {
    ++size_;
    body_bytes_ += queued.message->body_bytes();
  }
  QueuedMessage count_out(QueuedMessage queued) {
    --size_;
    body_bytes_ -= queued.message->body_bytes();
    return queued;
  }

  std::size_t size_ = 0;
  std::uint64_t body_bytes_ = 0;
  PriorityLevel single_level_;
  std::unique_ptr<Levels> levels_;  // the messages by priority; null if the queue uses only single_level_
};

}  // namespace warren::broker
