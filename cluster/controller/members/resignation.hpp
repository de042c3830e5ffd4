// Decides which voters resign when nodes shut down gracefully, so that the remaining voters keep a majority (decision
// 54).
//
// If two of three nodes simply stopped, the third could commit nothing, not even its own stop. So before the majority
// is lost, voters become learners, one at a time. The first stop changes nothing, because two of three voters remain.
// At the second stop, the node that is already gone resigns first, and then the node that is stopping, which leaves the
// third node as the only voter.
//
// Every node computes the plan from its own view: the leader carries it out, and a stopping voter keeps running until
// the plan is empty. A wrong view costs only availability, because each resignation is an ordinary Raft membership
// change.
#pragma once

#include <vector>

#include "cluster/controller/cluster_view.hpp"

namespace warren::cluster {

struct ResignationPlan {
  // The disc voter that remains and must lead. None: no voter has to resign, or none can.
  NodeId leader = {};
  // The voters that may resign next, in any order. Empty while a stopping voter is still handing over its queues.
  std::vector<NodeId> next = {};

  explicit operator bool() const { return static_cast<bool>(leader); }
};

ResignationPlan plan_resignations(const ClusterView& view);

// Whether the member is a disc voter that is reachable and not shutting down.
bool is_staying_disc_voter(const raft::Member& member, const ClusterView& view);

}  // namespace warren::cluster
