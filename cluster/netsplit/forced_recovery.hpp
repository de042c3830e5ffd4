// Forced recovery: this node continues without the other members, in a new generation of the Raft log, or follows
// another node that did so (docs/internals/two-node-split.md).
#pragma once

#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "cluster/controller/cluster_view.hpp"
#include "cluster/controller/controller_effects.hpp"
#include "cluster/controller/controller_inputs.hpp"

namespace warren::cluster {

// Whether generation `one` wins over `other`, so that the nodes in `other` must discard their log and follow `one`. All
// nodes must reach the same answer without communicating, or they would keep discarding each other's log. The first
// rule that applies decides:
//
//   1. A generation takes precedence over its ancestors.
//   2. The generation with more operator-forced recoveries wins. Queues with members (such as quorum queues) are
//      suspended in the other generation, so only the winner can have confirmed messages for them.
//   3. A generation that users have used wins over an idle one, so that nothing is undone if clients were on one side
//      only. The mark is never cleared, so an outdated notice cannot make both nodes yield.
//   4. A generation that a disc node has begun wins over one that a ram node has begun, which cannot have changed
//      definitions.
//   5. The generation whose founder's name sorts first wins, and then the one with the lower id.
bool takes_precedence(const LogGeneration& one, const LogGeneration& other);

// Starts a forced recovery, in which this node continues alone: an operator has run `force_boot`, or RecoveryTriggers
// has found a reason.
struct BeginRecovery {
  bool is_by_operator = false;
};
// A periodic input that makes the leader report its generation to the peers outside its Raft group. If two nodes have
// both forced a recovery, each is the only member of its group and sends no Raft message, so they would otherwise never
// notice each other.
struct AnnounceGeneration {
  const std::vector<broker::NodeDefinition>& peers;
};

// A user has published, acknowledged or changed a definition in the current generation, on any node.
struct GenerationUsed {};

// A node has sent a message that belongs to a different generation of the Raft log than this node's.
struct OtherGenerationSeen {
  NodeId from;
};

// Begins a new generation of the Raft log, and decides which of two generations this node follows. The class only
// requests actions through StepEffects; the controller carries them out. A recovery has four steps:
//
//   1. RecoveryTriggers finds that a recovery is due (`forces_recovery`), or an operator requests one.
//   2. BeginRecovery applies the whole log as if it were committed (`commits_log`). is_pending() is true meanwhile.
//   3. start_generation() gives the log a new id.
//   4. on_durable() allows the new generation to be announced to other nodes.
//
// When two nodes of different generations meet, they exchange a GenerationNotice, and the loser discards its log
// (`follows`).
class ForcedRecovery {
 public:
  explicit ForcedRecovery(LogGeneration generation) : generation_(std::move(generation)) {}

  void step(const Update& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const BeginRecovery& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const Received<GenerationNotice>& notice, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const GenerationUsed& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const FollowGeneration& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const AnnounceGeneration& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const OtherGenerationSeen& input, const ClusterView& view, Instant now, StepEffects& effects);

  // Begins the new generation. Call it once all entries of the log are applied to the catalog.
  void start_generation(const NodeIdentity& identity, std::uint64_t seed);
  // Call it when a write of the generation is durable: either its first write, or a `changed_generation` effect.
  void on_durable() { undurable_writes_ -= undurable_writes_ != 0; }
  // Whether the current state of the generation is durable on this node. Only then may peers learn of it.
  bool is_durable() const { return undurable_writes_ == 0; }

  // Whether a forced recovery is in progress, with the whole log emitted as committed. Once that log is applied, the
  // caller must call start_generation().
  bool is_pending() const { return is_pending_; }
  bool is_by_operator() const { return is_by_operator_; }
  const LogGeneration& generation() const { return generation_; }

  // The time until which clients that the losing side of a split brain has disconnected may still return to their
  // queues.
  Instant clients_return_until() const { return clients_return_until_; }
  // Whether a peer has discarded its generation to follow this node's generation, and is not listed as running yet.
  bool has_rejoining_peer() const { return !rejoining_.empty(); }

 private:
  // Whether the generation existed only in the memory of a ram node, which has restarted since.
  bool has_lost_own_generation(const ClusterView& view) const {
    return generation_.is_from_ram_node && !view.has_definitions();
  }
  void send_generation(NodeId to, const ClusterView& view, StepEffects& effects) const;
  // Whether the sender's version does not support the cluster's feature level. Logs this once per generation.
  bool is_outdated(const Received<GenerationNotice>& notice, const ClusterView& view, StepEffects& effects);
  void on_conceded(const Received<GenerationNotice>& notice, const ClusterView& view, Instant now,
                   StepEffects& effects);

  LogGeneration generation_;
  std::uint64_t discarded_ = 0;  // the generation that this process has discarded in favor of `generation_`; zero: none
  std::uint64_t refused_ = 0;    // the last generation that is_outdated() has logged
  unsigned undurable_writes_ = 0;
  bool is_pending_ = false;
  bool is_next_used_ = false;    // a user was served during the pending recovery
  bool is_by_operator_ = false;  // an operator requested the last recovery
  std::set<NodeId> rejoining_;
  Instant clients_return_until_ = 0;
};

// Returns the peers that the catalog lists as running. A forced recovery excludes them from this node's new generation
// until they discard their log and follow it.
std::vector<NodeId> excluded_nodes(const std::vector<broker::NodeDefinition>& peers);

}  // namespace warren::cluster
