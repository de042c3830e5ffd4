// Settings for the queue moves that the planner makes automatically, and their timing (docs/guides/growing.md). Only
// the settings of the current Raft leader take effect.
#pragma once

#include <cstddef>

#include "base/time.hpp"

namespace warren::cluster {

struct PlacementSettings {
  // Whether the planner restores missing members and balances the owners of queues with members on its own. If false,
  // it acts only on an operator's request.
  bool is_automatic = true;
  bool replaces_members = true;  // replace queue members whose node has been down for `replace_after_ms`
  bool rebalances = false;       // also move replicas automatically until all nodes have an even share
  // The planner waits this long after a node changes state, because nodes often start or stop one after another.
  Instant trigger_interval_ms = 10'000;
  Instant interval_ms = 3'600'000;  // time between planning rounds while nothing changes
  Instant replace_after_ms = 900'000;
  std::size_t target_group_size = 0;  // every quorum queue should have at least this many members

  // A node that has just returned may fail again, so it must be healthy for this long before it is given queues to own.
  Instant owners_after_ms() const { return 6 * trigger_interval_ms; }
};

}  // namespace warren::cluster
