#include "cluster/netsplit/netsplit_handler.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cstddef>
#include <utility>

namespace warren::cluster {
namespace {

NetsplitSurvey survey_of(const std::vector<broker::NodeDefinition>& peers, const ClusterView& view) {
  const NodeIdentity& self = view.identity;
  NetsplitSurvey survey{{{self.self, self.name, true}}, {}};
  for (const broker::NodeDefinition& peer : peers)
    survey.members.push_back({peer.id, peer.name, view.reaches(peer.id)});
  survey.partials = find_partial_netsplits(self.self, survey.members, view.detector);
  return survey;
}

// A pause closes all connections, so a short cut must not cause one. It comes before the wait limit, and before the
// forced recovery that it has to prevent.
bool delays_pause(NodeId node, const ClusterView& view, Instant now) {
  const Instant silence_ms = view.outages.wait_limit_ms() - 2 * view.detector.settings().failed_after_ms();
  return view.awaits(node) && !view.detector.is_unresponsive_since(node, now - silence_ms);
}

// The failure detector needs a majority of all nodes. After voters have resigned and stopped, so few nodes may run that
// it never has one, and a node that fails would stay listed as running. Here a majority of the voters decides.
void propose_down_nodes(const ClusterView& view, StepEffects& effects) {
  const raft::Configuration& group = view.raft.configuration;
  if (!view.is_leader() || view.is_recovering || !group.has_resigned_members()) return;
  view.catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (!node.running || view.reaches(node.id) || view.proposals.has_down_proposal(node.id)) return;
    const auto agree = std::ranges::count_if(group.members(), [&](const raft::Member& member) {
      if (!member.voter || member.id == node.id || !view.reaches(member.id)) return false;
      return member.id == view.identity.self ||
             view.detector.reachability(member.id, node.id) == Reachability::unreachable;
    });
    if (static_cast<std::size_t>(agree) >= group.majority())
      effects.propose({view.outages.down_command(node), node.id});
  });
}

}  // namespace

void NetsplitHandler::step(const CheckNetsplits& input, const ClusterView& view, Instant now, StepEffects& effects) {
  const NetsplitSurvey survey = survey_of(input.peers, view);
  report_partials(survey, view, now, effects);
  update_pause(survey, view, now, effects);
  propose_down_nodes(view, effects);
}

void NetsplitHandler::report_partials(const NetsplitSurvey& survey, const ClusterView& view, Instant now,
                                      StepEffects& effects) {
  std::erase_if(partials_, [&](const auto& held) {
    const bool over = std::ranges::find(survey.partials, held.first, &PartialNetsplit::node) == survey.partials.end();
    if (over && held.second.is_reported) {
      const std::string name = view.name_of(held.first);
      effects.output.log_lines.push_back(fmt::format("partition: partial partition with node {} ended", name));
      effects.output.node_events.emplace_back(NetsplitChange{name, false, true});
    }
    return over;
  });
  for (const PartialNetsplit& partial : survey.partials) {
    ReportedNetsplit& held = partials_.try_emplace(partial.node, ReportedNetsplit{now, false}).first->second;
    if (now < held.since + partial_for_ms(view.detector.settings()) || std::exchange(held.is_reported, true)) continue;
    const std::string name = view.name_of(partial.node);
    effects.output.log_lines.push_back(
        {fmt::format("partition: partial partition: node {} unreachable here, but not from node {}", name,
                     view.name_of(partial.bridges.front())),
         LogLevel::error});
    effects.output.node_events.emplace_back(NetsplitChange{name, true, true});
  }
}

// A pause ends only after the cluster has applied its announcement. That shows that the node is in contact with a
// leader again, and has the current definitions.
void NetsplitHandler::update_pause(const NetsplitSurvey& survey, const ClusterView& view, Instant now,
                                   StepEffects& effects) {
  // A starting node does not pause: it serves no clients before it is announced.
  const bool is_up = view.has_registered() && view.is_serving && !view.is_shutting_down;
  if (!is_up && !is_paused_) return;
  // Members that have resigned cannot form the other side of a netsplit. If they counted, stopping two of three nodes
  // in order would pause the last one.
  std::vector<MemberView> members = survey.members;
  std::erase_if(members, [&](const MemberView& member) {
    return member.id != view.identity.self && view.raft.configuration.has_resigned(member.id);
  });
  const auto is_awaited = [&](NodeId node) { return !is_paused_ && delays_pause(node, view, now); };
  for (MemberView& member : members) member.is_reachable |= is_awaited(member.id);
  const bool is_partial = !std::ranges::all_of(survey.partials, is_awaited, &PartialNetsplit::node);
  const bool wanted = pause_rule_.update(view.handling, members, is_partial, now);
  if (wanted == is_paused_ || (is_paused_ && view.proposals.contains(pause_))) return;
  is_paused_ = wanted;
  effects.output.node_events.emplace_back(PauseChange{wanted});
  if (wanted) {
    effects.output.log_lines.push_back(
        {"Cluster minority/secondary status detected - awaiting recovery", LogLevel::warning});
    pause_ = effects.propose({broker::NodeDown{view.identity.self, view.identity.incarnation}});
  } else {
    effects.output.log_lines.emplace_back("Cluster minority/secondary status ended - this node serves clients again");
    effects.ends_pause = true;
  }
}

}  // namespace warren::cluster
