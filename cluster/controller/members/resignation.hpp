// Which voters resign when nodes stop in order, so that the remaining ones keep a majority (decision 54).
//
// If two of three nodes simply stopped, the third one could commit nothing, not even its own stop. So before the
// majority is lost, voters become learners, one at a time. The first stop changes nothing, because two voters of three
// remain. At the second one, first the node that is gone resigns, and then the one that is stopping; the third node is
// the only voter then.
//
// Every node computes the plan from its own view: the leader carries it out, and a stopping voter stays until there is
// none. A wrong view costs availability only, because each resignation is an ordinary membership change of Raft.
#pragma once

#include <vector>

#include "cluster/controller/cluster_view.hpp"

namespace warren::cluster {

struct ResignationPlan {
  // The disc voter that remains and must lead. None: no voter has to resign, or none can.
  NodeId leader = {};
  // Any one of these may resign next. Empty while a stopping voter still hands over its queues.
  std::vector<NodeId> next = {};

  explicit operator bool() const { return static_cast<bool>(leader); }
};

ResignationPlan plan_resignations(const ClusterView& view);

// Whether the member is a disc voter that is reachable and does not stop.
bool is_staying_disc_voter(const raft::Member& member, const ClusterView& view);

}  // namespace warren::cluster
