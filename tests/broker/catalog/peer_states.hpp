// Builds and reads the peer states of a catalog, for tests.
#pragma once

#include <vector>

#include "broker/catalog/peer_state.hpp"

namespace warren::broker::testing {

inline PeerStates running_peers(const std::vector<NodeId>& nodes, PeerState::Observed observed) {
  PeerStates peers;
  for (const NodeId node : nodes) peers.push_back({.node = node, .observed = observed});
  return peers;
}

inline PeerStates unresponsive(const std::vector<NodeId>& nodes) {
  return running_peers(nodes, PeerState::Observed::unresponsive);
}

inline PeerStates failed(const std::vector<NodeId>& nodes) { return running_peers(nodes, PeerState::Observed::failed); }

inline std::vector<NodeId> failed_nodes(const PeerStates& peers) {
  std::vector<NodeId> nodes;
  for (const PeerState& peer : peers)
    if (!peer.may_be_awaited()) nodes.push_back(peer.node);
  return nodes;
}

}  // namespace warren::broker::testing
