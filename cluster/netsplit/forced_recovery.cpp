#include "cluster/netsplit/forced_recovery.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <tuple>
#include <utility>
#include <variant>

#include "base/features.hpp"
#include "base/rng.hpp"
#include "broker/catalog/codec/command_codec.hpp"
#include "cluster/controller/disc_rule.hpp"
#include "cluster/controller/log_command.hpp"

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
// A voter that is only silent is probably paused, and gets nine tenths of the wait limit. The rest of it lets mirrored
// queues fail over before their clients are refused.
bool are_other_voters_given_up(const ClusterView& view, Instant isolated_since, Instant now) {
  const DetectorSettings& settings = view.detector.settings();
  if (now < isolated_since + settings.give_up_after_ms() - settings.down_after_ms) return false;
  return std::ranges::all_of(view.raft.configuration.members(), [&](const raft::Member& member) {
    if (member.id == view.identity.self || !member.voter) return true;
    const Instant least_ms = settings.give_up_after_ms();
    const Instant limit_ms = view.outages.wait_limit_ms();
    const Instant silence_ms = view.awaits(member.id) ? limit_ms - std::max(least_ms, limit_ms / 10) : 0;
    return view.detector.is_silent_since(member.id, now - std::max(least_ms, silence_ms));
  });
}

// Elections take precedence over a recovery, because a ram node that has only restarted can still vote.
constexpr Instant kElectionWithin_ms = 3000;

bool descends_from(const LogGeneration& younger, const LogGeneration& older) {
  return std::ranges::find(younger.ancestors, older.id) != younger.ancestors.end();
}

// Whether the Raft group certainly consists of the two nodes of a pair, both with a vote, and the catalog lists this
// process. A commit then needs both nodes, so each has every committed entry.
bool is_one_of_two_voters(const ClusterView& view) {
  // The peer of a stopping node may be the only voter by now.
  if (view.is_shutting_down || !view.has_registered()) return false;
  // The silence of the peer probably means that it has removed this node.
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

// Whether an entry that is not applied here removes this node. The peer may have committed it without this node
// learning that. Then the peer is silent because it is a cluster of one, and has committed further entries, which a
// new generation would discard.
bool has_unapplied_removal(const ClusterView& view) {
  return has_unapplied(view, [&](const broker::Command& command) {
    const auto* removal = std::get_if<broker::RemoveNode>(&command);
    return removal != nullptr && removal->node == view.identity.self;
  });
}

// Returns the ram node if this is the disc node of a pair, and can elect no leader without it. Every change of the
// definitions or nodes has needed this node, so its log contains them all, even if it has just started. That is not
// true of a log from a backup.
const broker::NodeDefinition* find_needed_ram_partner(const ClusterView& view) {
  const broker::NodeDefinition* partner = view.catalog.node(view.partner());
  if (partner == nullptr || partner->kind != broker::NodeKind::ram || view.identity.kind != broker::NodeKind::disc)
    return nullptr;
  if (view.self() == nullptr || view.self()->decommissioning) return nullptr;
  if (view.raft.leader || view.is_only_voter() || view.is_shutting_down || view.identity.may_have_left) return nullptr;
  if (view.identity.is_restored && !view.has_registered()) return nullptr;
  const bool may_have_other_nodes =
      view.raft.configuration.members().size() > 2 || has_unapplied(view, [](const broker::Command& command) {
        return std::holds_alternative<broker::AddNode>(command) || std::holds_alternative<broker::RemoveNode>(command);
      });
  return may_have_other_nodes ? nullptr : partner;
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

}  // namespace

bool takes_precedence(const LogGeneration& one, const LogGeneration& other) {
  if (one.id == other.id || descends_from(other, one)) return false;
  if (descends_from(one, other)) return true;
  if (one.operator_recoveries != other.operator_recoveries) return one.operator_recoveries > other.operator_recoveries;
  return std::tie(one.is_from_ram_node, one.recovered_by, one.id) <
         std::tie(other.is_from_ram_node, other.recovered_by, other.id);
}

void ForcedRecovery::step(const Update&, const ClusterView& view, Instant now, StepEffects& effects) {
  if (view.raft.applied > applied_at_start_.index) applied_at_start_ = {};
  if (applied_at_start_ != raft::LogId{} && !view.is_shutting_down && has_forgotten_entry(view, applied_at_start_)) {
    effects.output.log_lines.push_back(
        {"raft: another node has lost committed entries; its data may come from an old snapshot", LogLevel::error,
         LogCategory::raft});
    applied_at_start_ = {};
    effects.forces_recovery = true;
    return;
  }
  if (is_ram_partner_lost(view, now)) {
    effects.forces_recovery = true;
    return;
  }
  if (view.is_majority_reachable() || view.is_paused || !continues_alone(view.outlook()) || !is_one_of_two_voters(view)) {
    isolated_since_ = kNever;
    return;
  }
  if (isolated_since_ == kNever) isolated_since_ = now;
  const bool is_due = are_other_voters_given_up(view, isolated_since_, now) || other_voters_ended(view);
  effects.forces_recovery = is_due && !has_unapplied_removal(view);
}

// A ram node loses its log with its process, so the disc node must not wait for that log. What the ram node has
// confirmed meanwhile stays on its disk, and is republished when it follows the new generation.
bool ForcedRecovery::is_ram_partner_lost(const ClusterView& view, Instant now) {
  const broker::NodeDefinition* partner = find_needed_ram_partner(view);
  leaderless_since_ = partner == nullptr ? kNever : std::min(leaderless_since_, now);
  if (partner == nullptr || now < leaderless_since_ + kElectionWithin_ms) return false;
  if (view.reaches(partner->id)) {
    const NodeStatus* status = view.peer_statuses.find(partner->id);
    return status != nullptr && status->last_log == raft::LogId{};
  }
  if (view.handling.mode == NetsplitMode::pause_minority || view.is_paused) return false;
  // A partner that is only silent may be running, and gets the wait limit.
  const Instant limit_ms = view.outages.wait_limit_ms();
  const bool is_overdue =
      now >= leaderless_since_ + limit_ms && view.detector.is_silent_since(partner->id, now - limit_ms);
  return view.outages.is_stopped(partner->id) || is_overdue;
}

void ForcedRecovery::step(const BeginRecovery& input, const ClusterView& view, Instant, StepEffects& effects) {
  // A ram node that has just restarted has no definitions, and a witness stores none. The other nodes would follow the
  // new generation, and lose theirs.
  if (!view.has_definitions() || view.identity.kind == broker::NodeKind::witness) return;
  if (std::exchange(is_pending_, true)) return;
  is_by_operator_ = input.is_by_operator;
  effects.output.log_lines.push_back(
      {fmt::format("raft: forced recovery: continuing without the other nodes, {}",
                   input.is_by_operator ? "as force_boot has requested" : "which rejoin when they return"),
       LogLevel::warning, LogCategory::raft});
  effects.commits_log = true;
}

void ForcedRecovery::start_generation(const NodeIdentity& identity, std::uint64_t seed) {
  is_pending_ = false;
  applied_at_start_ = {};
  isolated_since_ = leaderless_since_ = kNever;
  // The id must differ from that of a peer which recovers at the same time, even with the same seed.
  Rng rng(Rng(seed).next() + 3 * Rng(identity.incarnation).next() + identity.self.value);
  LogGeneration next{rng.next() | 1, generation_.ancestors, identity.name, generation_.operator_recoveries};
  next.is_from_ram_node = identity.kind != broker::NodeKind::disc;
  if (is_by_operator_) ++next.operator_recoveries;
  if (next.ancestors.size() >= kAncestorsMax) next.ancestors.erase(next.ancestors.begin());
  next.ancestors.push_back(generation_.id);
  generation_ = std::move(next);
  is_durable_ = false;
}

std::vector<NodeId> excluded_nodes(const std::vector<broker::NodeDefinition>& peers) {
  std::vector<NodeId> nodes;
  for (const broker::NodeDefinition& peer : peers)
    if (peer.running) nodes.push_back(peer.id);
  return nodes;
}

// ---- generations of other nodes ----

// The receiver may drop its own log because of this notice. If this node then crashed and returned without the
// generation, the receiver would follow one that no longer exists. So it must be durable here first.
// Nor may the disc node follow a ram node that has restarted, and has lost the definitions of its generation.
void ForcedRecovery::send_generation(NodeId to, const ClusterView& view, StepEffects& effects) const {
  if (is_durable_ && (view.has_definitions() || !generation_.is_from_ram_node))
    effects.send(to, GenerationNotice{generation_});
}

void ForcedRecovery::step(const OtherGenerationSeen& input, const ClusterView& view, Instant, StepEffects& effects) {
  send_generation(input.from, view, effects);
}

void ForcedRecovery::step(const AnnounceGeneration& input, const ClusterView& view, Instant, StepEffects& effects) {
  if (!view.is_leader() || (view.self() == nullptr && !view.is_only_member())) return;
  for (const broker::NodeDefinition& peer : input.peers)
    if (view.raft.configuration.find(peer.id) == nullptr) send_generation(peer.id, view, effects);
}

void ForcedRecovery::step(const Received<GenerationNotice>& notice, const ClusterView& view, Instant,
                          StepEffects& effects) {
  const LogGeneration& other = notice.message.generation;
  if (other.id == generation_.id || is_pending_) return;
  // The sender is behind, and only has to learn of this generation.
  if (descends_from(generation_, other)) return send_generation(notice.from, view, effects);
  // Neither descends from the other: both sides have continued alone. That was no partition if this ram node has
  // restarted since.
  const bool has_lost_own =
      generation_.is_from_ram_node && !view.has_definitions() && takes_precedence(other, generation_);
  if (!descends_from(other, generation_) && !has_lost_own) {
    const bool yields = takes_precedence(other, generation_);
    const std::string name = view.name_of(notice.from);
    effects.output.log_lines.push_back(
        {fmt::format("partition: node {} also forced a recovery; {} discards its generation", name,
                     yields ? "this node" : "that node"),
         LogLevel::warning});
    if (!yields) return send_generation(notice.from, view, effects);
    // The netsplit is noticed only now that it is over, so both of its events are published at once.
    for (const bool began : {true, false}) effects.output.node_events.emplace_back(NetsplitChange{name, began});
  }
  effects.follows = FollowGeneration{other};
}

void ForcedRecovery::step(const FollowGeneration& input, const ClusterView&, Instant, StepEffects& effects) {
  effects.output.log_lines.push_back(
      {"raft: generation superseded: another node has continued without this one, which now rejoins it and keeps its "
       "messages",
       LogLevel::warning, LogCategory::raft});
  generation_ = input.generation;
  applied_at_start_ = {};
  leaderless_since_ = kNever;
  is_durable_ = true;
}

}  // namespace warren::cluster
