#include "cluster/controller/members/membership.hpp"
#include "cluster/controller/disc_rule.hpp"

#include <algorithm>

#include "cluster/controller/members/resignation.hpp"

namespace warren::cluster {
namespace {

// Minimum time between two leadership transfers to a better connected member.
constexpr Instant kTransferEach_ms = 2000;

// Whether this node may need a connection to a node that its catalog does not list: the catalog is older than that
// node, or this is a ram node that has restarted and does not know yet which removed nodes still vote.
bool may_be_member(const broker::NodeDefinition& node, const ClusterView& view) {
  if (view.catalog.counters().node < node.id) return true;
  return view.raft.configuration.members().empty() && view.catalog.node(node.id) == nullptr &&
         view.catalog.find_node(node.name) == nullptr;
}

// Whether a node that the catalog has removed is still in the Raft group. The entry that removes it may never be
// committed, and that node may have the only log that can win an election.
bool may_be_in_group(NodeId node, const ClusterView& view) {
  const bool may_lead = !view.raft.leader || view.raft.leader == node;
  return view.raft.configuration.find(node) != nullptr ||
         (may_lead && view.applied_configuration.find(node) != nullptr);
}

// Whether it can lead in place of this node, which the catalog does not list any more.
bool is_successor(const raft::Member& member, const ClusterView& view) {
  return member.voter && member.id != view.identity.self && view.catalog.node(member.id) != nullptr &&
         !view.detector.is_unreachable(member.id);
}

// A leader that stops last has made the other members resign, even those that still run, and must not promote them
// again.
bool may_be_promoted(const raft::Member& member, const ClusterView& view) {
  if (member.voter || view.detector.is_unreachable(member.id) || view.is_stopping(member.id)) return false;
  return !member.has_resigned || !view.is_shutting_down || view.self() == nullptr;
}

void send_node_list(NodeId to, const ClusterView& view, StepEffects& effects) {
  NodeList list;
  view.catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (list.nodes.size() < limits::kMembersMax) list.nodes.push_back({node});
  });
  effects.send(to, std::move(list));
}

}  // namespace

// ---- known nodes ----

std::vector<broker::NodeDefinition> Membership::peers(const ClusterView& view) const {
  const NodeId self = view.identity.self;
  std::vector<broker::NodeDefinition> peers;
  view.catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (node.id != self) peers.push_back(node);
  });
  for (const broker::NodeDefinition& known : known_nodes_)
    if (known.id != self && may_be_member(known, view)) peers.push_back(known);
  // The leader can remove a member only if it still has a connection to it. A new node may have taken over its name.
  for (const auto& [node] : removed_nodes_.all())
    if (may_be_in_group(node.id, view) && node.id != self && view.catalog.find_node(node.name) == nullptr)
      peers.push_back(node);
  return peers;
}

ClusterMembers Membership::cluster_members(const ClusterView& view) const {
  std::vector<NodeId> members{view.identity.self};
  for (const broker::NodeDefinition& peer : peers(view)) members.push_back(peer.id);
  std::ranges::sort(members);
  return {std::move(members)};
}

// Keeps known nodes until the catalog is new enough to say that they are removed.
void Membership::step(const NodesChanged&, const ClusterView& view, Instant, StepEffects& effects) {
  std::erase_if(known_nodes_, [&](const broker::NodeDefinition& known) { return !may_be_member(known, view); });
  view.catalog.for_each_node([this](const broker::NodeDefinition& node) { known_nodes_.push_back(node); });
  effects.output.peers_changed = true;
}

void Membership::step(const Received<NodeList>& list, const ClusterView& view, Instant, StepEffects& effects) {
  for (const auto& [node] : list.message.nodes) {
    const bool known = node.id == view.identity.self || !may_be_member(node, view) ||
                       std::ranges::find(known_nodes_, node.id, &broker::NodeDefinition::id) != known_nodes_.end();
    if (known || known_nodes_.size() >= limits::kMembersMax) continue;
    known_nodes_.push_back(node);
    effects.output.peers_changed = true;
  }
  // The sender has no leader, perhaps because the leader joined while it was away. It may not know that it has
  // resigned.
  const auto is_leader_or_newer = [&](const NodeInfo& info) { return info.node.id >= view.raft.leader; };
  if (list.from && view.catalog.node(view.raft.leader) != nullptr &&
      std::ranges::none_of(list.message.nodes, is_leader_or_newer))
    send_node_list(list.from, view, effects);
}

// ---- requests ----

void Membership::request_membership(const ClusterView& view, StepEffects& effects) const {
  const std::vector<broker::NodeDefinition> others = peers(view);
  // A member that is behind may not know the nodes whose votes are missing.
  if (!view.raft.leader)
    for (const broker::NodeDefinition& peer : others) send_node_list(peer.id, view, effects);
  // A learner keeps asking: the entry that added it may have been truncated, and no other message would say so.
  if (!view.raft.configuration.is_voter(view.identity.self, view.raft.member_id))
    for (const broker::NodeDefinition& peer : others)
      effects.send(peer.id, MembershipRequest{view.raft.member_id, view.generation.id});
}

void Membership::step(const Received<MembershipRequest>& request, const ClusterView& view, Instant,
                      StepEffects& effects) {
  const NodeId from = request.from;
  if (view.catalog.node(from) == nullptr) return;
  if (!view.is_leader()) return send_node_list(from, view, effects);
  effects.updates_soon = add_request(from, request.message.member_id, view);
}

void Membership::step(const raft::RejoinRequested& input, const ClusterView& view, Instant, StepEffects&) {
  add_request(input.member, input.member_id, view);
}

// A node that comes from another generation finds its divergent messages by comparing its catalog with the snapshot. An
// old snapshot would still contain queues that were deleted since, and the node would drop its replicas of them.
bool Membership::add_request(NodeId node, raft::MemberId member_id, const ClusterView& view) {
  if (const auto known = requests_.find(node); known != requests_.end() && known->second.member_id == member_id)
    return false;
  const raft::Member* member = view.raft.configuration.find(node);
  const bool is_admitted = member != nullptr && member->member_id == member_id;
  const raft::Index latest = view.is_only_voter() ? view.raft.last.index : view.raft.applied;
  requests_[node] = {member_id, is_admitted || view.generation.ancestors.empty() ? 0 : latest};
  return true;
}

// ---- changes, on the leader ----

void Membership::step(const Update&, const ClusterView& view, Instant now, StepEffects& effects) {
  if (!view.is_leader()) return request_membership(view, effects);
  // Without a successor, this node must first promote one.
  const bool can_retire = std::ranges::any_of(view.raft.configuration.members(),
                                              [&](const raft::Member& member) { return is_successor(member, view); });
  if (view.self() == nullptr && can_retire) return transfer_leadership(view, effects);
  // The voter that will remain must lead before the other ones resign.
  const ResignationPlan plan = plan_resignations(view);
  if (!plan.next.empty() && plan.leader != view.identity.self) {
    if (!view.raft.transferring_leadership) effects.raft_inputs.emplace_back(raft::TransferLeadership{0, plan.leader});
    return;
  }
  if (!plan) prefer_connected_leader(view, now, effects);
  tried_.clear();
  if (!is_change_pending_) propose_next_change(view, effects);
}

void Membership::step(const raft::RoleChanged& input, const ClusterView&, Instant, StepEffects& effects) {
  if (input.role != raft::Role::leader) is_change_pending_ = false;
  if (!removed_nodes_.all().empty()) effects.output.peers_changed = true;
}

// A removed node is a peer as long as it is a member.
void Membership::step(const GroupChanged&, const ClusterView&, Instant, StepEffects& effects) {
  effects.output.peers_changed = true;
}

void Membership::step(const LogReplaced& input, const ClusterView& view, Instant, StepEffects&) {
  requests_.clear();
  // A node may continue alone although the catalog has removed it. The next members must know it.
  removed_nodes_.keep_members(input.is_dropped ? raft::Configuration{} : view.raft.configuration);
  is_change_pending_ = false;
}

// A rejected change has no effect, so the next one may be possible.
void Membership::step(const raft::ProposalResult& result, const ClusterView& view, Instant, StepEffects& effects) {
  is_change_pending_ = false;
  // Another node may wait for its membership change.
  effects.updates_soon = std::holds_alternative<raft::ProposalCommitted>(result);
  if (std::holds_alternative<raft::ProposalRejected>(result)) propose_next_change(view, effects);
}

void Membership::propose_next_change(const ClusterView& view, StepEffects& effects) {
  const raft::MembershipChange change = next_change(view);
  if (!change.member) return;
  tried_.emplace_back(change.op, change.member);
  is_change_pending_ = true;
  effects.raft_inputs.emplace_back(raft::ChangeMembership{kChangeId, change});
}

bool Membership::is_untried(Op op, NodeId node) const {
  return std::ranges::find(tried_, std::pair(op, node)) == tried_.end();
}

// In this order: removes members that left the catalog, adds nodes that request membership, promotes learners, makes
// voters resign.
raft::MembershipChange Membership::next_change(const ClusterView& view) {
  const raft::Configuration& group = view.raft.configuration;
  for (const raft::Member& member : group.members())
    if (view.catalog.node(member.id) == nullptr && member.id != view.identity.self && is_untried(Op::remove, member.id))
      return {Op::remove, member.id, raft::MemberKind::none, 0};
  const auto has_snapshot = [&](const auto& entry) { return entry.second.snapshot <= view.raft.snapshot; };
  while (!holds_requests_) {
    const auto request = std::ranges::find_if(requests_, has_snapshot);
    if (request == requests_.end()) break;
    const NodeId node = request->first;
    const raft::MemberId member_id = request->second.member_id;
    requests_.erase(request);
    const broker::NodeDefinition* definition = view.catalog.node(node);
    const raft::Member* member = group.find(node);
    if (definition == nullptr || (member != nullptr && member->member_id == member_id)) continue;
    // A known node with another member id has lost its Raft state, and must become a learner again.
    return {member == nullptr ? Op::add : Op::rejoin, node, member_kind(definition->kind), member_id};
  }
  for (const raft::Member& member : group.members())
    if (may_be_promoted(member, view) && is_untried(Op::promote, member.id))
      return {Op::promote, member.id, raft::MemberKind::none, 0};
  if (const ResignationPlan plan = plan_resignations(view); plan.leader == view.identity.self)
    for (const NodeId node : plan.next)
      if (is_untried(Op::resign, node)) return {Op::resign, node, raft::MemberKind::none, 0};
  return {};
}

// ---- leadership ----

// A leader that was removed from the catalog transfers leadership. It tries one member after the other, because a
// reachable one may have lost its state.
void Membership::transfer_leadership(const ClusterView& view, StepEffects& effects) {
  if (view.raft.transferring_leadership) return;
  // First the members after the last target, then those up to it.
  for (const bool behind : {true, false})
    for (const raft::Member& member : view.raft.configuration.members()) {
      if (!is_successor(member, view) || (member.id > transfer_target_) != behind) continue;
      transfer_target_ = member.id;
      effects.raft_inputs.emplace_back(raft::TransferLeadership{0, transfer_target_});
      return;
    }
}

// Transfers leadership to a voter that reaches every voter that this leader reaches, and one more. Otherwise an
// unreachable follower gets no log entries.
void Membership::prefer_connected_leader(const ClusterView& view, Instant now, StepEffects& effects) {
  if (now < transferred_at_ + kTransferEach_ms) return;
  const FailureDetector& detector = view.detector;
  const auto& members = view.raft.configuration.members();
  const auto is_unreachable = [&](const raft::Member& member) {
    return member.voter && member.id != view.identity.self && detector.is_unreachable(member.id);
  };
  if (std::ranges::none_of(members, is_unreachable)) return;
  for (const raft::Member& other : members) {
    if (!other.voter || other.id == view.identity.self || detector.is_unreachable(other.id)) continue;
    const auto reaches = [&](const raft::Member& member) {
      return member.id == other.id || detector.reachability(other.id, member.id) == Reachability::reachable;
    };
    const bool reaches_more = std::ranges::any_of(
        members, [&](const raft::Member& member) { return is_unreachable(member) && reaches(member); });
    const bool reaches_all = std::ranges::all_of(
        members, [&](const raft::Member& member) { return detector.is_unreachable(member.id) || reaches(member); });
    if (!reaches_more || !reaches_all) continue;
    transferred_at_ = now;
    effects.raft_inputs.emplace_back(raft::TransferLeadership{0, other.id});
    return;
  }
}

}  // namespace warren::cluster
