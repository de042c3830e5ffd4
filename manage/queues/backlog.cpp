#include "manage/queues/backlog.hpp"

#include <algorithm>
#include <cmath>

namespace warren::manage {
namespace {

// A queue that has grown by fewer messages may only have been between two deliveries.
constexpr std::int64_t kGrowthMin = 10;
// The first burst into a queue takes no time, and would give an infinite rate.
constexpr Instant kRateTimeMin_ms = 5000;
// A longer forecast says nothing, and could overflow.
constexpr double kForecastMax_s = 1e9;

std::int64_t seconds_for(std::uint64_t messages, double per_s) {
  return static_cast<std::int64_t>(std::ceil(std::min(static_cast<double>(messages) / per_s, kForecastMax_s)));
}

std::optional<std::int64_t> time_to_full(const broker::WaitingMessages& waiting, double growth_per_s,
                                         bool has_consumers) {
  // Without consumers, a queue that drops its oldest messages is meant to keep the newest ones.
  if (!waiting.room || (waiting.drops_when_full && !has_consumers)) return std::nullopt;
  if (*waiting.room == 0) return 0;
  if (growth_per_s <= 0) return std::nullopt;
  const std::int64_t left_s = seconds_for(*waiting.room, growth_per_s);
  // Once its messages begin to expire, they leave as fast as they have come.
  if (waiting.expires_in_s && *waiting.expires_in_s < left_s) return std::nullopt;
  return left_s;
}

}  // namespace

Backlog measure_backlog(const broker::Queue& queue, const broker::QueueStats& stats,
                        const broker::QueueTraffic* traffic, const Now& now) {
  const broker::WaitingMessages waiting = queue.waiting(now);
  const broker::QueueDescription description = queue.describe();
  Backlog backlog{.oldest_age_s = waiting.oldest_age_s};
  // A stream keeps what was read, so its length says nothing about its readers.
  if (description.stream_log != nullptr) return backlog;

  const broker::BacklogTrend trend = traffic == nullptr ? broker::BacklogTrend(now.instant_ms) : traffic->trend;
  const broker::BacklogTrend::Change change = trend.change(now.instant_ms);
  const bool has_consumers = stats.consumers != 0;
  const bool waits_by_design = waiting.are_held_back || description.awaits_retry;
  backlog.is_throttled = description.is_throttled;
  backlog.consumer_lag_s = has_consumers && !waits_by_design && !backlog.is_throttled ? waiting.oldest_age_s : 0;
  backlog.growth_per_s =
      1000.0 * static_cast<double>(change.messages) / static_cast<double>(std::max(change.within_ms, kRateTimeMin_ms));
  if (stats.ready == 0)
    backlog.time_to_empty_s = 0;
  else if (change.messages < 0)
    backlog.time_to_empty_s = seconds_for(stats.ready, -backlog.growth_per_s);
  backlog.time_to_full_s = time_to_full(waiting, backlog.growth_per_s, has_consumers);
  backlog.is_full = waiting.room == std::uint64_t{0};
  // A work queue may have the same arguments as a retry queue, but it has had consumers.
  const bool had_consumers =
      has_consumers || (traffic != nullptr && traffic->counts.now.deliver + traffic->counts.now.deliver_no_ack != 0);
  backlog.is_retry = !had_consumers && waiting.expires_in_s && waiting.has_dead_letter_target;
  if (stats.ready == 0 || backlog.is_retry || backlog.is_throttled) return backlog;

  const bool has_waited = waiting.oldest_age_s >= kBacklogPatience_s;
  const bool has_paused = trend.without_delivery_ms(now.instant_ms) >= kBacklogPatience_s * 1000;
  backlog.is_growing = has_waited && !waits_by_design && change.messages >= kGrowthMin;
  backlog.is_unread = has_waited && has_paused && !has_consumers;
  backlog.is_stalled = has_paused && has_consumers && !description.can_deliver;
  return backlog;
}

}  // namespace warren::manage
