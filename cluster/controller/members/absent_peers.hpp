// The peers that a node cannot use at present, as its controller reports them to its shards (decision 33).
#pragma once

#include <vector>

#include "base/ids.hpp"

namespace warren::cluster {

// The peers that this node cannot use at present. Each list is sorted by node id. All but the last omit nodes whose
// process has ended according to the catalog.
struct AbsentPeers {
  // Peers that the catalog lists as running, but that have been unable to answer for a while. Queue majorities and
  // elections treat them as down.
  std::vector<NodeId> unreachable = {};
  // Peers that clients no longer wait for: the process seems to have ended, or the wait limit has passed.
  std::vector<NodeId> given_up = {};
  // Peers whose process seems to have just ended. The catalog is about to delete their transient queues.
  std::vector<NodeId> ending = {};
  // Peers that have been absent for the wait limit. Until then, clients wait for their replicated queues.
  std::vector<NodeId> overdue = {};

  friend bool operator==(const AbsentPeers&, const AbsentPeers&) = default;
};

}  // namespace warren::cluster
