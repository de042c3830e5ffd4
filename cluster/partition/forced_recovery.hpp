// Forced recovery: this node continues without the other members, in a new generation of the Raft log, or follows
// another node that did so (decision 17).
#pragma once

#include <cstdint>
#include <vector>

#include "cluster/controller/cluster_view.hpp"
#include "cluster/controller/controller_effects.hpp"
#include "cluster/controller/controller_inputs.hpp"

namespace warren::cluster {

// Whether nodes with the other generation follow this one. All nodes must give the same answer, or they would keep
// dropping each other's log. A generation takes precedence over its ancestors. Otherwise the one that operators have
// chosen more often wins, because only there can queues with members have confirmed messages; then the names decide.
bool takes_precedence(const LogGeneration& one, const LogGeneration& other);

// This node must continue alone: an operator says so, it has lost its only peer, or it alone has entries that were
// committed.
struct BeginRecovery {
  bool is_by_operator = false;
};
// Tells the peers that are not members of the Raft group about this node's generation. Both may have forced a recovery,
// and neither would notice without this message.
struct AnnounceGeneration {
  const std::vector<broker::NodeDefinition>& peers;
};

// A node has sent a message of another generation.
struct OtherGenerationSeen {
  NodeId from;
};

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

  // The whole log is emitted as committed. When it is applied, start_generation must follow.
  bool is_pending() const { return is_pending_; }
  bool is_by_operator() const { return is_by_operator_; }
  const LogGeneration& generation() const { return generation_; }

 private:
  void send_generation(NodeId to, StepEffects& effects) const;

  LogGeneration generation_;
  raft::LogId applied_at_start_;  // zero once the log has continued, or is another one
  bool is_durable_ = true;        // on this disk; peers may follow only a durable generation
  bool is_pending_ = false;
  bool is_by_operator_ = false;      // of the last recovery
  Instant isolated_since_ = kNever;  // since when the other node of a cluster of two is unreachable
};

// Nodes that the catalog lists as running. They are no part of this node's new generation until they follow it.
std::vector<NodeId> excluded_nodes(const std::vector<broker::NodeDefinition>& peers);

}  // namespace warren::cluster
