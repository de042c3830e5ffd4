// The in-sync set of a classic queue, as recovery found it on the owner's disk.
#pragma once

#include <vector>

#include "base/ids.hpp"

namespace warren::mirror {

// The last in-sync set that a classic queue's owner stored on disk. The cluster's catalog clears the set when nodes
// restart, but the election of an owner with a damaged replica must know which mirrors its last confirms waited for.
//
// Recovery reports no set on a ram node, which stores only part of the catalog, or if damage may have destroyed later
// records of the queue.
struct StoredInSync {
  std::vector<NodeId> nodes;
};

}  // namespace warren::mirror
