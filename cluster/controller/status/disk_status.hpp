// The responsiveness of a node's disk, and the meter that measures it.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <vector>

namespace warren::cluster {

struct DiskStatus {
  // The median duration of recent small fsyncs of the WAL; 0 if there were none.
  std::uint32_t sync_us = 0;
  // How long a disk operation has been overdue, beyond the time expected for its size, or how long writes have been
  // failing. During an operation's first ten seconds, a completed fsync by another writer restarts this time.
  std::uint32_t wait_ms = 0;
  // Whether the last write of any writer failed. This flag is not sent to peers; they see the resulting alarm.
  bool has_errors = false;
  friend bool operator==(const DiskStatus&, const DiskStatus&) = default;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.sync_us);
    visit.number(2, self.wait_ms);
  }
};

// Computes a DiskStatus from the operations of several writers, each of which runs one operation at a time. Times may
// come from any monotonic clock.
class DiskMeter {
 public:
  using Time = std::int64_t;   // microseconds
  using Writer = std::size_t;  // identifies a writer, as a small index

  // Records that the writer has begun an operation that makes `bytes` bytes durable.
  void begin(Writer writer, std::uint64_t bytes, Time now);
  // Records the end of the writer's operation. `is_wal_sync`: its duration is a sample for DiskStatus::sync_us. A
  // failure counts as a wait that lasts until the writer's next success.
  void end(Writer writer, bool has_succeeded, bool is_wal_sync, Time now);
  DiskStatus status(Time now) const;

 private:
  static constexpr std::size_t kSamples = 15;
  static constexpr Time kNone = std::numeric_limits<Time>::max();

  struct Operation {
    Time began_at = kNone;       // when the running operation began; kNone if none is running
    Time failing_since = kNone;  // when the writer's operations began to fail; kNone if the last one succeeded
    std::uint64_t bytes = 0;
  };

  std::vector<Operation> writers_;
  std::array<Time, kSamples> durations_{};  // ring buffer with the durations of the latest small fsyncs
  std::size_t sync_count_ = 0;
  Time synced_at_{};
};

// Excludes pauses of the whole process from DiskStatus::wait_ms. An fsync cannot return while its process is paused,
// however fast the disk is. The measuring thread is paused too, so a late measurement reveals the pause.
class PauseFilter {
 public:
  // `period`: the intended time between two measurements.
  PauseFilter(DiskMeter::Time period, DiskMeter::Time now) : period_(period), measured_at_(now) {}

  // Returns `measured`, with `wait_ms` capped so that it grows by at most two periods per call.
  DiskStatus apply(DiskStatus measured, DiskMeter::Time now);

 private:
  DiskMeter::Time period_;
  DiskMeter::Time measured_at_;
  DiskMeter::Time wait_ = 0;
};

}  // namespace warren::cluster
