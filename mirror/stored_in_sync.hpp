// The in-sync set of a classic queue, as recovery has found it on the disk of the owner.
#pragma once

#include <cstdint>
#include <vector>

#include "base/ids.hpp"

namespace warren::mirror {

// The catalog of the cluster empties the set when the nodes restart. But the election of a damaged owner must know on
// which mirrors its last confirms have waited.
//
// A ram node has only a part of the catalog on its disk, and damage can take later records of the queue. Such a set
// still shows who was *not* in sync, unless a mirror has entered it since
// (broker::QueueDefinition::last_synced_version).
struct StoredInSync {
  std::vector<NodeId> nodes;
  std::uint64_t mirrors_version = 0;  // of the queue in the same record
  bool is_latest = false;             // the disk cannot have lost a later record
};

}  // namespace warren::mirror
