// Forced recovery: this node continues without the other members, in a new generation of the Raft log, or follows
// another node that did so (docs/internals/two-node-split.md).
#pragma once

#include <cstdint>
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
//   3. A generation that a disc node has begun wins over one that a ram node has begun, which cannot have changed
//      definitions.
//   4. The generation whose founder's name sorts first wins, and then the one with the lower id.
bool takes_precedence(const LogGeneration& one, const LogGeneration& other);

// Starts a forced recovery, in which this node continues alone: an operator has run `force_boot`, the node has lost its
// only peer, or it holds committed entries that the other nodes have lost.
struct BeginRecovery {
  bool is_by_operator = false;
};
// Periodic: the leader reports its generation to the peers that are not members of its Raft group. If two nodes have
// both forced a recovery, each is the only member of its group and sends no Raft message, so neither would ever notice
// the other one.
struct AnnounceGeneration {
  const std::vector<broker::NodeDefinition>& peers;
};

// A node has sent a message that belongs to a different generation of the Raft log than this node's.
struct OtherGenerationSeen {
  NodeId from;
};

// Decides when this node begins a new generation of the Raft log, and which of two generations it follows. The class
// only requests actions through StepEffects; the controller carries them out. A recovery has four steps:
//
//   1. An Update finds that a recovery is due (`forces_recovery`), or an operator requests one.
//   2. BeginRecovery applies the whole log as if it were committed (`commits_log`). is_pending() is true meanwhile.
//   3. start_generation() gives the log a new id.
//   4. on_durable() allows the new generation to be announced to other nodes.
//
// When two nodes of different generations meet, they exchange a GenerationNotice, and the loser discards its log
// (`follows`).
class ForcedRecovery {
 public:
  // `applied`: the last log entry that this node applied before the current process started.
  ForcedRecovery(LogGeneration generation, raft::LogId applied)
      : generation_(std::move(generation)), applied_at_start_(applied) {}

  void step(const Update& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const BeginRecovery& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const Received<GenerationNotice>& notice, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const FollowGeneration& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const AnnounceGeneration& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const OtherGenerationSeen& input, const ClusterView& view, Instant now, StepEffects& effects);

  // Begins the new generation. Call it once all entries of the log are applied to the catalog.
  void start_generation(const NodeIdentity& identity, std::uint64_t seed);
  // Call it when the first write of the new generation is durable. Only then is the generation announced to peers.
  void on_durable() { is_durable_ = true; }

  // Whether a forced recovery is in progress, with the whole log emitted as committed. Once that log is applied, the
  // caller must call start_generation().
  bool is_pending() const { return is_pending_; }
  bool is_by_operator() const { return is_by_operator_; }
  const LogGeneration& generation() const { return generation_; }

 private:
  void send_generation(NodeId to, const ClusterView& view, StepEffects& effects) const;
  bool is_ram_partner_lost(const ClusterView& view, Instant now);

  LogGeneration generation_;
  // The last entry applied before this process started; has_forgotten_entry() checks whether other nodes have lost it.
  // Zero once a later entry is applied or the log is replaced.
  raft::LogId applied_at_start_;
  bool is_durable_ = true;  // the generation is on this disk; only then may peers follow it
  bool is_pending_ = false;
  bool is_by_operator_ = false;        // an operator requested the last recovery
  Instant isolated_since_ = kNever;    // in a two-node cluster: when the other node became unreachable
  Instant leaderless_since_ = kNever;  // when this disc node began to wait for the ram node of its pair
};

// Returns the peers that the catalog lists as running. A forced recovery excludes them from this node's new generation
// until they discard their log and follow it.
std::vector<NodeId> excluded_nodes(const std::vector<broker::NodeDefinition>& peers);

}  // namespace warren::cluster
