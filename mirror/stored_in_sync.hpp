// The in-sync set of a classic queue, as recovery has found it on the disk of the owner.
#pragma once

#include <vector>

#include "base/ids.hpp"

namespace warren::mirror {

// The catalog of the cluster empties the set when the nodes restart. But the election of a damaged owner must know on
// which mirrors its last confirms have waited.
//
// A ram node has only a part of the catalog on its disk, and damage can take later records of the queue. Recovery
// reports no set in these cases.
struct StoredInSync {
  std::vector<NodeId> nodes;
};

}  // namespace warren::mirror
