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
  std::uint32_t wait_ms = 0;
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

}  // namespace warren::cluster
