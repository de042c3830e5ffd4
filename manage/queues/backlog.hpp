// Judges whether the consumers of a queue keep up (docs/guides/monitoring.md). Listings, metrics and doctor all show
// this one judgement, so they cannot disagree.
#pragma once

#include <cstdint>
#include <optional>

#include "base/time.hpp"
#include "broker/counts/queue_traffic.hpp"
#include "broker/queue/queue.hpp"

namespace warren::manage {

// How long a backlog condition must last before it is reported. A shorter one may be a burst or a consumer restart.
inline constexpr std::int64_t kBacklogPatience_s = 30;

struct Backlog {
  // The time since the oldest ready message arrived; 0 if there is none (broker::WaitingMessages).
  std::int64_t oldest_age_s = 0;
  // How far the consumers lag behind. Equals oldest_age_s, but is zero if the queue has no consumer, holds its messages
  // back itself, or is a stream, whose readers may begin in the past.
  std::int64_t consumer_lag_s = 0;
  double growth_per_s = 0;  // the change in ready messages per second; negative if the queue is shrinking
  // The estimated times until the queue is empty or full, at the current rates. 0 means that it already is, and nullopt
  // that it never will be.
  std::optional<std::int64_t> time_to_empty_s = {};
  std::optional<std::int64_t> time_to_full_s = {};
  bool is_full = false;     // a length limit leaves no room for another message
  bool is_retry = false;    // a retry queue: it has had no consumer, and its messages expire to a dead letter exchange
  bool is_growing = false;  // the queue is growing and its oldest message has waited long; false for retry queues
  bool is_unread = false;   // messages have waited long and no client has asked for one; false for retry queues
  bool is_stalled = false;  // messages are ready, but the consumers have taken none for a long time
  // A pause or the rate limit holds messages back. is_growing, is_unread and is_stalled are then false.
  bool is_throttled = false;
};

// Judges whether the queue's consumers keep up. `traffic`: the queue's counters; null if it has seen no messages.
Backlog measure_backlog(const broker::Queue& queue, const broker::QueueStats& stats,
                        const broker::QueueTraffic* traffic, const Now& now);

}  // namespace warren::manage
