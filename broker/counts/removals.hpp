// The reasons for which a message is removed without a consumer's ack, and their counters.
//
// A message counts once, when it is gone. One that is dead-lettered is not gone, so it counts only if its dead letter
// is dropped. Each reason has a row in docs/reference/message-loss.md.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace warren::broker {

enum class RemovalReason : std::uint8_t {
  // Removals that a user has requested or configured. The first four apply to a queue without a dead-letter exchange.
  expired,
  length_limit,
  delivery_limit,
  rejected,
  retention,
  purged,
  queue_deleted,
  queue_expired,
  queue_auto_deleted,  // the queue was an auto-delete or exclusive queue
  queue_gone,          // the message was on its way to a queue that was deleted

  // Removals that no user has requested.
  dead_letter_unroutable,
  dead_letter_cycle,
  dead_letter_unconfirmed,  // the dead letter was sent at most once, and its target rejected it or did not answer
  delayed_unroutable,
  damaged,
  unsynced_promotion,   // a mirror that lacks the message has become the owner
  divergent_discarded,  // the message's queue does not exist on the winning side of a split brain
  queue_unavailable,    // the message was published without confirms, and the wait for its queue timed out
};
inline constexpr std::size_t kRemovalReasons = static_cast<std::size_t>(RemovalReason::queue_unavailable) + 1;

constexpr bool is_requested(RemovalReason reason) { return reason < RemovalReason::dead_letter_unroutable; }

// Returns the name by which metrics, the log and doctor call the reason.
constexpr std::string_view name_of(RemovalReason reason) {
  constexpr std::string_view kNames[] = {
      "expired",
      "length_limit",
      "delivery_limit",
      "rejected",
      "retention",
      "purged",
      "queue_deleted",
      "queue_expired",
      "queue_auto_deleted",
      "queue_gone",
      "dead_letter_unroutable",
      "dead_letter_cycle",
      "dead_letter_unconfirmed",
      "delayed_unroutable",
      "damaged",
      "unsynced_promotion",
      "divergent_discarded",
      "queue_unavailable",
  };
  static_assert(std::size(kNames) == kRemovalReasons);
  return kNames[static_cast<std::size_t>(reason)];
}

// The number of removed messages for each reason. The counts only grow.
class RemovalCounts {
 public:
  std::uint64_t operator[](RemovalReason reason) const { return counts_[static_cast<std::size_t>(reason)]; }
  void add(RemovalReason reason, std::uint64_t messages) { counts_[static_cast<std::size_t>(reason)] += messages; }
  RemovalCounts& operator+=(const RemovalCounts& more) {
    for (std::size_t i = 0; i < kRemovalReasons; ++i) counts_[i] += more.counts_[i];
    return *this;
  }

 private:
  std::array<std::uint64_t, kRemovalReasons> counts_{};
};

}  // namespace warren::broker
