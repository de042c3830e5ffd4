#include "cluster/partition/partition_handler.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cstddef>
#include <utility>

namespace warren::cluster {
namespace {

// Clients are disconnected for this time before the node follows the winner.
constexpr Instant kDisconnectFor_ms = 500;

// The sides of a partition may have added and removed nodes, and may have given two nodes the same id.
bool has_member(const PartitionStatus& status, const MemberView& member) {
  return status.members.empty() || std::ranges::any_of(status.members, [&](const NodeInfo& info) {
           return info.node.id == member.id && info.node.name == member.name;
         });
}

std::vector<NodeInfo> ids_and_names(const std::vector<MemberView>& members) {
  std::vector<NodeInfo> infos(std::min(members.size(), limits::kMembersMax));
  for (std::size_t i = 0; i < infos.size(); ++i) {
    infos[i].node.id = members[i].id;
    infos[i].node.name = members[i].name;
  }
  return infos;
}

}  // namespace

PartitionSurvey PartitionHandler::survey(const std::vector<broker::NodeDefinition>& peers,
                                         const ClusterView& view) const {
  const NodeIdentity& self = view.identity;
  PartitionSurvey survey{{{self.self, self.name, self.kind, true, false}}, {}};
  for (const broker::NodeDefinition& peer : peers)
    survey.members.push_back(
        {peer.id, peer.name, peer.kind, !view.detector.is_unreachable(peer.id), tracker_.partitioned(peer.id)});
  survey.compares_generations = view.handling.keeps_partitions_separate() && !view.is_recovering;
  survey.partials = find_partial_partitions(self.self, survey.members, view.detector);
  return survey;
}

// ---- partial partitions and pauses ----

void PartitionHandler::step(const CheckPause& input, const ClusterView& view, Instant now, StepEffects& effects) {
  updated_at_ = now;
  report_partials(input.survey, view, now, effects);
  update_pause(input.survey, view, now, effects);
}

void PartitionHandler::report_partials(const PartitionSurvey& survey, const ClusterView& view, Instant now,
                                       StepEffects& effects) {
  std::erase_if(partials_, [&](const auto& held) {
    const bool over = std::ranges::find(survey.partials, held.first, &PartialPartition::node) == survey.partials.end();
    if (over && held.second.is_reported) {
      const std::string name = view.name_of(held.first);
      effects.output.log_lines.push_back(fmt::format("partition: partial partition with node {} ended", name));
      effects.output.node_events.emplace_back(PartitionChange{name, false, true});
    }
    return over;
  });
  for (const PartialPartition& partial : survey.partials) {
    ReportedPartition& held = partials_.try_emplace(partial.node, ReportedPartition{now, false}).first->second;
    if (now < held.since + partial_for_ms(view.detector.settings()) || std::exchange(held.is_reported, true)) continue;
    const std::string name = view.name_of(partial.node);
    effects.output.log_lines.push_back(
        {fmt::format("partition: partial partition: node {} unreachable here, but not from node {}", name,
                     view.name_of(partial.bridges.front())),
         LogLevel::error});
    effects.output.node_events.emplace_back(PartitionChange{name, true, true});
  }
}

// A pause ends only after the cluster has applied its announcement: then this node has the current definitions.
void PartitionHandler::update_pause(const PartitionSurvey& survey, const ClusterView& view, Instant now,
                                    StepEffects& effects) {
  // A starting node does not pause: it serves no clients before it is announced.
  const bool is_up = view.has_registered() && view.is_serving && !view.is_shutting_down;
  if (!is_up && !is_paused_) return;
  // Members that have resigned cannot form the other side of a partition.
  std::vector<MemberView> members = survey.members;
  std::erase_if(members, [&](const MemberView& member) {
    return member.id != view.identity.self && view.raft.configuration.has_resigned(member.id);
  });
  const bool wanted = pause_rule_.update(view.handling, members, !survey.partials.empty(), now);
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

// ---- partitions with other generations ----

PartitionStatus PartitionHandler::local_status(const PartitionSurvey& survey, const ClusterView& view) const {
  PartitionStatus status;
  status.generation = view.generation;
  status.incarnation = view.identity.incarnation;
  status.is_serving = is_serving(view);
  status.is_voter = view.is_voter();
  status.last = view.raft.last;
  status.members_version = view.catalog.counters().members_version;
  status.connections = connections_;
  status.partitioned = tracker_.partitioned();
  for (const MemberView& member : survey.members)
    if (view.detector.is_unreachable(member.id)) status.unreachable.push_back(member.id);
  return status;
}

LocalView PartitionHandler::local_view(const ClusterView& view) const {
  LocalView own;
  own.self = view.identity.self;
  own.generation = view.generation;
  own.is_serving = is_serving(view);
  own.is_rejoining = is_rejoining_;
  own.is_paused = is_paused_;
  own.can_force_recovery = view.handling.every_partition_runs() && view.is_serving && !view.is_shutting_down &&
                           view.self() != nullptr && view.identity.kind == broker::NodeKind::disc;
  own.has_lost_majority = !view.is_majority_reachable();
  own.has_no_leader = !view.raft.leader;
  own.last = view.raft.last;
  if (view.handling.every_partition_runs()) own.members_version = view.catalog.counters().members_version;
  own.is_disc = view.identity.kind == broker::NodeKind::disc;
  return own;
}

void PartitionHandler::step(Received<PartitionStatus> status, const ClusterView& view, Instant now, StepEffects&) {
  if (view.handling.keeps_partitions_separate())
    tracker_.on_status(status.from, std::move(status.message), view.generation, now);
}

void PartitionHandler::step(const ReachabilityChanged& input, const ClusterView&, Instant now, StepEffects&) {
  for (const NodeId node : input.became_unreachable) tracker_.on_unreachable(node, now);
}

void PartitionHandler::step(const ChooseGeneration& input, const ClusterView& view, Instant now, StepEffects& effects) {
  if (!input.survey.compares_generations) return;
  if (view.handling.every_partition_runs()) isolation_.step(input.survey, has_served_, view, now, effects);
  const bool is_running = view.has_registered() && view.self()->running;
  if (is_running && view.raft.promoted &&
      view.applied_configuration.is_voter(view.identity.self, view.raft.member_id)) {
    has_served_ = true;
    is_rejoining_ = false;
  }
  // This process has forced a recovery. It must not return to the nodes that still serve without a majority.
  has_served_ |= !view.generation.ancestors.empty() && view.is_only_member() &&
                 view.raft.configuration.is_voter(view.identity.self, view.identity.incarnation);
  std::vector<NodeId> others;
  std::vector<NodeId> discs;
  for (const MemberView& member : input.survey.members) {
    if (member.id == view.identity.self) continue;
    others.push_back(member.id);
    if (member.kind == broker::NodeKind::disc) discs.push_back(member.id);
  }
  tracker_.set_members(others, discs);
  PartitionAction decision = tracker_.update(local_view(view), now);
  for (const NodeId other : decision.began) {
    const std::string name = view.name_of(other);
    effects.output.log_lines.push_back(
        {fmt::format("partition: node {} reachable again, with another generation", name), LogLevel::error});
    effects.output.node_events.emplace_back(PartitionChange{name, true});
  }
  for (const NodeId other : decision.ended) {
    const std::string name = view.name_of(other);
    effects.output.log_lines.push_back(fmt::format("partition: partition with node {} ended", name));
    effects.output.node_events.emplace_back(PartitionChange{name});
  }
  if (decision.type == PartitionAction::Type::follow) {
    has_served_ = false;
    effects.follows = FollowGeneration{std::move(decision.generation)};
  }
  effects.forces_recovery = decision.type == PartitionAction::Type::force_recovery;
}

std::vector<NodeId> PartitionHandler::partitioned_from(NodeId observer, const ClusterView& view) const {
  if (observer == view.identity.self) return tracker_.partitioned();
  const PartitionStatus* status = tracker_.status_of(observer, updated_at_);
  if (status == nullptr || status->generation.id != view.generation.id) return {};
  return status->partitioned;
}

// In a partition with less than half of the nodes, and after voters have resigned, the failure detector may never have
// enough observers. Here a majority of the voters decides.
void PartitionHandler::propose_down_nodes(const ClusterView& view, StepEffects& effects) {
  const raft::Configuration& group = view.raft.configuration;
  if (!view.is_leader() || view.is_recovering) return;
  if (!view.handling.every_partition_runs() && !group.has_resigned_members()) return;
  view.catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (!node.running || view.reaches(node.id) || view.proposals.has_down_proposal(node.id)) return;
    if (!view.detector.is_unreachable(node.id) && !view.tracker.partitioned(node.id)) return;
    const auto agree = std::ranges::count_if(group.members(), [&](const raft::Member& member) {
      if (!member.voter || member.id == node.id || !view.reaches(member.id)) return false;
      return member.id == view.identity.self ||
             view.detector.reachability(member.id, node.id) == Reachability::unreachable;
    });
    if (static_cast<std::size_t>(agree) >= group.majority())
      effects.propose({view.outages.down_command(node, view.handling.every_partition_runs()), node.id});
  });
}

// ---- autoheal ----

void PartitionHandler::step(const SharePartitionStatus& input, const ClusterView& view, Instant now,
                            StepEffects& effects) {
  if (!input.survey.compares_generations) return propose_down_nodes(view, effects);
  if (view.handling.uses_autoheal()) run_autoheal(input.survey, view, now, effects);
  PartitionStatus status = local_status(input.survey, view);
  status.stamp = static_cast<std::uint64_t>(now);
  const auto has_other_generation = [&](const MemberView& member) {
    const PartitionStatus* theirs = tracker_.status_of(member.id, now);
    return theirs != nullptr && theirs->generation.id != view.generation.id;
  };
  if (view.handling.uses_autoheal() && std::ranges::any_of(input.survey.members, has_other_generation))
    status.members = ids_and_names(input.survey.members);
  for (const MemberView& member : input.survey.members) {
    if (member.id == view.identity.self) continue;
    status.last_stamp = tracker_.last_stamp_of(member.id);
    effects.send(member.id, status);
  }
  propose_down_nodes(view, effects);
}

void PartitionHandler::run_autoheal(const PartitionSurvey& survey, const ClusterView& view, Instant now,
                                    StepEffects& effects) {
  const NodeId self = view.identity.self;
  const PartitionStatus own = local_status(survey, view);
  // Nodes can only agree on the reachability of the members that all of them have.
  std::vector<MemberView> common = survey.members;
  for (const MemberView& peer : survey.members)
    if (const PartitionStatus* status = tracker_.status_of(peer.id, now))
      std::erase_if(common, [&](const MemberView& member) { return !has_member(*status, member); });
  std::vector<HealMember> reachable;
  for (const MemberView& member : common) {
    if (!member.is_reachable) continue;
    const PartitionStatus* status = member.id == self ? &own : tracker_.status_of(member.id, now);
    if (status == nullptr) return;  // not yet received
    HealMember heal_member{member.id,
                           member.name,
                           status->generation.id,
                           status->is_serving,
                           status->connections,
                           !status->partitioned.empty(),
                           status->unreachable,
                           member.kind == broker::NodeKind::disc,
                           status->members_version};
    std::erase_if(heal_member.unreachable,
                  [&](NodeId node) { return std::ranges::find(common, node, &MemberView::id) == common.end(); });
    std::ranges::sort(heal_member.unreachable);
    reachable.push_back(std::move(heal_member));
  }
  const std::optional<std::uint64_t> winner = autoheal_.update(self, reachable, now);
  if (!winner) return;
  const FollowWinner decision{*winner};
  for (const HealMember& heal_member : reachable) {
    if (!heal_member.is_serving || heal_member.generation == *winner) continue;
    if (heal_member.id == self)
      step(Received<FollowWinner>{self, decision}, view, now, effects);
    else
      effects.send(heal_member.id, decision);
  }
}

void PartitionHandler::step(const Received<FollowWinner>& decision, const ClusterView& view, Instant now,
                            StepEffects& effects) {
  const std::uint64_t generation = decision.message.generation;
  if (!view.handling.uses_autoheal() || winner_ != 0 || !has_served_ || generation == view.generation.id) return;
  if (!tracker_.served_generation(generation, now)) return;
  winner_ = generation;
  winner_chosen_at_ = now;
  effects.output.log_lines.push_back(
      {fmt::format("autoheal: node {} chose another partition; closing client connections and rejoining",
                   view.name_of(decision.from)),
       LogLevel::warning});
}

void PartitionHandler::step(const FollowWinnerWhenDue& input, const ClusterView& view, Instant now,
                            StepEffects& effects) {
  if (!input.survey.compares_generations || winner_ == 0 || now < winner_chosen_at_ + kDisconnectFor_ms) return;
  std::optional<LogGeneration> winner = tracker_.served_generation(std::exchange(winner_, 0), now);
  if (!winner || winner->id == view.generation.id) {
    effects.output.log_lines.push_back(
        {"autoheal: winning partition unreachable; keeping the current generation", LogLevel::warning});
    return;
  }
  is_rejoining_ = true;
  has_served_ = false;
  effects.follows = FollowGeneration{*std::move(winner), true};
}

}  // namespace warren::cluster
