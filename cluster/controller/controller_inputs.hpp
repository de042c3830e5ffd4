// Inputs shared by several components of the controller. An input for just one component is in that component's header.
#pragma once

#include "base/ids.hpp"

namespace warren::cluster {

// A control message from another node.
template <class Message>
struct Received {
  NodeId from;
  Message message;
};

// Lets a component re-evaluate its state. Sent periodically, and soon after any event that may affect it.
struct Update {};

// This process has just started.
struct ProcessStarts {};

// This process has begun a graceful shutdown.
struct ProcessStops {};

// The catalog's list of nodes, or the state of one of them, has changed.
struct NodesChanged {};

// The configuration of the Raft group has changed.
struct GroupChanged {};

// The set of nodes that this node can reach has changed.
struct ReachabilityChanged {};

// Another Raft log has replaced this node's log, because of a forced recovery.
struct LogReplaced {
  bool is_dropped = false;  // the old log was discarded, so the new one may lack even applied entries
};

}  // namespace warren::cluster
