// Decides when a node stops serving its clients and when it resumes (decision 19).
#pragma once

#include <vector>

#include "base/time.hpp"
#include "cluster/partition/handling.hpp"
#include "cluster/partition/partial_partition.hpp"

namespace warren::cluster {

class PauseRule {
 public:
  // Peers must be reachable for this time before clients may return.
  static constexpr Instant kReachableFor_ms = 300;

  explicit PauseRule(const DetectorSettings& settings = {}) : partial_for_ms_(partial_for_ms(settings)) {}

  // Returns whether this node should be paused now.
  bool update(const PartitionHandling& handling, const std::vector<MemberView>& members, bool partial, Instant now);

 private:
  bool lacks_required_members(const PartitionHandling& handling, const std::vector<MemberView>& members) const;

  Instant partial_for_ms_;
  bool paused_ = false;
  bool until_all_reachable_ = false;  // resume only when all members are back
  Instant partial_since_ = kNever;
  Instant reachable_since_ = kNever;
};

}  // namespace warren::cluster
