// How the disk of a node responds, and the meter that finds that out.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <vector>

namespace warren::cluster {

struct DiskStatus {
  // The median of the recent small syncs of the WAL; 0: there were none.
  std::uint32_t sync_us = 0;
  // How long the disk has owed an answer beyond the time that its work should take, or has failed every write.
  // In the first ten seconds of an operation, a sync of another writer counts as an answer.
  std::uint32_t wait_ms = 0;
  // The last write of some writer has returned an error. Peers do not get this; they see the alarm that follows.
  bool has_errors = false;
  friend bool operator==(const DiskStatus&, const DiskStatus&) = default;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.sync_us);
    visit.number(2, self.wait_ms);
  }
};

// Several writers use a disk, each with one operation at a time. Times are on any monotonic clock.
class DiskMeter {
 public:
  using Time = std::int64_t;   // microseconds
  using Writer = std::size_t;  // a small number

  // The writer waits until this many bytes are durable.
  void begin(Writer writer, std::uint64_t bytes, Time now);
  // `is_wal_sync`: the duration counts for sync_us. A failure counts as a wait that lasts until the next success.
  void end(Writer writer, bool has_succeeded, bool is_wal_sync, Time now);
  DiskStatus status(Time now) const;

 private:
  static constexpr std::size_t kSamples = 15;
  static constexpr Time kNone = std::numeric_limits<Time>::max();

  struct Operation {
    Time began_at = kNone;       // kNone: none is running
    Time failing_since = kNone;  // kNone: the last one has succeeded
    std::uint64_t bytes = 0;
  };

  std::vector<Operation> writers_;
  std::array<Time, kSamples> durations_{};  // of the last small syncs
  std::size_t sync_count_ = 0;
  Time synced_at_{};
};

// Takes the pauses of a process out of DiskStatus::wait_ms. A sync cannot return while its process is paused, however
// fast the disk is. The thread that measures is paused too, so a late measurement reveals the pause.
class PauseFilter {
 public:
  // `period`: the intended time between two measurements.
  PauseFilter(DiskMeter::Time period, DiskMeter::Time now) : period_(period), measured_at_(now) {}

  // Returns the status with a wait that has grown by at most two periods since the last call.
  DiskStatus apply(DiskStatus measured, DiskMeter::Time now);

 private:
  DiskMeter::Time period_;
  DiskMeter::Time measured_at_;
  DiskMeter::Time wait_ = 0;
};

}  // namespace warren::cluster
