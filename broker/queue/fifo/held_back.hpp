// The held-back messages of a FIFO queue: no client holds them, but they must not be delivered yet.
//
// A delivery rule takes such a message out of the ready messages, so that later messages can pass it, and releases it
// later. Clients and operators still see it as a ready message.
//
// Held-back messages are stored in the queue's UnackedMessages, under a pseudo-channel that belongs to no session. That
// container already keeps messages by position outside the delivery order, so they are paged, stored and replicated
// without further code, and they are ready again after a restart. Only this file knows about the pseudo-channel.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <utility>

#include "broker/queue/fifo/fifo_messages.hpp"

namespace warren::broker {

enum class HoldReason : std::uint8_t {
  behind_tail,  // requeued by a client; waits behind the messages that were ready at that time
  retry_delay,  // requeued by a client; waits until its retry delay has passed
  unclaimed,    // delivered by a former owner; the channel that received the message may still reclaim it
  hand_over,    // another partition still contains older messages with the same key
};

// Returns why the message is held back, or nullopt if it is an ordinary unacked message that a client received.
inline std::optional<HoldReason> hold_reason(const UnackedMessage& message) {
  if (message.channel.session.id) return std::nullopt;
  return static_cast<HoldReason>(message.channel.channel.number);
}

// The messages that are held back for one reason.
class HeldGroup {
 public:
  // Requires: `messages` outlives this object.
  HeldGroup(FifoMessages& messages, HoldReason reason)
      : messages_(messages), channel_{{}, {0, static_cast<ChannelNumber>(reason)}} {}

  std::size_t size() const { return size_; }
  std::uint64_t body_bytes() const { return body_bytes_; }
  bool has(const UnackedMessage& message) const { return message.channel == channel_; }

  // Holds back a message, which may be paged out. Requires: the message is no longer ready or unacked.
  void add(UnackedMessage message) {
    ++size_;
    body_bytes_ += body_bytes_of(message);
    message.consumer = {};
    message.channel = channel_;
    messages_.unacked().add(std::move(message));
  }
  // Removes this group's messages at positions first..last, and calls visit(UnackedMessage&&) for each. The visitor
  // must not access the queue's unacked messages.
  template <class Visit>
  void take(Position first, Position last, Visit&& visit) {
    if (size_ == 0) return;
    messages_.unacked().take(first, last, channel_, [&](UnackedMessage&& message) {
      --size_;
      body_bytes_ -= body_bytes_of(message);
      visit(std::move(message));
    });
  }
  // Makes this group's messages at positions first..last ready. They go to the head of the queue, in order of position.
  void release(Position first, Position last);
  void release_all() { release(0, std::numeric_limits<Position>::max()); }

 private:
  friend class HeldBack;

  static std::uint32_t body_bytes_of(const UnackedMessage& one) {
    return one.queued.message ? one.queued.message->body_bytes() : one.body_bytes;
  }

  FifoMessages& messages_;
  ConsumerChannel channel_;
  std::size_t size_ = 0;          // number of messages held under channel_
  std::uint64_t body_bytes_ = 0;  // total body size of the messages held under channel_
};

// All messages of one queue that are held back.
class HeldBack {
 public:
  // Requires: `messages` outlives this object, and no other HeldBack uses it.
  explicit HeldBack(FifoMessages& messages)
      : groups_{{{messages, HoldReason::behind_tail},
                 {messages, HoldReason::retry_delay},
                 {messages, HoldReason::unclaimed},
                 {messages, HoldReason::hand_over}}} {}

  HeldGroup& group(HoldReason reason) { return groups_[static_cast<std::size_t>(reason)]; }
  const HeldGroup& group(HoldReason reason) const { return groups_[static_cast<std::size_t>(reason)]; }
  std::size_t size() const;
  std::uint64_t body_bytes() const;

  void check_invariants() const;

 private:
  static constexpr std::size_t kReasons = 4;

  std::array<HeldGroup, kReasons> groups_;  // the held-back messages, indexed by HoldReason
};

}  // namespace warren::broker
