// The peers that a node cannot use at present, as its controller reports them to its shards (decision 33).
#pragma once

#include <vector>

#include "base/ids.hpp"

namespace warren::cluster {

// The lists are in order of identity, and have no node whose process has ended according to the catalog.
struct AbsentPeers {
  // Listed as running, but unable to answer for a while. Majorities and elections count them as if they were down.
  std::vector<NodeId> unreachable = {};
  // Clients wait for these no longer: the process seems to have ended, or the wait limit has passed.
  std::vector<NodeId> given_up = {};
  // Their processes have just seemed to end. The catalog is about to delete their transient queues.
  std::vector<NodeId> ending = {};

  friend bool operator==(const AbsentPeers&, const AbsentPeers&) = default;
};

}  // namespace warren::cluster
