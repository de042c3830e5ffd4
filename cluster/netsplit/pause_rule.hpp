// Decides when a node stops serving its clients and when it resumes (docs/internals/two-node-split.md).
#pragma once

#include <vector>

#include "base/time.hpp"
#include "cluster/netsplit/handling.hpp"
#include "cluster/netsplit/partial_netsplit.hpp"

namespace warren::cluster {

// Whether too few of `members` are reachable, so that the mode in `handling` requires this node to pause.
bool lacks_required_members(const NetsplitHandling& handling, const std::vector<MemberView>& members);

// Decides whether this node should pause, based on which members have been reachable and for how long. NetsplitHandler
// acts on the result.
class PauseRule {
 public:
  // A paused node resumes only after the required peers have been reachable for this long, so that a flapping link does
  // not admit clients only to disconnect them again.
  static constexpr Instant kReachableFor_ms = 300;

  explicit PauseRule(const DetectorSettings& settings = {}) : partial_for_ms_(partial_for_ms(settings)) {}

  // Returns whether this node should be paused now. `partial`: this node is one end of a partial netsplit.
  bool update(const NetsplitHandling& handling, const std::vector<MemberView>& members, bool partial, Instant now);

 private:
  Instant partial_for_ms_;
  bool paused_ = false;
  // Set if a partial netsplit caused the pause. The node still reaches a majority in that case, so it resumes only when
  // all members are reachable again.
  bool until_all_reachable_ = false;
  Instant partial_since_ = kNever;    // when the current partial netsplit began; kNever if there is none
  Instant reachable_since_ = kNever;  // when the paused node regained contact with the required members
};

}  // namespace warren::cluster
