// Detects failed nodes in two steps (docs/internals/failover.md, step 1). A peer without heartbeats is *unreachable*
// for this node. That alone may be this node's own fault, so every node is an *observer* and reports its view with its
// heartbeats. Only when a majority reports a node as unreachable does the detector propose to mark it as *down*. This
// follows Redis Sentinel's subjective and objective failures.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"

namespace warren::cluster {

struct DetectorSettings {
  Instant heartbeat_ms = 100;
  Instant down_after_ms = 1000;  // a peer is unreachable after this time without a message

  // A peer is *unresponsive* after this time without a message. It is not unreachable yet, but it no longer counts as
  // evidence that a connection works.
  Instant unresponsive_after_ms() const { return 3 * heartbeat_ms; }
  // How long a node must have sent nothing before an irreversible decision about it is made, even if its port refuses
  // connections. The margin gives a process time to restart, or a broken connection time to reconnect.
  Instant failed_after_ms() const { return down_after_ms + 400; }
};

// ---- inputs ----

// The current cluster members, this node included; the detector drops all other nodes. At most limits::kMembersMax.
struct ClusterMembers {
  std::vector<NodeId> members;
};
// A message of any kind arrived from the node.
struct MessageReceived {
  NodeId node;
};
// The node's port refuses connections. The detector marks the node unreachable without waiting for the timeout, and
// reports that to the other nodes at once.
struct ConnectionRefused {
  NodeId node;
};
// Another node's view, which it sends with every heartbeat: the nodes that it cannot reach, and the nodes that it has
// not heard from recently (`unresponsive`).
struct ObserverReport {
  NodeId observer;
  std::vector<NodeId> unreachable;
  std::vector<NodeId> unresponsive = {};
  // The nodes that the observer monitors; empty: all nodes. The report says nothing about any other node, such as one
  // that the observer knows to be removed.
  std::vector<NodeId> peers = {};
};
// Whether a node is down. As an input, this is the state that the controller has committed. As an effect, it is a
// proposed state, which the detector repeats until it is committed.
struct NodeLiveness {
  NodeId node;
  bool down = false;
};
struct DetectorTick {};

using DetectorInput =
    std::variant<ClusterMembers, MessageReceived, ConnectionRefused, ObserverReport, NodeLiveness, DetectorTick>;

// ---- effects ----

struct DetectorEffects {
  std::vector<NodeId> heartbeats;  // the nodes that must be sent a heartbeat now, with `report`
  // The nodes that this node cannot reach, to be sent to all peers. Set with every heartbeat and when the list changes.
  std::optional<std::vector<NodeId>> report;
  std::vector<NodeId> became_unreachable;
  std::vector<NodeId> became_reachable;
  // The changes of node liveness that a majority of observers reports and the controller has not committed. Repeated
  // with every heartbeat.
  std::vector<NodeLiveness> proposals;
  Instant wake_at = kNever;
};

// Whether an observer can reach a node. `reachable` needs recent evidence: the result is `unknown` while the observer
// has not heard from the node recently, or this node has not heard from the observer. Otherwise a node that has just
// crashed, and has not yet timed out on a third node, would look like one end of a partial netsplit.
enum class Reachability : std::uint8_t { unknown, reachable, unreachable };

// One node's view of its peers, and the peers' own views. A state machine without a clock or a network: the caller
// passes every message as a sign of life, sends the heartbeats that the effects ask for, and passes a DetectorTick at
// `wake_at`. Every node computes proposals; only the leader uses them.
class FailureDetector {
 public:
  FailureDetector(NodeId self, DetectorSettings settings, Instant now);

  void step(const DetectorInput& input, Instant now, DetectorEffects& effects);

  const DetectorSettings& settings() const { return settings_; }
  bool is_unreachable(NodeId node) const;
  std::vector<NodeId> peers() const;
  // The peers that are not unreachable yet, but have sent nothing recently, or nothing since this process started.
  std::vector<NodeId> unresponsive_peers() const;
  // Whether nothing has arrived from the peer after `time`.
  bool is_unresponsive_since(NodeId node, Instant time) const;
  // Whether a majority of all members reports the node as unreachable (if `down` is true) or as reachable (if false).
  bool majority_reports(NodeId node, bool down) const;
  // Whether this node cannot reach a majority of all members, although other observers reach them.
  bool is_cut_off_from_majority() const;
  Reachability reachability(NodeId observer, NodeId node) const;

 private:
  struct Peer {
    Instant last_received_at = 0;  // time of the peer's last message, or when it became a member
    bool has_sent = false;         // a message from the peer has arrived since this process started
    bool is_unreachable = false;
    Instant reported_at = 0;  // time of the peer's last ObserverReport, which the next three fields describe
    bool has_reported = false;
    std::vector<NodeId> reported_unreachable = {};
    std::vector<NodeId> reported_unresponsive = {};
    NodeLiveness last_proposal = {};  // the last proposal about this peer, kept to rate-limit repetitions
    Instant next_proposal_at = 0;
  };

  void on(const ClusterMembers& input);
  void on(const MessageReceived& input);
  void on(const ConnectionRefused& input);
  void on(const ObserverReport& input);
  void on(const NodeLiveness& input);
  void on(const DetectorTick& input);
  void discount_own_stall();
  void check_timeouts();
  void mark_unreachable(NodeId node, Peer& peer);
  void propose();
  bool has_recent_report(const Peer& peer) const;
  bool is_unresponsive(const Peer& peer) const;
  // The number of nodes that form a majority of all members, this node included.
  std::size_t majority() const { return (peers_.size() + 1) / 2 + 1; }
  std::vector<NodeId> own_report() const;

  const NodeId self_;
  const DetectorSettings settings_;
  std::map<NodeId, Peer> peers_;  // the state of every member except this node
  std::map<NodeId, bool> committed_down_;
  Instant next_heartbeat_at_;
  Instant last_step_at_;
  Instant now_;
  DetectorEffects* effects_ = nullptr;  // the effects of the running step(); null outside of step()
};

}  // namespace warren::cluster
