// Detects when a shard's thread has stalled, and why. No I/O.
//
// A second thread samples a shard that makes no progress. Each sample explains at most one period. Time that no sample
// explains counts as not scheduled, because a pause of the process stops the sampling thread too.
#pragma once

#include <cstdint>
#include <vector>

#include "base/ids.hpp"
#include "base/log_line.hpp"
#include "base/time.hpp"
#include "manage/protocol/status.hpp"

namespace warren::server {

// The state of the thread of a shard at one instant.
struct ThreadSample {
  enum class State : std::uint8_t { runnable, waits_for_file, waits_for_thread };

  Instant progress_at = 0;  // the time of the thread's last progress, which identifies the stall
  State state = State::runnable;
  Instant cpu_ms = 0;  // the CPU time that the thread used in the last period
};

// Counts the stalls of all shards of a node.
class StallMeter {
 public:
  static constexpr Instant kStall_ms = 250;
  static constexpr Instant kPeriod_ms = 50;           // the time between two samples
  static constexpr Instant kRemembered_ms = 300'000;  // how long counts() reports the last long stall

  explicit StallMeter(ShardIndex shards) : explained_(shards) {}

  // Records a sample of a shard that has made no progress for at least one period.
  void on_sample(ShardIndex shard, const ThreadSample& sample);
  // Records a stall that began at `progress_at` and has just ended. Returns the log line. Requires: it lasted at least
  // kStall_ms.
  LogLine on_stall(ShardIndex shard, Instant progress_at, Instant now);
  manage::StallCounts counts(Instant now) const;

 private:
  struct Explained {
    Instant progress_at = kNever;
    manage::StallTimes times = {};
  };

  // Returns the time that samples have attributed to each cause of the stall that began at `progress_at`, discarding
  // samples of an earlier stall.
  manage::StallTimes& explained_since(ShardIndex shard, Instant progress_at);

  std::vector<Explained> explained_;  // the sampled causes of each shard's latest stall, indexed by shard
  manage::StallCounts counts_;
  Instant last_long_at_ = 0;
};

}  // namespace warren::server
