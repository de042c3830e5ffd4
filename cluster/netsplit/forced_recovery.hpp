// Forced recovery: this node continues without the other members, in a new generation of the Raft log, or follows
// another node that did so (docs/internals/two-node-split.md).
#pragma once

#include <cstdint>
#include <vector>

#include "cluster/controller/cluster_view.hpp"
#include "cluster/controller/controller_effects.hpp"
#include "cluster/controller/controller_inputs.hpp"

namespace warren::cluster {

// Whether nodes with the other generation follow this one. All nodes must give the same answer without any exchange, or
// they would keep dropping each other's log. The first rule that applies decides:
//
//   1. A generation takes precedence over its ancestors.
//   2. The one that operators have chosen more often wins. Queues with members are suspended in the other one, so only
//      there can they have confirmed messages.
//   3. The one whose founder has the first name wins, and then the lower id.
bool takes_precedence(const LogGeneration& one, const LogGeneration& other);

// This node must continue alone: an operator has run `force_boot`, it has lost its only peer, or it has committed
// entries that the other nodes have forgotten.
struct BeginRecovery {
  bool is_by_operator = false;
};
// Periodic: the leader reports its generation to the peers that are not members of its Raft group. If two nodes have
// both forced a recovery, each is the only member of its group and sends no Raft message, so neither would ever notice
// the other one.
struct AnnounceGeneration {
  const std::vector<broker::NodeDefinition>& peers;
};

// A node has sent a message of another generation.
struct OtherGenerationSeen {
  NodeId from;
};

// Decides when this node begins a generation, and which of two generations it follows. It only asks for these steps
// through StepEffects; the controller carries them out. A recovery has four:
//
//   1. An Update finds that it is due (`forces_recovery`), or an operator asks for it.
//   2. BeginRecovery has the whole log applied as if it were committed (`commits_log`). is_pending() is true meanwhile.
//   3. start_generation() gives the log a new id.
//   4. on_durable() allows other nodes to learn of it.
//
// When a node of another generation is met, the two exchange a GenerationNotice, and the loser drops its log
// (`follows`).
class ForcedRecovery {
 public:
  // `applied`: the last entry that a former process of this node has applied.
  ForcedRecovery(LogGeneration generation, raft::LogId applied)
      : generation_(std::move(generation)), applied_at_start_(applied) {}

  void step(const Update& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const BeginRecovery& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const Received<GenerationNotice>& notice, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const FollowGeneration& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const AnnounceGeneration& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const OtherGenerationSeen& input, const ClusterView& view, Instant now, StepEffects& effects);

  // The catalog has all entries of the log. Begins the new generation.
  void start_generation(const NodeIdentity& identity, std::uint64_t seed);
  // The first write of the new generation is durable.
  void on_durable() { is_durable_ = true; }

  // Whether a recovery has begun: the whole log is emitted as committed. When it is applied, start_generation() must
  // follow.
  bool is_pending() const { return is_pending_; }
  bool is_by_operator() const { return is_by_operator_; }
  const LogGeneration& generation() const { return generation_; }

 private:
  void send_generation(NodeId to, StepEffects& effects) const;

  LogGeneration generation_;
  // The entry that has_forgotten_entry() looks for on the other nodes. Zero once the log has continued, or is another
  // one.
  raft::LogId applied_at_start_;
  bool is_durable_ = true;  // the generation is on this disk; only then may peers follow it
  bool is_pending_ = false;
  bool is_by_operator_ = false;      // of the last recovery
  Instant isolated_since_ = kNever;  // since when the other node of a cluster of two is unreachable
};

// Nodes that the catalog lists as running. They are no part of this node's new generation until they follow it.
std::vector<NodeId> excluded_nodes(const std::vector<broker::NodeDefinition>& peers);

}  // namespace warren::cluster
