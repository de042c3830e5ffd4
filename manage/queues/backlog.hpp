// Judges whether the consumers of a queue keep up (docs/guides/backlogs.md). Listings, metrics and doctor all show this
// one judgement, so they cannot disagree.
#pragma once

#include <cstdint>
#include <optional>

#include "base/time.hpp"
#include "broker/counts/queue_traffic.hpp"
#include "broker/queue/queue.hpp"

namespace warren::manage {

// A state that is younger than this may be a burst, or the restart of a consumer.
inline constexpr std::int64_t kBacklogPatience_s = 30;

struct Backlog {
  std::int64_t oldest_age_s = 0;  // see broker::WaitingMessages
  // Equals oldest_age_s, but is zero if the queue has no consumer, holds its messages back itself, or is a stream,
  // whose readers may begin in the past.
  std::int64_t consumer_lag_s = 0;
  double growth_per_s = 0;  // of the ready messages; negative: they become fewer
  // Both are at the present rates. Zero: that is so now. None: it will not happen.
  std::optional<std::int64_t> time_to_empty_s = {};
  std::optional<std::int64_t> time_to_full_s = {};
  bool is_full = false;     // a length limit leaves no room for another message
  bool is_retry = false;    // it has had no consumer, and its messages wait until they expire to a dead-letter exchange
  bool is_growing = false;  // its messages become more, and the oldest one has waited long; never a retry queue
  bool is_unread = false;   // its messages have waited long, and no client has asked for one; never a retry queue
  bool is_stalled = false;  // it has ready messages, but its consumers have taken none for long
  bool is_throttled = false;  // a pause or the rate limit holds messages back; excludes the three above
};

// `stats`: of the queue. `traffic`: null if it has had no message.
Backlog measure_backlog(const broker::Queue& queue, const broker::QueueStats& stats,
                        const broker::QueueTraffic* traffic, const Now& now);

}  // namespace warren::manage
