// Carries out a force_boot or a `forget_cluster_node --offline` that an operator has requested before the node started.
// No I/O.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "base/log_line.hpp"
#include "cluster/membership/membership_view.hpp"

namespace warren::cluster {

// Effects, in the order in which the driver carries them out.
struct ForcedBootEffects {
  LogLines log;
  bool force_recovery = false;
  std::vector<broker::RemoveNode> removals;  // the node removals that the driver must propose
  bool is_finished = false;  // the force_boot request has served its purpose, and must not affect the next start
};

// Carries out a force_boot that was requested before the node started. The request may be old, or be repeated at every
// start, so the other nodes may well be running. A forced recovery could then discard changes that they have committed.
// The node therefore tries to start normally first, and forces a recovery only if it finds no leader and no reachable
// node has a newer log.
class ForcedBoot {
 public:
  // The wait for a leader after an explicit request: enough to reach running nodes and hold an election.
  static constexpr Instant kWait_ms = 3000;
  // The wait for a leader if the node is configured to force every start. The other nodes are then probably starting
  // too.
  static constexpr Instant kWaitAtEveryStart_ms = 15'000;

  // `removals`: the members to forget once the cluster can commit changes.
  ForcedBoot(Instant wait_ms, std::vector<broker::RemoveNode> removals)
      : wait_ms_(wait_ms), removals_(std::move(removals)) {}

  // Decides whether to force the recovery or propose the removals now. Call it a few times a second, until it reports
  // `is_finished`.
  void step(const MembershipView& view, Instant now, ForcedBootEffects& effects);
  // Whether another node has prevented the forced recovery at least once.
  bool is_refused() const { return has_logged_refusal_; }

 private:
  bool must_force(const MembershipView& view, Instant now, LogLines& log);

  Instant wait_ms_;
  std::vector<broker::RemoveNode> removals_;  // the node removals that are not proposed yet
  Instant leaderless_since_ = kNever;
  bool has_forced_ = false;
  bool has_logged_refusal_ = false;
};

}  // namespace warren::cluster
