// The messages of a FIFO queue that no client has, and that may not be delivered yet.
//
// A delivery rule takes such a message out of the line, so that the messages behind it can pass, and releases it later.
// To clients and operators it is still a ready message.
//
// The messages are stored in the queue's UnackedMessages, under a channel that no session has. That container already
// keeps messages by position outside the line, so they are paged, stored and replicated without further code, and they
// are ready again after a restart. Only this file knows the trick.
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
  behind_tail,  // a client has requeued it, and it follows the messages that were ready then
  retry_delay,  // a client has requeued it, and its delay has not passed
  unclaimed,    // a former owner has delivered it, and the channel that has it may still report that
  hand_over,    // another queue still has older messages with its key
};

// Returns why the message is held back; none: a client has it.
inline std::optional<HoldReason> hold_reason(const UnackedMessage& message) {
  if (message.channel.session.id) return std::nullopt;
  return static_cast<HoldReason>(message.channel.channel.number);
}

// The messages that are held back for one reason.
class HeldGroup {
 public:
  // Requires: the messages outlive this.
  HeldGroup(FifoMessages& messages, HoldReason reason)
      : messages_(messages), channel_{{}, {0, static_cast<ChannelNumber>(reason)}} {}

  std::size_t size() const { return size_; }
  std::uint64_t body_bytes() const { return body_bytes_; }
  bool has(const UnackedMessage& message) const { return message.channel == channel_; }

  // Requires: the message is neither ready nor unacked any more. It may be paged out.
  void add(UnackedMessage message) {
    ++size_;
    body_bytes_ += body_bytes_of(message);
    message.consumer = {};
    message.channel = channel_;
    messages_.unacked().add(std::move(message));
  }
  // Removes those at positions first..last, and calls visit(UnackedMessage&&) for each. The visitor must not use the
  // queue's unacked messages.
  template <class Visit>
  void take(Position first, Position last, Visit&& visit) {
    if (size_ == 0) return;
    messages_.unacked().take(first, last, channel_, [&](UnackedMessage&& message) {
      --size_;
      body_bytes_ -= body_bytes_of(message);
      visit(std::move(message));
    });
  }
  // Makes those at positions first..last ready. They go to the head of the queue, in the order of their positions.
  void release(Position first, Position last);
  void release_all() { release(0, std::numeric_limits<Position>::max()); }

 private:
  friend class HeldBack;

  static std::uint32_t body_bytes_of(const UnackedMessage& one) {
    return one.queued.message ? one.queued.message->body_bytes() : one.body_bytes;
  }

  FifoMessages& messages_;
  ConsumerChannel channel_;
  std::size_t size_ = 0;          // of the unacked messages on channel_
  std::uint64_t body_bytes_ = 0;  // of the same messages
};

// All messages of one queue that are held back.
class HeldBack {
 public:
  // Requires: the messages outlive this, and have no other HeldBack.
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

  std::array<HeldGroup, kReasons> groups_;  // by HoldReason
};

}  // namespace warren::broker
