// What a node knows about another node (decision 33). Its controller determines this, and gives it to every shard.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "base/ids.hpp"

namespace warren::broker {

struct PeerState {
  // The peer's state as the cluster has committed it.
  enum class Committed : std::uint8_t {
    running,
    down,   // the peer's replicated queues have failed over, but its process may return with its other queues
    ended,  // the peer's process is gone, and so are its transient queues
  };
  // The peer's state as this node has observed it. Observing needs no majority, so clients never wait for a commit that
  // cannot happen.
  enum class Observed : std::uint8_t {
    responsive,
    unresponsive,  // the peer has not answered for a while
    failed,        // the peer's process seems to have ended, or the wait limit has passed
  };

  NodeId node;
  Committed committed = Committed::running;
  Observed observed = Observed::responsive;
  bool is_ending = false;  // the peer's process seems to have ended, so its transient queues will probably be deleted
  // The peer has been absent for the wait limit, so clients stop waiting for its replicated queues.
  bool is_overdue = false;
  bool seems_gone = false;  // the peer is down and its port has refused connections for a while; implies `is_ending`

  friend bool operator==(const PeerState&, const PeerState&) = default;

  // Whether the catalog lists the peer as running, but elections and the majorities of queues must treat it as down.
  bool is_missing() const { return committed == Committed::running && observed != Observed::responsive; }
  // Whether clients and batches may still wait for the peer.
  bool may_be_awaited() const { return observed != Observed::failed; }
};

// The peers about which a node has observed something, in order of their ids. All others are responsive.
using PeerStates = std::vector<PeerState>;

inline PeerState state_of(const PeerStates& peers, NodeId node) {
  const auto found = std::ranges::find(peers, node, &PeerState::node);
  return found == peers.end() ? PeerState{node} : *found;
}

}  // namespace warren::broker
