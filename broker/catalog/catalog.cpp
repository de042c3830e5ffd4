#include "broker/catalog/catalog.hpp"

#include <utility>

namespace warren::broker {

void Catalog::set_peers(PeerStates peers) {
  if (peers == peers_) return;
  peers_ = std::move(peers);
  invalidate_caches();
}

bool Catalog::node_reachable(NodeId id) const {
  const PeerState state = peer(id);
  return node_running(id) && !state.is_missing() && state.may_be_awaited();
}

bool Catalog::node_available(NodeId id) const {
  const NodeDefinition* found = node(id);
  return found != nullptr && (found->running || found->may_return) && peer(id).may_be_awaited();
}

bool Catalog::is_awaited(const QueueDefinition& queue) const {
  if (!has_numbered_publishes(queue) || node(queue.owner) == nullptr) return false;
  const bool is_replicated = queue.has_members() || !queue.mirrors.empty() || has_mirror_policy(queue.ref.id);
  return is_replicated && !peer(queue.owner).is_overdue;
}

void Catalog::set_cluster_state(const ClusterState& cluster_state) {
  // A new cluster mode means that a node has come or gone, so a cached route may lead to a queue that is about to end.
  if (cluster_state.reported != cluster_state_.reported) invalidate_caches();
  cluster_state_ = cluster_state;
}

}  // namespace warren::broker
