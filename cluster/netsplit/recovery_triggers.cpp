#include "cluster/netsplit/recovery_triggers.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "broker/catalog/codec/command_codec.hpp"
#include "cluster/controller/disc_rule.hpp"
#include "cluster/controller/log_command.hpp"
#include "cluster/netsplit/lost_logs.hpp"

namespace warren::cluster {
namespace {

// Whether all other voters have announced their stop and ended. None of them can commit anything then, so there is no
// need to wait for them.
bool other_voters_ended(const ClusterView& view) {
  return std::ranges::all_of(view.raft.configuration.members(), [&](const raft::Member& member) {
    const broker::NodeDefinition* node = view.catalog.node(member.id);
    return member.id == view.identity.self || !member.voter ||
           (node != nullptr && !node->running && view.is_stopping(member.id) && view.outages.seems_ended(*node));
  });
}

// A voter whose port refuses connections is unreachable at once. But it may run behind a firewall and see the same, and
// then both would continue alone because of a short interruption. So a forced recovery, which cannot be undone, also
// waits until the voter's last message is old enough.
//
// A voter that is only unresponsive is probably paused, and gets nine tenths of the wait limit. The rest of it lets
// mirrored queues fail over before their clients are refused.
bool have_other_voters_failed(const ClusterView& view, Instant isolated_since, Instant now) {
  const DetectorSettings& settings = view.detector.settings();
  if (now < isolated_since + settings.failed_after_ms() - settings.down_after_ms) return false;
  return std::ranges::all_of(view.raft.configuration.members(), [&](const raft::Member& member) {
    if (member.id == view.identity.self || !member.voter) return true;
    const Instant least_ms = settings.failed_after_ms();
    const Instant limit_ms = view.outages.wait_limit_ms();
    const Instant silence_ms = view.awaits(member.id) ? limit_ms - std::max(least_ms, limit_ms / 10) : 0;
    return view.detector.is_unresponsive_since(member.id, now - std::max(least_ms, silence_ms));
  });
}

// Elections take precedence over a recovery, because a ram node that has only restarted can still vote.
constexpr Instant kElectionWithin_ms = 3000;

// Whether the Raft group certainly consists of the two nodes of a pair, both with a vote, and the catalog lists this
// process. A commit then needs both nodes, so each has every committed entry.
bool is_one_of_two_voters(const ClusterView& view) {
  // The peer of a stopping node may be the only voter by now.
  if (view.is_shutting_down || !view.has_registered()) return false;
  // The peer is probably unresponsive because it has removed this node.
  if (view.self()->decommissioning && view.self()->draining) return false;
  // An uncommitted or outdated configuration may hide a third member (see Peers::commit_index), with which the peer may
  // have a majority.
  return view.raft.configuration == view.applied_configuration && view.is_voter();
}

// Whether the log contains a command that is not applied here, and for which `matches` returns true.
template <class Matches>
bool has_unapplied(const ClusterView& view, const Matches& matches) {
  const raft::Index applied = std::max(view.raft.applied, view.log.base().index);
  for (raft::Index index = applied + 1; index <= view.log.last_index(); ++index) {
    const raft::Entry& entry = view.log.at(index);
    LogCommand logged;
    broker::Command command;
    if (entry.type != kDefinitions && entry.type != kTopology) continue;
    if (decode(entry.command, logged) && broker::decode(logged.command, command) && matches(command)) return true;
  }
  return false;
}

// Whether an entry that is not applied here removes the node. If it removes this node, the peer may have committed the
// entry without this node learning that. Then the peer sends nothing because it is a cluster of one, and has committed
// further entries, which a new generation would discard.
bool has_unapplied_removal(NodeId node, const ClusterView& view) {
  return has_unapplied(view, [&](const broker::Command& command) {
    const auto* removal = std::get_if<broker::RemoveNode>(&command);
    return removal != nullptr && removal->node == node;
  });
}

// Whether this is the only disc node of a pair, and certainly has no third node. It needs no vote to know that it has
// every definition.
bool is_only_disc_node_of_two(const ClusterView& view) {
  const broker::NodeDefinition* partner = view.catalog.node(view.partner());
  if (partner == nullptr || partner->kind == broker::NodeKind::disc || view.identity.kind != broker::NodeKind::disc)
    return false;
  if (view.self() == nullptr || view.self()->decommissioning || view.identity.may_have_left) return false;
  return !has_unapplied(view, [](const broker::Command& command) {
    return std::holds_alternative<broker::AddNode>(command) || std::holds_alternative<broker::RemoveNode>(command);
  });
}

// A partner that is only unresponsive may be running, and gets the wait limit.
bool is_partner_gone(const ClusterView& view, Instant isolated_since, Instant now) {
  if (view.raft.leader || now < isolated_since + kElectionWithin_ms) return false;
  const Instant limit_ms = view.outages.wait_limit_ms();
  const bool is_overdue =
      now >= isolated_since + limit_ms && view.detector.is_unresponsive_since(view.partner(), now - limit_ms);
  return view.outages.is_stopped(view.partner()) || is_overdue;
}

// Describes all nodes, this one first. Returns nothing if one is absent, or may still end the wait by itself: it has a
// leader, or holds a log of another generation, which the nodes are about to compare.
std::optional<std::vector<LogHolder>> survey_logs(const ClusterView& view) {
  const raft::Configuration& group = view.raft.configuration;
  const ClusterShape shape = view.shape();
  std::vector<LogHolder> holders;
  for (const ShapeNode& node : shape.nodes) {
    const bool is_disc = node.kind == broker::NodeKind::disc;
    if (node.id == view.identity.self) {
      holders.push_back({node.id, is_disc, node.is_voter, view.voter_status(), view.catalog.revision()});
      continue;
    }
    const broker::NodeDefinition* defined = view.catalog.node(node.id);
    const bool has_left = defined == nullptr && node.id <= view.catalog.counters().node;
    const bool has_never_run = defined != nullptr && defined->incarnation == 0 && group.find(node.id) == nullptr;
    const NodeStatus* status = view.reaches(node.id) ? view.peer_statuses.find(node.id) : nullptr;
    if (status == nullptr) {
      if (!has_left && !has_never_run && !has_unapplied_removal(node.id, view)) return std::nullopt;
      holders.push_back({node.id, false, node.is_voter});
      continue;
    }
    const bool has_log = status->last_log != raft::LogId{};
    const bool is_same_generation = status->generation == view.generation.id;
    if (status->leader || status->is_stopping || (!is_same_generation && (is_disc || has_log))) return std::nullopt;
    VoterStatus voter = status->voter;
    if (!voter.is_reported) voter = {true, has_log, status->last_log, status->last_log};
    holders.push_back({node.id, is_disc, node.is_voter, is_same_generation ? voter : VoterStatus{}, status->revision});
  }
  return holders;
}

// Whether a committed entry is not on a majority of the voters any more, and this node has the longest log. That
// happens when a voter is put back to an old snapshot of its disk. An election could then choose a log without the
// entry, which this node has already applied: it could neither follow that leader nor, if it has resigned, replace it.
// A new generation makes the other nodes follow this log instead.
//
// The entry was applied by a former process, so every status that this process has received is later than the commit.
bool has_forgotten_entry(const ClusterView& view, raft::LogId committed) {
  const raft::Configuration& group = view.applied_configuration;
  std::size_t lacking = 0;
  for (const auto& [node, status] : view.peer_statuses.all()) {
    if (status.last_log == raft::LogId{}) continue;
    if (status.generation != view.generation.id) return false;
    const broker::NodeDefinition* peer = view.catalog.node(node);
    if (peer == nullptr || peer->kind != broker::NodeKind::disc) continue;
    // Several nodes may notice this, but only one acts: the one with the longest log, or else with the lowest id.
    if (std::pair(status.last_log, view.identity.self) > std::pair(view.raft.last, node)) return false;
    const raft::Member* member = group.find(node);
    lacking += member != nullptr && member->voter && status.last_log < committed;
  }
  return view.identity.kind == broker::NodeKind::disc && lacking + group.majority() > group.voter_count();
}

// Whether this node has discarded its log for that of another disc node, which it has not received and cannot reach.
// Its own catalog is older than that log, and may not even show that the other node has ever run.
bool awaits_absent_founder(const ClusterView& view) {
  const LogGeneration& generation = view.generation;
  if (view.raft.applied != 0 || generation.ancestors.empty() || generation.is_from_ram_node) return false;
  const broker::NodeDefinition* founder = view.catalog.find_node(generation.recovered_by);
  if (founder == nullptr) return true;
  return founder->id != view.identity.self &&
         (!view.reaches(founder->id) || view.peer_statuses.find(founder->id) == nullptr);
}

}  // namespace

void RecoveryTriggers::step(const Update&, const ClusterView& view, Instant now, StepEffects& effects) {
  if (view.raft.applied > applied_at_start_.index) applied_at_start_ = {};
  if (view.is_shutting_down || view.is_recovering) return;
  if (awaits_absent_founder(view)) {
    isolated_since_ = hopeless_since_ = kNever;
    return;
  }
  const auto recover_because = [&](const char* reason, LogLevel level) {
    effects.output.log_lines.push_back({reason, level, LogCategory::raft});
    effects.forces_recovery = true;
  };
  if (applied_at_start_ != raft::LogId{} && has_forgotten_entry(view, applied_at_start_)) {
    applied_at_start_ = {};
    recover_because("raft: another node has lost committed entries; its data may come from an old snapshot",
                    LogLevel::error);
  } else if (is_election_hopeless(view, now)) {
    recover_because(
        "raft: restarted ram nodes or witnesses have lost the log, so no leader can be elected. This disc node has the "
        "latest definitions",
        LogLevel::warning);
  } else {
    effects.forces_recovery = has_lost_partner(view, now);
  }
}

bool RecoveryTriggers::has_lost_partner(const ClusterView& view, Instant now) {
  if (view.is_majority_reachable() || view.is_paused || !continues_alone(view.outlook())) {
    isolated_since_ = kNever;
    return false;
  }
  isolated_since_ = std::min(isolated_since_, now);
  if (is_one_of_two_voters(view) && (have_other_voters_failed(view, isolated_since_, now) || other_voters_ended(view)))
    return !has_unapplied_removal(view.identity.self, view);
  return is_only_disc_node_of_two(view) && is_partner_gone(view, isolated_since_, now);
}

// What the other nodes have confirmed beyond this node's log stays on their disks, and is republished when they follow
// the new generation. A log from a backup may lack definitions that no other node has any more, so an operator decides.
bool RecoveryTriggers::is_election_hopeless(const ClusterView& view, Instant now) {
  const bool may_recover = !view.raft.leader && view.identity.kind == broker::NodeKind::disc &&
                           view.self() != nullptr && (!view.identity.is_restored || view.has_registered());
  const std::optional<std::vector<LogHolder>> holders = may_recover ? survey_logs(view) : std::nullopt;
  if (!holders || find_founder_after_lost_logs(*holders) != view.identity.self) {
    hopeless_since_ = kNever;
    return false;
  }
  hopeless_since_ = std::min(hopeless_since_, now);
  return now >= hopeless_since_ + kElectionWithin_ms;
}

}  // namespace warren::cluster
