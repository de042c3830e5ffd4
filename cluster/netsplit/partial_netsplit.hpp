// Detects partial netsplits: this node cannot reach another one, but a third node reaches both. No majority reports
// either of the two as unreachable, so neither is marked as down, and yet they cannot use each other's queues.
#pragma once

#include <string>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "cluster/failure_detector.hpp"

namespace warren::cluster {

// A member of the cluster as seen by this node, whether it runs or not.
struct MemberView {
  NodeId id;
  std::string name;
  bool is_reachable = true;  // this node can reach the member; true if the member is this node itself
};

struct PartialNetsplit {
  NodeId node;                  // the node that this node cannot reach
  std::vector<NodeId> bridges;  // the nodes that reach both this node and `node`
};

// How long a partial netsplit must last before this node reports it or acts on it. A short one is normal: when a node
// ends, its peers notice that at different times, and when it starts, they connect to it at different times.
Instant partial_for_ms(const DetectorSettings& settings);

// The members and partial netsplits at one moment.
struct NetsplitSurvey {
  std::vector<MemberView> members;  // all cluster members, beginning with this node
  std::vector<PartialNetsplit> partials;
};

// Returns the members that this node cannot reach although a third node can, in the order of `members`. A member that
// no node reaches is simply down, and is not included.
std::vector<PartialNetsplit> find_partial_netsplits(NodeId self, const std::vector<MemberView>& members,
                                                    const FailureDetector& detector);

}  // namespace warren::cluster
