#include "cluster/controller/members/resignation.hpp"

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>

#include "cluster/controller/disc_rule.hpp"

namespace warren::cluster {
namespace {

// The present leader if it stays, otherwise any disc voter that does. If all of them stop, the first by name stops
// last, because orchestrators start that one first.
NodeId remaining_disc_voter(const ClusterView& view) {
  const broker::NodeDefinition* best = nullptr;
  const auto rank = [&](const broker::NodeDefinition& node) {
    const bool stops = view.is_stopping(node.id);
    return std::tuple<bool, bool, const std::string&>(stops, stops || node.id != view.raft.leader, node.name);
  };
  for (const raft::Member& member : view.raft.configuration.members()) {
    const broker::NodeDefinition* node = view.catalog.node(member.id);
    if (node == nullptr || !member.voter || member.kind != kDiscMember || !view.reaches(member.id)) continue;
    if (best == nullptr || rank(*node) < rank(*best)) best = node;
  }
  return best == nullptr ? NodeId{} : best->id;
}

}  // namespace

bool is_staying_disc_voter(const raft::Member& member, const ClusterView& view) {
  return member.voter && member.kind == kDiscMember && view.reaches(member.id) && !view.is_stopping(member.id);
}

ResignationPlan plan_resignations(const ClusterView& view) {
  const raft::Configuration& group = view.raft.configuration;
  if (group.voter_count() < 2) return {};
  std::vector<NodeId> gone;
  std::vector<NodeId> stopping;
  std::vector<NodeId> staying;
  for (const raft::Member& member : group.members())
    if (member.voter)
      (!view.reaches(member.id) ? gone : view.is_stopping(member.id) ? stopping : staying).push_back(member.id);
  // Either the voters that stay are a majority, and none has to resign; or those that still run are none, and no change
  // can be committed.
  if (staying.size() >= group.majority() || staying.size() + stopping.size() < group.majority()) return {};
  const NodeId leader = remaining_disc_voter(view);
  if (!leader) return {};
  // The ram node of a pair keeps its vote, and continues alone when the disc node has ended.
  if (staying.size() == 1 && staying.front() != leader &&
      view.shape().without(leader).outlook(staying.front()) == Outlook::ram_node_alone)
    return {};
  std::erase(stopping, leader);
  if (std::ranges::any_of(stopping, [&](NodeId node) { return view.catalog.node_running(node); })) return {leader};
  // In this order every configuration has a majority that runs. Staying voters are left only if the leader stops and
  // they are no disc nodes: without it they would have no majority anyway.
  return {leader, std::move(!gone.empty() ? gone : !stopping.empty() ? stopping : staying)};
}

}  // namespace warren::cluster
