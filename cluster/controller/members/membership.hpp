// Makes the controller's Raft group follow the catalog's list of nodes (decision 15).
#pragma once

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "cluster/controller/cluster_view.hpp"
#include "cluster/controller/controller_effects.hpp"
#include "cluster/controller/controller_inputs.hpp"

namespace warren::cluster {

// The cluster has two lists of nodes. Operators change the one in the catalog; Raft has its own configuration, which
// changes by one member at a time. The leader reconciles them: it removes members that the catalog has dropped, adds
// nodes as learners, promotes them, and makes voters resign. A node is added only on its own request, which contains
// the member id under which it will vote.
//
// While the two lists differ, the catalog alone does not say which nodes this node must connect to. So the class also
// remembers nodes that joined too recently to be in the local catalog, and removed nodes that may still vote.
class Membership {
 public:
  // The Raft proposal id used for all membership changes. One id suffices, because only one change is pending at a
  // time.
  static constexpr raft::ProposalId kChangeId = ~raft::ProposalId{0};

  explicit Membership(std::vector<broker::NodeDefinition> known_nodes) : known_nodes_(std::move(known_nodes)) {}

  void step(const Update& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const NodesChanged& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const GroupChanged& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const LogReplaced& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const raft::RoleChanged& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const raft::RejoinRequested& input, const ClusterView& view, Instant now, StepEffects& effects);
  // Handles Raft's result for a membership change.
  void step(const raft::ProposalResult& result, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const Received<MembershipRequest>& request, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const Received<NodeList>& list, const ClusterView& view, Instant now, StepEffects& effects);

  // While `on` is true, no node is added to the Raft group, because Raft has no up-to-date snapshot to send to it.
  void hold_requests(bool on) { holds_requests_ = on; }
  // Whether a node that requests membership waits for a newer snapshot, and one can be taken now.
  bool wants_snapshot(const raft::Status& raft) const {
    return std::ranges::any_of(requests_, [&](const auto& entry) {
      return raft.snapshot < entry.second.snapshot && entry.second.snapshot <= raft.applied;
    });
  }
  // Call it when the catalog has removed `node`. It stays a peer until the leader has also removed it from the Raft
  // group.
  void on_node_removed(const broker::NodeDefinition& node) { removed_nodes_.add(node); }
  // Call it when a configuration entry is applied. Forgets the removed nodes that are no longer in the Raft group.
  void on_configuration_applied(const raft::Configuration& group) { removed_nodes_.keep_members(group); }
  void restore(std::vector<NodeInfo> removed) { removed_nodes_.restore(std::move(removed)); }

  const std::vector<NodeInfo>& removed_nodes() const { return removed_nodes_.all(); }
  // All other nodes of the cluster that this node knows.
  std::vector<broker::NodeDefinition> peers(const ClusterView& view) const;
  // Returns this node and all its peers, as input for the failure detector.
  ClusterMembers cluster_members(const ClusterView& view) const;
  // Whether this node may have any peer. Removed nodes count, because they may still be needed as voters.
  bool has_peers(const broker::Catalog& catalog, NodeId self) const {
    const auto is_other = [&](const auto& node) { return node.id != self; };
    return catalog.node_count() > 1 || std::ranges::any_of(known_nodes_, is_other) ||
           std::ranges::any_of(removed_nodes_.all(), is_other, &NodeInfo::node);
  }

 private:
  using Op = raft::MembershipChange::Op;

  struct Request {
    raft::MemberId member_id = 0;
    raft::Index snapshot = 0;  // the node is admitted only when Raft's snapshot reaches this entry
  };

  // Records a node's request to join the Raft group. Returns whether the request is new.
  bool add_request(NodeId node, raft::MemberId member_id, const ClusterView& view);
  void request_membership(const ClusterView& view, StepEffects& effects) const;
  void transfer_leadership(const ClusterView& view, StepEffects& effects);
  void prefer_connected_leader(const ClusterView& view, Instant now, StepEffects& effects);
  void propose_next_change(const ClusterView& view, StepEffects& effects);
  raft::MembershipChange next_change(const ClusterView& view);
  bool is_untried(Op op, NodeId node) const;

  // The nodes known at startup, from the catalog, or from peers' node lists. Those that joined too recently to be in
  // the local catalog count as peers too.
  std::vector<broker::NodeDefinition> known_nodes_;
  RemovedNodes removed_nodes_;
  std::map<NodeId, Request> requests_;  // the pending requests to join the Raft group, keyed by the requesting node
  bool holds_requests_ = false;         // `requests_` must wait until Raft has a snapshot for new members
  bool is_change_pending_ = false;
  // The changes that were proposed since the last update. If Raft rejects one, the next is tried, so that one
  // impossible change does not block the rest.
  std::vector<std::pair<Op, NodeId>> tried_;
  NodeId transfer_target_;  // the last node to which this leader offered leadership after the catalog removed this node
  Instant transferred_at_ = 0;
};

}  // namespace warren::cluster
