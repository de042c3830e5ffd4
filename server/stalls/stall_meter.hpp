// Decides whether the thread of a shard has stood still, and why. No I/O.
//
// A second thread takes samples of a shard that makes no progress. Each sample explains at most one period. Time that
// no sample explains counts as not scheduled: a pause of the process stops the sampling thread too.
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

  Instant progress_at = 0;  // its last progress, which identifies the stall
  State state = State::runnable;
  Instant cpu_ms = 0;  // the CPU time that it has used in the last period
};

// Counts the stalls of all shards of a node.
class StallMeter {
 public:
  static constexpr Instant kStall_ms = 250;
  static constexpr Instant kPeriod_ms = 50;           // between two samples
  static constexpr Instant kRemembered_ms = 300'000;  // see manage::StallCounts::last_long

  explicit StallMeter(ShardIndex shards) : explained_(shards) {}

  // The shard has made no progress for at least one period.
  void on_sample(ShardIndex shard, const ThreadSample& sample);
  // The shard has made its first progress since `progress_at`. Returns the line for the log. Requires: that is at least
  // kStall_ms ago.
  LogLine on_stall(ShardIndex shard, Instant progress_at, Instant now);
  manage::StallCounts counts(Instant now) const;

 private:
  struct Explained {
    Instant progress_at = kNever;
    manage::StallTimes times = {};
  };

  // Forgets the samples of an earlier stall.
  manage::StallTimes& explained_since(ShardIndex shard, Instant progress_at);

  std::vector<Explained> explained_;  // by shard
  manage::StallCounts counts_;
  Instant last_long_at_ = 0;
};

}  // namespace warren::server
