#include "server/stalls/stall_meter.hpp"

#include <fmt/core.h>

#include <algorithm>

namespace warren::server {

manage::StallTimes& StallMeter::explained_since(ShardIndex shard, Instant progress_at) {
  if (explained_[shard].progress_at != progress_at) explained_[shard] = {progress_at};
  return explained_[shard].times;
}

void StallMeter::on_sample(ShardIndex shard, const ThreadSample& sample) {
  manage::StallTimes& times = explained_since(shard, sample.progress_at);
  switch (sample.state) {
    // A paused virtual machine may charge the whole pause to the thread that was running.
    case ThreadSample::State::runnable: times.step_ms += std::clamp<Instant>(sample.cpu_ms, 0, kPeriod_ms); break;
    case ThreadSample::State::waits_for_file: times.file_ms += kPeriod_ms; break;
    case ThreadSample::State::waits_for_thread: times.step_ms += kPeriod_ms; break;
  }
}

LogLine StallMeter::on_stall(ShardIndex shard, Instant progress_at, Instant now) {
  manage::StallTimes stall = explained_since(shard, progress_at);
  stall.unscheduled_ms = std::max<Instant>(now - progress_at - stall.total_ms(), 0);
  ++counts_.count;
  counts_.times.step_ms += stall.step_ms;
  counts_.times.file_ms += stall.file_ms;
  counts_.times.unscheduled_ms += stall.unscheduled_ms;
  const bool is_long = stall.total_ms() >= manage::StallCounts::kLong_ms;
  if (is_long) {
    counts_.last_long = stall;
    last_long_at_ = now;
  }
  return {fmt::format("shard {}: stalled for {} ms: it was {}", shard, stall.total_ms(), stall.cause()),
          is_long ? LogLevel::warning : LogLevel::notice};
}

manage::StallCounts StallMeter::counts(Instant now) const {
  manage::StallCounts counts = counts_;
  if (now - last_long_at_ >= kRemembered_ms) counts.last_long.reset();
  return counts;
}

}  // namespace warren::server
