// The work that the planner does without being asked, and its times (docs/guides/growing.md). The settings of the
// leader count.
#pragma once

#include <cstddef>

#include "base/time.hpp"

namespace warren::cluster {

struct PlacementSettings {
  // It restores missing members, and evens out the owners of queues with members. Otherwise it acts only on request.
  bool is_automatic = true;
  bool replaces_members = true;  // whose node has been down for `replace_after_ms`
  bool rebalances = false;       // it also moves copies until the shares of the nodes are even
  // It waits this long after a node has changed, because nodes often start or stop one after another.
  Instant trigger_interval_ms = 10'000;
  Instant interval_ms = 3'600'000;  // between its rounds while nothing changes
  Instant replace_after_ms = 900'000;
  std::size_t target_group_size = 0;  // every quorum queue should have at least this many members

  // A node that has just returned may fail again, so it must be well for this time before it gets queues to own.
  Instant owners_after_ms() const { return 6 * trigger_interval_ms; }
};

}  // namespace warren::cluster
