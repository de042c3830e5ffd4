// Splits the queues of a route into available queues and queues that this node no longer waits for.
#pragma once

#include <span>
#include <vector>

#include "base/ids.hpp"
#include "broker/catalog/catalog.hpp"

namespace warren::broker::session {

struct RouteTargets {
  std::vector<QueueRef> queues;
  std::vector<NodeId> remote_nodes;   // distinct other nodes whose loss would reject the publish
  std::vector<QueueRef> unavailable;  // the route's queues that are not in `queues`
  std::size_t ending = 0;  // how many of `queues` are probably gone, because their node's process seems to have ended
  bool has_numbered = false;     // at least one of `queues` gets numbered publishes, which are resent after a failover
  bool are_numbered = false;     // all of `queues` get numbered publishes, which are resent after a failover
  bool may_lack_queues = false;  // the route is empty, but this node's definitions may be out of date

  // Whether a mandatory message must be returned.
  bool is_unroutable() const { return queues.size() == ending; }
  // Whether the publish must be nacked, because a confirm would promise more than this node knows.
  bool must_reject() const { return !unavailable.empty() || may_lack_queues; }
};

// Whether the node can be expected to answer, now or after a wait (Catalog::node_available). Always true for `self`.
inline bool is_available(const Catalog& catalog, NodeId node, NodeId self) {
  return node == self || catalog.node_available(node);
}

// Sorts the route's queues into `targets` by availability. The result is valid for one revision of the catalog. A
// single-node cluster needs no lookups.
void resolve_targets(const Catalog& catalog, NodeId self, std::span<const QueueRef> route, RouteTargets& targets);
// Like resolve_targets(), for a route that was computed earlier. Allows for slots of partitioned queues that have moved
// to another partition since then.
void resolve_buffered(const Catalog& catalog, NodeId self, const Message& message, std::span<QueueRef> route,
                      RouteTargets& targets);

}  // namespace warren::broker::session
