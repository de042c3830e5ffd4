// Turns a partial partition into a full one: this node drops all messages from and to the nodes that reach both sides.
#pragma once

#include <cstdint>
#include <vector>

#include "cluster/controller/cluster_view.hpp"
#include "cluster/controller/controller_effects.hpp"
#include "cluster/partition/partial_partition.hpp"

namespace warren::cluster {

class Isolation {
 public:
  // Requires: every partition keeps running (PartitionHandling). `has_served`: this node has served clients with its
  // present generation.
  void step(const PartitionSurvey& survey, bool has_served, const ClusterView& view, Instant now, StepEffects& effects);
  bool ignores(NodeId node) const;

 private:
  std::vector<NodeId> ignored_;
  NodeId unreachable_;  // the other side of the partial partition
  Instant ignored_until_ = kNever;
  std::uint64_t generation_ = 0;  // this node's generation during the isolation
  Instant partial_since_ = kNever;
};

}  // namespace warren::cluster
