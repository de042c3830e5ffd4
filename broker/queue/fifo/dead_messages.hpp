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
  QueuedMessage queued = {};  // has its message only while in memory
  std::uint32_t footprint_bytes = 0;
  Level level = 0;
  DeathReason reason = DeathReason::rejected;
  State state = State::in_memory;
  // False: it waits only because of QueueEffects::dead_letters_held, and leaves the queue as soon as it is sent.
  bool needs_confirm = true;
};

// Dead messages wait in the order of death, and are then sent. The number of sent, unconfirmed messages is limited;
// waiting messages can be paged out.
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
  // Footprints of all waiting messages; hot_bytes() counts only those in memory.
  std::uint64_t waiting_bytes() const { return waiting_bytes_; }
  std::size_t sent_bytes() const { return sent_bytes_; }
  std::size_t hot_bytes() const { return hot_bytes_; }

  // Whether a message waits that needs no confirm. Later ones of that kind must not overtake it.
  bool has_held() const { return held_ != 0; }

  // Requires: the message is in memory.
  void add(DeadMessage dead);
  // Adds a border at a dead message between ready ones. Chunks must not overlap, so no chunk of ready messages may span
  // it.
  void add_boundary(Position position) { boundaries_.insert(position); }
  // Returns the first border above this position.
  Position next_boundary(Position position) const {
    const auto next = boundaries_.upper_bound(position);
    return next == boundaries_.end() ? ~Position{0} : *next;
  }
  // Moves the next waiting message to the sent ones and returns it. Null if none waits, the next one is paged out, or
  // the limits are reached. The pointer is valid until the next call of a member.
  const DeadMessage* send();
  // The dead letters of the sent messages at first..last have reached no queue. They are due again soon.
  void on_unroutable(Position first, Position last, Instant now);
  // Like send(), for those that are due.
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

  // Calls visit(const DeadMessage&) for the messages that drop_stored() would drop next, about bytes_max. Returns their
  // footprints.
  template <class Visit>
  std::size_t next_to_drop(std::size_t bytes_max, Visit&& visit) const;
  // Drops waiting messages from memory, in order, while is_stored(const DeadMessage&) is true. Returns their
  // footprints.
  template <class IsStored>
  std::size_t drop_stored(IsStored&& is_stored);
  // Calls load(const DeadMessage&) for each paged-out message among the next ones, about `bytes`, so that the caller
  // loads its chunk. Does nothing while the limits are reached.
  template <class Load>
  void read_ahead(std::size_t bytes, Load&& load);
  // Restores the messages of a loaded chunk; they are ascending. in_chunk(const DeadMessage&) returns whether a message
  // should be in it. Calls missing(const DeadMessage&) for each that is not: it is lost. Returns the footprints of the
  // restored messages.
  template <class InChunk, class Missing>
  std::size_t on_chunk_loaded(Level level, const std::vector<StoredMessage>& messages, InChunk&& in_chunk,
                              Missing&& missing);
  std::size_t heap_bytes() const { return sizeof(DeadMessages) + size() * sizeof(DeadMessage); }

 private:
  bool has_room() const { return sent_.empty() || (sent_.size() < kSentMax && sent_bytes_ < kSentBytesMax); }
  DeadMessage pop();

  Ring<DeadMessage> waiting_;
  FlatMap<Position, DeadMessage> sent_;
  Ring<Position> unroutable_;  // of sent messages, in the order of their return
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
