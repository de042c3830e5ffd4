// How often clients have returned the messages of a quorum queue (decision 64).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "base/ids.hpp"
#include "broker/queue/storage/types.hpp"

namespace warren::broker {

// Has only messages that were returned. Neighbours with equal counts share one entry.
class DeliveryCounts {
 public:
  // A checkpoint and a catch-up carry this many runs, in one record. Later messages then count from zero again.
  static constexpr std::size_t kSnapshotRunsMax = 65'536;

  // Zero: the message was never returned.
  std::uint32_t of(Position position) const;
  // Returns the first position with a count above `after`, or 0.
  Position next(Position after) const;
  void set(CountRun run);
  void erase(Position first, Position last);
  // Ascending.
  std::vector<CountRun> snapshot() const;
  void check_invariants() const;

 private:
  std::map<Position, CountRun> runs_;  // by last position; they do not overlap
};

}  // namespace warren::broker
