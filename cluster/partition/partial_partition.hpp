// Detects partial partitions: this node cannot reach another one, but a third node reaches both.
#pragma once

#include <string>
#include <vector>

#include "base/time.hpp"
#include "broker/catalog/definitions.hpp"
#include "cluster/failure_detector.hpp"

namespace warren::cluster {

// A member of the cluster as seen by this node, whether it runs or not.
struct MemberView {
  NodeId id;
  std::string name;
  broker::NodeKind kind = broker::NodeKind::disc;
  bool is_reachable = true;     // this node reaches it; always true for this node
  bool is_partitioned = false;  // has another generation, so its reports do not count
};

struct PartialPartition {
  NodeId node;                  // unreachable from this node only
  std::vector<NodeId> bridges;  // nodes that reach both
};

// Minimum duration of a partial partition before this node reports it or acts on it: when a node ends, its peers notice
// that at different times, and when it starts, they connect to it at different times.
Instant partial_for_ms(const DetectorSettings& settings);

// The members and partial partitions at one moment.
struct PartitionSurvey {
  std::vector<MemberView> members;  // this node first
  std::vector<PartialPartition> partials;
  bool compares_generations = false;  // partitions may have separate generations
};

// In the order of the members. A node that no other node reaches is down and not included.
std::vector<PartialPartition> find_partial_partitions(NodeId self, const std::vector<MemberView>& members,
                                                      const FailureDetector& detector);

// Whether this node, and not `gap.node`, must leave the nodes that reach both, to turn the partial partition into a
// full one. A disc node must leave, because a partition without one cannot force a recovery; of two disc nodes, the
// one with the higher id leaves.
bool must_isolate(NodeId self, const PartialPartition& partial, const std::vector<MemberView>& members);

}  // namespace warren::cluster
