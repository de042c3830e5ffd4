// Decides when this node begins a new generation of the Raft log without an operator
// (docs/internals/two-node-split.md). ForcedRecovery then begins it.
#pragma once

#include "cluster/controller/cluster_view.hpp"
#include "cluster/controller/controller_effects.hpp"
#include "cluster/controller/controller_inputs.hpp"

namespace warren::cluster {

// Decides when this node must force a recovery, that is, begin a new Raft log. There are three reasons:
//
//   1. This node is one of a pair, has lost the other, and ClusterShape::outlook() lets it continue alone.
//   2. All nodes are reachable, but ram nodes have lost so much of the log that no election can succeed (lost_logs).
//   3. The other voters have lost an entry that this node has applied.
class RecoveryTriggers {
 public:
  // `applied`: the last log entry that this node applied before the current process started.
  explicit RecoveryTriggers(raft::LogId applied) : applied_at_start_(applied) {}

  // Sets `effects.forces_recovery` if this node must begin a new generation of the Raft log now.
  void step(const Update& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const LogReplaced&, const ClusterView&, Instant, StepEffects&) { *this = RecoveryTriggers({}); }

 private:
  bool has_lost_partner(const ClusterView& view, Instant now);
  bool is_election_hopeless(const ClusterView& view, Instant now);

  // The last entry applied before this process started; has_forgotten_entry() checks whether other nodes have lost it.
  // Zero once a later entry is applied or the log is replaced.
  raft::LogId applied_at_start_;
  Instant isolated_since_ = kNever;  // when the other node of a two-node cluster became unreachable
  Instant hopeless_since_ = kNever;  // when lost Raft logs began to make an election impossible
};

}  // namespace warren::cluster
