// Inputs that several components of the controller take. Each component's header has its own ones.
#pragma once

#include "base/ids.hpp"

namespace warren::cluster {

// A control message from another node.
template <class Message>
struct Received {
  NodeId from;
  Message message;
};

// Periodic, and soon after an event that may have changed something.
struct Update {};

// The process ends in order.
struct ProcessStops {};

// The catalog's list of nodes, or the state of one of them, has changed.
struct NodesChanged {};

// The configuration of the Raft group has changed.
struct GroupChanged {};

// This node reaches other nodes than before.
struct ReachabilityChanged {};

// After a forced recovery another Raft log replaces this node's log.
struct LogReplaced {
  bool is_dropped = false;  // entries of the old log may be missing in the new one, even applied ones
};

}  // namespace warren::cluster
