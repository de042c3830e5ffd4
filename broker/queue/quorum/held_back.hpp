// Messages of a quorum queue that no client has, and that may not be delivered yet.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <utility>

#include "base/check.hpp"
#include "broker/queue/types/classic_messages.hpp"

namespace warren::broker {

// They keep their positions, and are unacked on a channel without a session. So they are paged, stored and replicated
// like unacked messages, and are ready after a restart. To clients they count as ready.
class HeldBack {
 public:
  enum class Reason : ChannelNumber { behind_tail = 1, retry_delay, unclaimed };

  // Requires: the messages outlive this, and have one object per reason.
  HeldBack(ClassicMessages& messages, Reason reason)
      : messages_(messages), channel_{{}, {0, static_cast<ChannelNumber>(reason)}} {}

  std::size_t size() const { return size_; }
  std::uint64_t body_bytes() const { return body_bytes_; }
  bool has(const UnackedMessage& message) const { return message.channel == channel_; }

  void add(UnackedMessage message) {
    ++size_;
    body_bytes_ += body_bytes_of(message);
    message.consumer = {};
    message.channel = channel_;
    messages_.unacked().add(std::move(message));
  }
  // See UnackedMessages::take().
  template <class Visit>
  void take(Position first, Position last, Visit&& visit) {
    if (size_ == 0) return;
    messages_.unacked().take(first, last, channel_, [&](UnackedMessage&& message) {
      --size_;
      body_bytes_ -= body_bytes_of(message);
      visit(std::move(message));
    });
  }
  // Puts those at first..last at the head of the queue.
  void release(Position first, Position last) {
    take(first, last, [this](UnackedMessage&& message) {
      messages_.ready().requeue(0, {std::move(message.queued), message.body_bytes});
    });
  }
  void release_all() { release(0, std::numeric_limits<Position>::max()); }

  void check_invariants() const {
    if (size_ == 0 && body_bytes_ == 0) return;  // the queue finds messages that no part counts
    std::size_t count = 0;
    std::uint64_t bytes = 0;
    messages_.unacked().for_each([&](const UnackedMessage& one) {
      if (!has(one)) return;
      ++count;
      bytes += body_bytes_of(one);
    });
    WARREN_CHECK(count == size_ && bytes == body_bytes_, "messages that are held back are counted");
  }

 private:
  static std::uint32_t body_bytes_of(const UnackedMessage& one) {
    return one.queued.message ? one.queued.message->body_bytes() : one.body_bytes;
  }

  ClassicMessages& messages_;
  ConsumerChannel channel_;
  std::size_t size_ = 0;          // of the unacked messages on channel_
  std::uint64_t body_bytes_ = 0;  // of the same messages
};

}  // namespace warren::broker
