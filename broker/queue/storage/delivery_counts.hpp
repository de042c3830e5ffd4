// How many times clients have requeued each message of a queue that counts deliveries (decision 64).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "base/ids.hpp"
#include "broker/queue/storage/types.hpp"

namespace warren::broker {

// The delivery counts of requeued messages; other messages have no entry. Adjacent positions with equal counts share
// one entry, called a run.
class DeliveryCounts {
 public:
  // The maximum number of runs (ranges of equal counts) in the single record that a checkpoint or a replica's catch-up
  // transfers. The delivery counts of messages beyond these runs restart at zero.
  static constexpr std::size_t kSnapshotRunsMax = 65'536;

  // The special delivery count that marks a message as rejected without requeue.
  static constexpr std::uint32_t kRejected = UINT32_MAX;

  // Returns the delivery count of the message at `position`, or zero if the message was never requeued.
  std::uint32_t of(Position position) const;
  // Returns the first position above `after` that has a delivery count, or 0 if there is none.
  Position next(Position after) const;
  void set(CountRun run);
  void erase(Position first, Position last);
  // Returns the first kSnapshotRunsMax runs of equal delivery counts, sorted by position.
  std::vector<CountRun> snapshot() const;
  void check_invariants() const;

 private:
  std::map<Position, CountRun> runs_;  // non-overlapping runs of equal counts, keyed by their last position
};

}  // namespace warren::broker
