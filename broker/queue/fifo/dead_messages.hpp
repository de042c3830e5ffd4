// Dead messages that a queue keeps until all target queues have confirmed their dead letters.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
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
//
// A sent message whose target queue does not accept it is *set aside*: it no longer counts against that limit, so the
// messages for other targets can pass, and it can be paged out. The dead-letter session *recalls* it for each retry.
class DeadMessages {
 public:
  // Limits for sent, unconfirmed messages. One message may always be sent.
  static constexpr std::size_t kSentMax = 1024;
  static constexpr std::size_t kSentBytesMax = 4 << 20;
  static constexpr Instant kRetry_ms = 2000;

  bool empty() const { return size() == 0; }
  // Number of all messages: waiting, sent and set aside.
  std::size_t size() const { return backlog() + sent_.size(); }
  std::size_t waiting() const { return waiting_.size(); }
  // Number of messages that are waiting or set aside.
  std::size_t backlog() const { return waiting_.size() + aside_.size(); }
  // The memory footprint of backlog(), including paged-out messages, which hot_bytes() excludes.
  std::uint64_t backlog_bytes() const { return backlog_bytes_; }
  std::size_t sent_bytes() const { return sent_bytes_; }
  std::size_t hot_bytes() const { return hot_bytes_; }
  // Whether the messages that send() and next_recalled() return next may have to be read from the store.
  bool may_need_chunks() const { return !waiting_.empty() || !recalled_.empty(); }

  // The memory that the waiting messages use even if all of them are paged out.
  std::size_t record_bytes() const { return 2 * waiting_.size() * sizeof(DeadMessage); }
  // Sets whether the record_bytes() of the shard's queues exceed their limit (QueueEffects::dead_backlog_full).
  void set_shard_full(bool on) { is_shard_full_ = on; }
  // Whether the queue should avoid adding messages. It may always have a few, so that a fast route stays fast.
  bool is_full() const { return is_shard_full_ && waiting_.size() >= kWaitingMin; }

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
  // Schedules a retry of the messages at first..last that were sent or set aside, and whose dead letters need a new
  // route.
  void on_unroutable(Position first, Position last, Instant now);
  // Returns the next unroutable message whose retry is due, or null. The pointer is valid as long as that of send().
  const DeadMessage* send_again(Instant now);
  Instant retry_at() const { return unroutable_.empty() ? kNever : retry_at_; }
  void postpone_retry(Instant now) { retry_at_ = now + kRetry_ms; }
  // Sets a sent message aside. Returns false if no sent message has this position.
  bool set_aside(Position position);
  // Makes next_recalled() return a message that is set aside. Returns false if there is no such message.
  bool recall(Position position);
  // Returns the next recalled message, which stays set aside. Returns null if there is none, or if it is paged out. The
  // pointer is valid as long as that of send().
  const DeadMessage* next_recalled();
  // Removes the messages at first..last that were sent or set aside, and calls visit(const DeadMessage&) for each.
  template <class Visit>
  void confirm(Position first, Position last, Visit&& visit);

  // Calls visit(const QueuedMessage&) for each message in memory.
  template <class Visit>
  void for_each_in_memory(Visit&& visit) const;
  // Removes all waiting messages in order and calls visit(DeadMessage&&) for each.
  template <class Visit>
  void take_waiting(Visit&& visit);

  // ---- paging ----

  // Calls visit(const DeadMessage&) for the backlog messages that drop_stored() would drop from memory next, up to
  // about bytes_max. Returns their total memory footprint.
  template <class Visit>
  std::size_t next_to_drop(std::size_t bytes_max, Visit&& visit) const;
  // Drops backlog messages from memory, in order, while is_stored(const DeadMessage&) is true. Returns the bytes freed.
  template <class IsStored>
  std::size_t drop_stored(IsStored&& is_stored);
  // Calls load(const DeadMessage&) for each paged-out message within about the next `bytes` of recalled messages, so
  // that the caller loads its chunk. Does the same for waiting messages, unless too many sent ones are unconfirmed.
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
  static constexpr std::size_t kWaitingMin = 256;

  bool has_room() const { return sent_.empty() || (sent_.size() < kSentMax && sent_bytes_ < kSentBytesMax); }
  DeadMessage pop();
  DeadMessage take_aside(Position position);
  void page_out(DeadMessage& dead);

  Ring<DeadMessage> waiting_;
  FlatMap<Position, DeadMessage> sent_;
  std::map<Position, DeadMessage> aside_;
  std::set<Position> hot_aside_;  // the messages of aside_ that are in memory
  Ring<Position> recalled_;       // in the order of recall(); some may have left aside_ since
  Ring<Position> unroutable_;     // sent messages to retry, in the order in which they came back
  Instant retry_at_ = kNever;
  std::size_t sent_bytes_ = 0;
  std::uint64_t backlog_bytes_ = 0;
  std::size_t hot_bytes_ = 0;
  std::set<Position> boundaries_;
  std::size_t held_ = 0;       // messages in waiting_ that need no confirm
  std::size_t paged_out_ = 0;  // messages at the front of waiting_ that were paged out; some may be loaded again
  bool is_shard_full_ = false;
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
  for (auto at = aside_.lower_bound(first); at != aside_.end() && at->first <= last;) visit(take_aside(at++->first));
}

template <class Visit>
void DeadMessages::for_each_in_memory(Visit&& visit) const {
  sent_.for_each([&](Position, const DeadMessage& dead) { visit(dead.queued); });
  for (const Position position : hot_aside_) visit(aside_.at(position).queued);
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
  for (auto at = hot_aside_.begin(); at != hot_aside_.end() && bytes < bytes_max; ++at) {
    const DeadMessage& dead = aside_.at(*at);
    bytes += dead.footprint_bytes;
    visit(dead);
  }
  for (std::size_t i = paged_out_; i < waiting_.size() && bytes < bytes_max; ++i) {
    bytes += waiting_[i].footprint_bytes;
    visit(waiting_[i]);
  }
  return bytes;
}

template <class IsStored>
std::size_t DeadMessages::drop_stored(IsStored&& is_stored) {
  const std::size_t before = hot_bytes_;
  while (!hot_aside_.empty() && is_stored(std::as_const(aside_.at(*hot_aside_.begin()))))
    page_out(aside_.at(hot_aside_.extract(hot_aside_.begin()).value()));
  while (paged_out_ < waiting_.size() && is_stored(std::as_const(waiting_[paged_out_])))
    page_out(waiting_[paged_out_++]);
  return before - hot_bytes_;
}

template <class Load>
void DeadMessages::read_ahead(std::size_t bytes, Load&& load) {
  std::size_t ahead = 0;
  const auto request = [&](DeadMessage& dead) {
    ahead += dead.footprint_bytes;
    if (dead.state != DeadMessage::State::paged_out) return;
    dead.state = DeadMessage::State::loading;
    load(std::as_const(dead));
  };
  for (std::size_t i = 0; i < std::min(recalled_.size(), kSentMax) && ahead < bytes; ++i)
    if (const auto found = aside_.find(recalled_[i]); found != aside_.end()) request(found->second);
  if (!has_room()) return;
  ahead = 0;
  for (std::size_t i = 0; i < std::min(waiting_.size(), kSentMax) && ahead < bytes; ++i) request(waiting_[i]);
}

template <class InChunk, class Missing>
std::size_t DeadMessages::on_chunk_loaded(Level level, const std::vector<StoredMessage>& messages, InChunk&& in_chunk,
                                          Missing&& missing) {
  const std::size_t before = hot_bytes_;
  const auto restore = [&](DeadMessage& dead) {
    const bool missing_here = !dead.queued.message && dead.state != DeadMessage::State::lost;
    if (!missing_here || dead.level != level || !in_chunk(std::as_const(dead))) return;
    const auto found = std::ranges::lower_bound(messages, Position{dead.queued.position}, {}, &StoredMessage::position);
    if (found != messages.end() && found->position == dead.queued.position) {
      dead.queued.message = found->message;
      dead.state = DeadMessage::State::in_memory;
      hot_bytes_ += dead.footprint_bytes;
    } else {
      dead.state = DeadMessage::State::lost;
      missing(std::as_const(dead));
    }
  };
  for (std::size_t i = 0; i < std::min(waiting_.size(), kSentMax); ++i) restore(waiting_[i]);
  for (std::size_t i = 0; i < std::min(recalled_.size(), kSentMax); ++i) {
    const auto found = aside_.find(recalled_[i]);
    if (found == aside_.end()) continue;
    restore(found->second);
    if (found->second.queued.message) hot_aside_.insert(found->first);
    if (found->second.state == DeadMessage::State::lost) take_aside(found->first);
  }
  return hot_bytes_ - before;
}

}  // namespace warren::broker
