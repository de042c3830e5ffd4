// Separates the queues of a route that can answer from those for which this node no longer waits.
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
  std::size_t ending = 0;             // how many of `queues` have probably ended with their node
  bool has_numbered = false;          // publishes to at least one of `queues` are numbered
  bool are_numbered = false;          // publishes to all of `queues` are numbered
  bool may_lack_queues = false;       // the route is empty, but this node's definitions may be out of date

  // Whether a mandatory message must be returned.
  bool is_unroutable() const { return queues.size() == ending; }
  // Whether the publish must be nacked, because a confirm would promise more than this node knows.
  bool must_reject() const { return !unavailable.empty() || may_lack_queues; }
};

// Whether the node answers, now or after a wait (Catalog::node_available). `self` always does.
inline bool is_available(const Catalog& catalog, NodeId node, NodeId self) {
  return node == self || catalog.node_available(node);
}

// Fills `targets` for a route. The result is valid for one revision of the catalog. A single node needs no lookups.
void resolve_targets(const Catalog& catalog, NodeId self, std::span<const QueueRef> route, RouteTargets& targets);
// Like resolve_targets(), for a route that was computed earlier, since when the slots of partitioned queues may have
// moved.
void resolve_buffered(const Catalog& catalog, NodeId self, const Message& message, std::span<QueueRef> route,
                      RouteTargets& targets);

}  // namespace warren::broker::session
