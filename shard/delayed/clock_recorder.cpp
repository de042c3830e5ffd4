#include "shard/delayed/clock_recorder.hpp"

#include <cstdlib>
#include <utility>

namespace warren::shard {
namespace {

// An idle shard notices a step of the wall clock within this time.
constexpr Instant kClockCheckEach_ms = 1000;
constexpr Instant kClockRoundEach_ms = 60'000;
constexpr std::size_t kReadingsPerStepMax = 1000;
// Each restart leaves a DelayClock further behind the wall clock, and only its reading records by how much. An
// estimated reading covers this many restarts.
constexpr std::int64_t kRestartsAssumed = 100;

// Returns false if the shard has no replica of the queue.
bool record_reading(QueueHost& queues, QueueId id, const Now& now, broker::WalRecordWriter& wal) {
  broker::QueueMessages* replica = nullptr;
  if (queues.has_any(id)) queues.for_each_paged(id, [&](broker::PagedMessages& last) { replica = &last.messages; });
  if (replica == nullptr) return false;
  replica->record_clock(now, wal);
  return true;
}

}  // namespace

void replace_lost_reading(broker::RecoveredQueue& replica, const Now& now) {
  if (replica.meta.clock || (replica.chunks.empty() && replica.messages.empty())) return;
  const std::int64_t lag_ms = kRestartsAssumed * broker::DelayClock::kTolerance_ms;
  replica.meta.clock = broker::ClockReading{.own_ms = now.wall_ms() - lag_ms, .wall_ms = now.wall_ms()};
}

void ClockRecorder::record(QueueHost& queues, const Now& now, broker::WalRecordWriter& wal) {
  const std::int64_t lead_ms = now.wall_ms() - now.instant_ms;
  const bool has_stepped = 2 * std::abs(lead_ms - wall_lead_ms_) >= broker::DelayClock::kTolerance_ms;
  if (has_stepped) wall_lead_ms_ = lead_ms;
  if (has_stepped || now.instant_ms >= next_round_) {
    round_.assign(replicas_.begin(), replicas_.end());
    next_round_ = now.instant_ms + kClockRoundEach_ms;
  }
  for (const QueueId id : std::exchange(added_, {}))
    if (record_reading(queues, id, now, wal)) replicas_.insert(id);
  for (std::size_t left = kReadingsPerStepMax; left > 0 && !round_.empty(); --left, round_.pop_back())
    if (!record_reading(queues, round_.back(), now, wal)) replicas_.erase(round_.back());
  if (!round_.empty() || deadline_ <= now.instant_ms)
    deadline_ = now.instant_ms + (round_.empty() ? kClockCheckEach_ms : 0);
}

}  // namespace warren::shard
