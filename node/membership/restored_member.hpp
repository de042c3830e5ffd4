// A member that was restored from a backup has old copies of its mirrored queues (decision 49).
//
// The catalog may still list it as their owner or as in sync, for example after a power loss of all nodes. It must give
// up these roles before it serves, or its copies would replace newer ones.
#pragma once

#include <vector>

#include "broker/catalog/catalog.hpp"

namespace warren::node {

struct Resignation {
  std::vector<broker::Command> commands;  // the next ones; repeating them does no harm
  bool is_complete = true;                // false without commands: all mirrors of a queue are down
};

// Requires: the catalog is up to date.
Resignation resign_from_queues(const broker::Catalog& catalog, NodeId self);

}  // namespace warren::node
