// The catalog as a shard sees it: the replicated metadata of the cluster, and what this node knows about itself and
// its peers. Every shard has its own copy.
#pragma once

#include "broker/catalog/cluster_mode.hpp"
#include "broker/catalog/peer_state.hpp"
#include "broker/catalog/replicated_catalog.hpp"
#include "broker/queue/route_basis.hpp"

namespace warren::broker {

// Adds this node's local knowledge to the replicated catalog. No command changes that knowledge, no snapshot contains
// it, and reset() keeps it.
class Catalog : public ReplicatedCatalog {
 public:
  // Sets what this node knows about its peers. Invalidates cached routes if anything has changed.
  void set_peers(PeerStates peers);
  const PeerStates& peers() const { return peers_; }
  PeerState peer(NodeId id) const { return state_of(peers_, id); }

  // Whether the node can respond to requests: it is running, and this node has recently received messages from it.
  bool node_reachable(NodeId id) const;
  // Whether clients may use the node: it is reachable, or clients are waiting for it to become reachable again. Batches
  // for such a node are delayed, but not lost (decision 33).
  bool node_available(NodeId id) const;
  // Whether the queue is transient and its owner's process seems to have ended, so that it will probably be deleted.
  bool is_ending(const QueueDefinition& queue) const { return !queue.durable && peer(queue.owner).is_ending; }
  // Whether clients wait for this queue even if its owner is not available. They do if the queue is replicated, so that
  // it serves again when the owner or a majority returns, and the owner has not been absent for the wait limit.
  bool is_awaited(const QueueDefinition& queue) const;

  // Sets the cluster state, which determines what this node may do. Invalidates cached routes if the mode changes.
  void set_cluster_state(const ClusterState& cluster_state);
  const ClusterState& cluster_state() const { return cluster_state_; }

  // Returns the tag to store with a route that is computed now. It records whether the catalog is known to be current.
  RouteBasis route_basis(Instant now) const {
    return cluster_state_.is_stale(now) ? RouteBasis() : RouteBasis::current_in(counters().generations.current());
  }
  // Returns whether a missing queue is known to have been deleted after the route that names it was computed.
  Absence explain_absence(RouteBasis route) const { return route.explain_absence(counters().generations.current()); }

 private:
  PeerStates peers_;
  ClusterState cluster_state_;
};

}  // namespace warren::broker
