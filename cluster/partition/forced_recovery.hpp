// Forced recovery: this node continues without the other members, in a new generation of the Raft log, or follows
// another node that did so (decision 17).
#pragma once

#include <cstdint>
#include <vector>

#include "cluster/controller/cluster_view.hpp"
#include "cluster/controller/controller_effects.hpp"
#include "cluster/controller/controller_inputs.hpp"

namespace warren::cluster {

// An operator or partition handling decides that this node must continue alone.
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
  explicit ForcedRecovery(LogGeneration generation) : generation_(std::move(generation)) {}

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
  // For a member id that the dropped log does not have.
  std::uint64_t next_incarnation(const ClusterView& view);

 private:
  void send_generation(NodeId to, const ClusterView& view, StepEffects& effects) const;

  LogGeneration generation_;
  bool is_durable_ = true;  // on this disk; peers may follow only a durable generation
  bool is_pending_ = false;
  bool is_by_operator_ = false;      // of the last recovery
  Instant isolated_since_ = kNever;  // since when the other node of a cluster of two is unreachable
  std::uint64_t dropped_logs_ = 0;
};

// Nodes that the catalog lists as running and that will not follow this node's new generation.
std::vector<NodeId> excluded_nodes(const std::vector<broker::NodeDefinition>& peers, const ClusterView& view);

}  // namespace warren::cluster
