// Proves that this node's definitions are current, so that it may treat a message as unroutable (decision 84).
//
// A declaration is answered only when every node has applied it or must know that its definitions may be stale. That
// needs no message to the node that lacks it, because the node relies on a *lease*:
//
//   1. Every heartbeat carries the time at which it was sent. A peer echoes that time in its next heartbeat, together
//      with the index of the last definition in its log.
//   2. Once this node has applied the log up to that index, it has every definition that the peer had stored at that
//      time.
//   3. Every commit needs a majority of the voters. So when that holds for enough voters to include one of every
//      majority, the node has every definition that was committed at that time. This is a quorum read.
//   4. The node relies on this proof for the duration of its lease. A declaration that the node has not acknowledged
//      is answered only after the same duration.
//
// Only durations are compared between nodes, so their clocks need not agree. A clock must keep running while its
// process is paused.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "cluster/controller/cluster_view.hpp"
#include "cluster/controller/control_messages.hpp"
#include "cluster/controller/controller_effects.hpp"
#include "cluster/controller/controller_inputs.hpp"

namespace warren::cluster {

// The parts of a peer's heartbeat that Freshness needs.
struct FreshnessReceived {
  NodeId from;
  std::uint64_t generation = 0;  // the generation of the peer's Raft log
  const FreshnessReport& report;
};

class Freshness {
 public:
  explicit Freshness(const DetectorSettings& settings) : lease_ms_(kRoundTripMax_ms + 3 * settings.heartbeat_ms) {}

  void step(const FreshnessReceived& input, const ClusterView& view, Instant now, StepEffects& effects);
  // Re-evaluates this node's lease. Must be called periodically, and after every batch of applied entries.
  void step(const Update& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const NodesChanged& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const LogReplaced& input, const ClusterView& view, Instant now, StepEffects& effects);

  // Returns the FreshnessReport to include in a heartbeat to this peer.
  FreshnessReport report_for(NodeId peer, const ClusterView& view, Instant now) const;
  // The end of this node's lease. Until that time, no client has been told of a declaration that this node lacks.
  Instant current_until() const { return current_until_; }
  // Whether the lease had expired at the last step.
  bool is_stale() const { return stale_since_ != kNever; }
  // Whether the lease has been expired for at least the wait limit.
  bool is_stale_for_long() const { return is_stale_for_long_; }
  // Returns the time by which `peer` has either applied an entry or knows that its definitions may be stale.
  // `applied_at` is the time at which this node applied that entry.
  Instant stale_from(const broker::NodeDefinition& peer, Instant applied_at) const;

 private:
  // The time that a lease allows for the network and for busy processes, beyond three heartbeat intervals.
  static constexpr Instant kRoundTripMax_ms = 500;
  static constexpr Instant kNoProof = -kNever / 2;

  // A node's statement that it had stored no definition beyond log index `index` when this node's clock showed `time`.
  struct Claim {
    Instant time = 0;
    raft::Index index = 0;
  };
  struct PeerLease {
    HeartbeatTime last_heartbeat = {};  // the send time of the peer's last heartbeat, which this node echoes back
    std::optional<Instant> lease_ms = {};
    // The oldest Claim whose index this node has not applied yet. Later claims are ignored meanwhile, so that a node
    // that always lags a little still renews its lease.
    std::optional<Claim> open = {};
    Instant proven_at = kNoProof;  // the time of the last Claim whose index this node has applied
  };
  struct Downtime {
    std::uint64_t down_count = 0;  // how often the catalog had marked the node as down
    Instant since = 0;             // when this node applied the entry that marked the node as down
  };

  void add_claim(NodeId node, Claim claim, const ClusterView& view);
  void renew(const ClusterView& view, Instant now, StepEffects& effects);
  Instant proven_until(const ClusterView& view) const;

  const Instant lease_ms_;
  std::map<NodeId, PeerLease> leases_;  // the lease state of each node, including this node
  std::map<NodeId, Downtime> downtimes_;
  Instant next_own_claim_at_ = 0;
  Instant current_until_ = kNever;
  Instant stale_since_ = kNever;  // when this node noticed that the lease had expired; kNever: it is valid
  bool is_stale_for_long_ = false;
  bool has_logged_ = false;  // a warning about stale definitions has been logged
};

}  // namespace warren::cluster
