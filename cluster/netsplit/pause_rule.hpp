// Decides when a node stops serving its clients and when it resumes (decision 19).
#pragma once

#include <vector>

#include "base/time.hpp"
#include "cluster/netsplit/handling.hpp"
#include "cluster/netsplit/partial_netsplit.hpp"

namespace warren::cluster {

// Only the rule, as a function of which members this node reaches over time. NetsplitHandler acts on the result.
class PauseRule {
 public:
  // The required peers must be reachable for this time before clients may return, so that a connection that comes and
  // goes does not let them in only to close them again.
  static constexpr Instant kReachableFor_ms = 300;

  explicit PauseRule(const DetectorSettings& settings = {}) : partial_for_ms_(partial_for_ms(settings)) {}

  // Returns whether this node should be paused now. `partial`: it is one end of a partial netsplit.
  bool update(const NetsplitHandling& handling, const std::vector<MemberView>& members, bool partial, Instant now);

 private:
  bool lacks_required_members(const NetsplitHandling& handling, const std::vector<MemberView>& members) const;

  Instant partial_for_ms_;
  bool paused_ = false;
  // The pause is for a partial netsplit. The node reaches a majority then, so that cannot be the condition to resume;
  // it resumes only when all members are back.
  bool until_all_reachable_ = false;
  Instant partial_since_ = kNever;    // kNever: there is no partial netsplit
  Instant reachable_since_ = kNever;  // since when a paused node reaches the required members
};

}  // namespace warren::cluster
