// The limits of a queue: message TTL, maximum length in messages and bytes, and expiry of the unused queue (x-expires).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

#include "base/time.hpp"
#include "broker/message.hpp"
#include "broker/queue/settings.hpp"

namespace warren::broker {

inline constexpr std::int64_t kUnlimited = -1;

// Returns when a message that is published now expires. The lower of the message's TTL and the queue's TTL applies.
inline Instant message_deadline(const Message& message, std::int64_t queue_ttl_ms, Instant now) {
  const std::int64_t own_ms = message.traits().expiration_ms;
  if (own_ms < 0 && queue_ttl_ms < 0) return kNever;
  if (own_ms < 0) return now + queue_ttl_ms;
  return now + (queue_ttl_ms < 0 ? own_ms : std::min(own_ms, queue_ttl_ms));
}

class QueueLimits {
 public:
  struct Length {
    std::size_t count = 0;
    std::uint64_t body_bytes = 0;
  };

  // Creates a queue's limits from its settings. Returns null if the settings contain no limits, as for most queues.
  static std::unique_ptr<QueueLimits> make(const QueueSettings& settings, Instant now);

  // Carries state over from the previous limits when the settings change: the time of the queue's last use, and whether
  // a partition has already switched to its share of the length limits.
  void continue_from(const QueueLimits& former);

  // Whether this partition still uses the length limits of the whole partitioned queue, and has yet to switch to its
  // own share of them (see apply_share()).
  bool awaits_share() const { return share_.has_value(); }
  // Switches this partition to its share of the length limits, but only if its current messages fit into that share.
  // Switching earlier would drop messages that were accepted within the limit.
  void apply_share(std::size_t count, std::uint64_t body_bytes);
  bool limits_bytes() const { return max_body_bytes_ != kNoLimit; }

  std::int64_t message_ttl_ms() const { return message_ttl_ms_; }

  // Whether a queue of this length exceeds a limit and must drop its oldest ready message (overflow mode drop-head).
  bool is_over_limit(std::size_t count, std::uint64_t body_bytes) const {
    return overflow_ == Overflow::drop_head && is_exceeded(count, body_bytes);
  }
  // Whether the queue must reject a publish. Requires: the message is neither delivered nor queued yet.
  bool rejects(const Message& message, std::size_t count, std::uint64_t body_bytes) const {
    return overflow_ != Overflow::drop_head && is_exceeded(count + 1, body_bytes + message.body_bytes());
  }
  // Whether the message fits without displacing another, whatever the overflow mode.
  bool has_room(const Message& message, Length length) const {
    return !is_exceeded(length.count + 1, length.body_bytes + message.body_bytes());
  }
  // Returns whether the queue may accept a publish, and must be called for every publish. Only a message migrated from
  // another broker is refused: if it does not fit, or if it would be queued behind a newer message, which drop-head
  // would then drop first.
  bool admit(const Message& message, bool is_migrated, std::size_t count, std::uint64_t body_bytes) {
    rejected_bytes_ = 0;
    has_newer_messages_ = !is_migrated || (has_newer_messages_ && count != 0);
    if (!is_migrated) return true;
    const bool may_drop = is_over_limit(kNoLimit, kNoLimit);
    return !(may_drop && has_newer_messages_) && !is_exceeded(count + 1, body_bytes + message.body_bytes());
  }
  // Called when the publish just passed to admit() is rejected because the queue is full. Remembers its size for
  // room(), unless the message is too large even for an empty queue.
  void on_full(const Message& message) {
    rejected_bytes_ = message.body_bytes() > max_body_bytes_ ? 0 : message.body_bytes();
  }
  // How many more messages of typical size the length limits allow, or nullopt if no limit applies
  // (WaitingMessages::room).
  std::optional<std::uint64_t> room(Length length) const;
  bool drops_head() const { return overflow_ == Overflow::drop_head; }
  bool dead_letters_rejected() const { return overflow_ == Overflow::reject_publish_dlx; }

  // Records that the queue was used, which restarts its x-expires timer.
  void touch(Instant now) { last_used_ = now; }
  // Returns when the queue expires if it stays unused.
  Instant expiry() const { return expires_ms_ == kUnlimited ? kNever : last_used_ + expires_ms_; }

 private:
  static constexpr std::uint64_t kNoLimit = ~std::uint64_t{0};
  struct Share {
    std::uint64_t length = kNoLimit;
    std::uint64_t body_bytes = kNoLimit;
  };

  explicit QueueLimits(const QueueSettings& settings, Instant now);

  bool is_exceeded(std::size_t count, std::uint64_t body_bytes) const {
    return count > max_length_ || body_bytes > max_body_bytes_;
  }

  std::uint64_t max_length_ = kNoLimit;
  std::uint64_t max_body_bytes_ = kNoLimit;
  std::int64_t message_ttl_ms_ = kUnlimited;
  std::int64_t expires_ms_ = kUnlimited;
  std::optional<Share> share_;
  Instant last_used_ = 0;
  std::uint32_t rejected_bytes_ = 0;  // the size of the last publish if it was rejected; otherwise 0
  Overflow overflow_ = Overflow::drop_head;
  // Whether the last ready message was published normally (not migrated) since this node became the owner.
  bool has_newer_messages_ = false;
};

}  // namespace warren::broker
