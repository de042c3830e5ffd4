// Dead messages that a queue keeps until all target queues have confirmed their dead letters.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "base/flat_map.hpp"
#include "base/ids.hpp"
#include "base/ring.hpp"
#include "broker/queue/effects.hpp"
#include "broker/queue/fifo/priority_level.hpp"
#include "broker/queue/storage/types.hpp"

namespace warren::broker {

struct DeadMessage {
  enum class State : std::uint8_t {
    in_memory,
    paged_out,
    loading,
    lost,  // its chunk is corrupt
  };
  QueuedMessage queued = {};  // queued.message is null unless the state is in_memory
  std::uint32_t footprint_bytes = 0;
  Level level = 0;
  DeathReason reason = DeathReason::rejected;
  State state = State::in_memory;
  // Whether the message stays in the queue until its dead letter is confirmed. If false, the message is kept only
  // because of backpressure (QueueEffects::dead_letters_held), and is removed as soon as it is sent.
  bool needs_confirm = true;
};

// The dead messages of one queue. They wait in the order in which they died, and are then sent to the dead-letter
// exchange. The number of sent, unconfirmed messages is limited; waiting messages can be paged out.
class DeadMessages {
 public:
  // Limits for sent, unconfirmed messages. One message may always be sent.
  static constexpr std::size_t kSentMax = 1024;
  static constexpr std::size_t kSentBytesMax = 4 << 20;
  static constexpr Instant kRetry_ms = 2000;

  bool empty() const { return waiting_.empty() && sent_.empty(); }
  // Number of waiting and sent messages.
  std::size_t size() const { return waiting_.size() + sent_.size(); }
  std::size_t waiting() const { return waiting_.size(); }
  // The total memory footprint of the waiting messages, including paged-out ones, which hot_bytes() excludes.
  std::uint64_t waiting_bytes() const { return waiting_bytes_; }
  std::size_t sent_bytes() const { return sent_bytes_; }
  std::size_t hot_bytes() const { return hot_bytes_; }

  // Whether any waiting message needs no confirm. If so, later dead messages that need no confirm must wait too, so
  // that they do not overtake it.
  bool has_held() const { return held_ != 0; }

  // Requires: the message is in memory.
  void add(DeadMessage dead);
  // Records the position of a dead message that lies between ready messages. No chunk of ready messages may span this
  // boundary, because chunks must not overlap.
  void add_boundary(Position position) { boundaries_.insert(position); }
  // Returns the first boundary (see add_boundary()) above `position`, or the highest possible position if there is
  // none.
  Position next_boundary(Position position) const {
    const auto next = boundaries_.upper_bound(position);
    return next == boundaries_.end() ? ~Position{0} : *next;
  }
  // Marks the next waiting message as sent and returns it. Returns null if no message is waiting, the next one is paged
  // out, or too many are unconfirmed. The pointer is valid until the next call of a member function.
  const DeadMessage* send();
  // Schedules a retry of the sent messages at positions first..last, whose dead letters were not routed to any queue.
  void on_unroutable(Position first, Position last, Instant now);
  // Returns the next unroutable message whose retry is due, or null. The pointer is valid as long as that of send().
  const DeadMessage* send_again(Instant now);
  Instant retry_at() const { return unroutable_.empty() ? kNever : retry_at_; }
  void postpone_retry(Instant now) { retry_at_ = now + kRetry_ms; }
  // Removes the sent messages at first..last and calls visit(const DeadMessage&) for each.
  template <class Visit>
  void confirm(Position first, Position last, Visit&& visit);

  // Calls visit(const QueuedMessage&) for each message in memory.
  template <class Visit>
  void for_each_in_memory(Visit&& visit) const;
  // Removes all waiting messages in order and calls visit(DeadMessage&&) for each.
  template <class Visit>
  void take_waiting(Visit&& visit);

  // ---- paging ----

  // Calls visit(const DeadMessage&) for the waiting messages that drop_stored() would drop from memory next, up to
  // about bytes_max. Returns their total memory footprint.
  template <class Visit>
  std::size_t next_to_drop(std::size_t bytes_max, Visit&& visit) const;
  // Drops waiting messages from memory, in order, while is_stored(const DeadMessage&) is true. Returns the bytes freed.
  template <class IsStored>
  std::size_t drop_stored(IsStored&& is_stored);
  // Calls load(const DeadMessage&) for each paged-out message within about the next `bytes` of waiting messages, so
  // that the caller loads its chunk. Does nothing while too many sent messages are unconfirmed.
  template <class Load>
  void read_ahead(std::size_t bytes, Load&& load);
  // Restores paged-out dead messages from a loaded chunk, whose `messages` are sorted by position. in_chunk(const
  // DeadMessage&) returns whether the chunk should contain a message. If an expected message is absent, it is marked as
  // lost and missing(const DeadMessage&) is called. Returns the memory footprint of the restored messages.
  template <class InChunk, class Missing>
  std::size_t on_chunk_loaded(Level level, const std::vector<StoredMessage>& messages, InChunk&& in_chunk,
                              Missing&& missing);
  std::size_t heap_bytes() const { return sizeof(DeadMessages) + size() * sizeof(DeadMessage); }

 private:
  bool has_room() const { return sent_.empty() || (sent_.size() < kSentMax && sent_bytes_ < kSentBytesMax); }
  DeadMessage pop();

  Ring<DeadMessage> waiting_;
  FlatMap<Position, DeadMessage> sent_;
  Ring<Position> unroutable_;  // sent messages to retry, in the order in which they came back
  Instant retry_at_ = kNever;
  std::size_t sent_bytes_ = 0;
  std::uint64_t waiting_bytes_ = 0;
  std::size_t hot_bytes_ = 0;
  std::set<Position> boundaries_;
  std::size_t held_ = 0;       // messages in waiting_ that need no confirm
  std::size_t paged_out_ = 0;  // messages at the front of waiting_ that were paged out; some may be loaded again
};

template <class Visit>
void DeadMessages::confirm(Position first, Position last, Visit&& visit) {
  std::vector<Position> confirmed;
  if (last - first < sent_.size()) {
    for (Position position = first; position <= last; ++position)
      if (sent_.contains(position)) confirmed.push_back(position);
  } else {
    sent_.for_each([&](Position position, const DeadMessage&) {
      if (position >= first && position <= last) confirmed.push_back(position);
    });
    std::ranges::sort(confirmed);
  }
  for (const Position position : confirmed) {
    const DeadMessage dead = sent_.take(position);
    sent_bytes_ -= dead.footprint_bytes;
    boundaries_.erase(position);
    visit(dead);
  }
}

template <class Visit>
void DeadMessages::for_each_in_memory(Visit&& visit) const {
  sent_.for_each([&](Position, const DeadMessage& dead) { visit(dead.queued); });
  for (std::size_t i = 0; i < waiting_.size(); ++i)
    if (waiting_[i].queued.message) visit(waiting_[i].queued);
}

template <class Visit>
void DeadMessages::take_waiting(Visit&& visit) {
  while (!waiting_.empty()) visit(pop());
}

template <class Visit>
std::size_t DeadMessages::next_to_drop(std::size_t bytes_max, Visit&& visit) const {
  std::size_t bytes = 0;
  for (std::size_t i = paged_out_; i < waiting_.size() && bytes < bytes_max; ++i) {
    bytes += waiting_[i].footprint_bytes;
    visit(waiting_[i]);
  }
  return bytes;
}

template <class IsStored>
std::size_t DeadMessages::drop_stored(IsStored&& is_stored) {
  const std::size_t before = hot_bytes_;
  for (; paged_out_ < waiting_.size() && is_stored(std::as_const(waiting_[paged_out_])); ++paged_out_) {
    DeadMessage& dead = waiting_[paged_out_];
    dead.queued.message = MessageRef();
    dead.state = DeadMessage::State::paged_out;
    hot_bytes_ -= dead.footprint_bytes;
  }
  return before - hot_bytes_;
}

template <class Load>
void DeadMessages::read_ahead(std::size_t bytes, Load&& load) {
  if (!has_room()) return;
  std::size_t ahead = 0;
  for (std::size_t i = 0; i < std::min(waiting_.size(), kSentMax) && ahead < bytes; ++i) {
    DeadMessage& dead = waiting_[i];
    ahead += dead.footprint_bytes;
    if (dead.state != DeadMessage::State::paged_out) continue;
    dead.state = DeadMessage::State::loading;
    load(std::as_const(dead));
  }
}

template <class InChunk, class Missing>
std::size_t DeadMessages::on_chunk_loaded(Level level, const std::vector<StoredMessage>& messages, InChunk&& in_chunk,
                                          Missing&& missing) {
  const std::size_t before = hot_bytes_;
  for (std::size_t i = 0; i < std::min(waiting_.size(), kSentMax); ++i) {
    DeadMessage& dead = waiting_[i];
    const bool missing_here = !dead.queued.message && dead.state != DeadMessage::State::lost;
    if (!missing_here || dead.level != level || !in_chunk(std::as_const(dead))) continue;
    const auto found = std::ranges::lower_bound(messages, Position{dead.queued.position}, {}, &StoredMessage::position);
    if (found != messages.end() && found->position == dead.queued.position) {
      dead.queued.message = found->message;
      dead.state = DeadMessage::State::in_memory;
      hot_bytes_ += dead.footprint_bytes;
    } else {
      dead.state = DeadMessage::State::lost;
      missing(std::as_const(dead));
    }
  }
  return hot_bytes_ - before;
}

}  // namespace warren::broker
