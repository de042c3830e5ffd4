#include "cluster/partition/forced_recovery.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/mutants.hpp"
#include "base/rng.hpp"

namespace warren::cluster {
namespace {

// Whether all other voters have announced their stop and ended: none of them can commit anything.
bool other_voters_ended(const ClusterView& view) {
  return std::ranges::all_of(view.raft.configuration.members(), [&](const raft::Member& member) {
    const broker::NodeDefinition* node = view.catalog.node(member.id);
    return member.id == view.identity.self || !member.voter ||
           (node != nullptr && !node->running && view.is_stopping(member.id) && view.outages.seems_ended(*node));
  });
}

// A voter whose port refuses connections is unreachable at once. But it may run behind a firewall and see the same, and
// both would continue alone. So the time counts from its last message.
bool are_other_voters_given_up(const ClusterView& view, Instant isolated_since, Instant now) {
  const DetectorSettings& settings = view.detector.settings();
  if (now < isolated_since + settings.give_up_after_ms() - settings.down_after_ms) return false;
  return std::ranges::none_of(view.raft.configuration.members(), [&](const raft::Member& member) {
    return member.voter && view.outages.refused_since(member.id) != kNever &&
           !view.detector.is_silent_since(member.id, now - settings.give_up_after_ms());
  });
}

// In a cluster of two disc nodes, one may continue alone: both have every committed entry, so nothing is lost. It must
// have served clients since its start, otherwise it may lack entries.
bool may_continue_alone(const ClusterView& view) {
  const raft::Configuration& configuration = view.raft.configuration;
  // With resigned members the cluster is larger than two. And the peer of a stopping node may be the only voter by now.
  if (configuration.has_resigned_members() || view.is_shutting_down) return false;
  const raft::Member* self = configuration.find(view.identity.self);
  // The configuration must be applied. An uncommitted or outdated one may hide a third member (see
  // Peers::commit_index).
  const bool certain = configuration == view.applied_configuration || mutant("recover_uncommitted_configuration");
  return certain && configuration.voter_count() == 2 && self != nullptr && self->voter && view.raft.promoted &&
         view.has_registered() && view.identity.kind == broker::NodeKind::disc;
}

}  // namespace

void ForcedRecovery::step(const Update&, const ClusterView& view, Instant now, StepEffects& effects) {
  using enum PartitionMode;
  if (view.handling.mode != automatic && (view.handling.mode != pause_if_all_down || view.is_paused)) return;
  if (!may_continue_alone(view) || view.is_majority_reachable()) {
    isolated_since_ = kNever;
    return;
  }
  if (isolated_since_ == kNever) isolated_since_ = now;
  effects.forces_recovery = are_other_voters_given_up(view, isolated_since_, now) || other_voters_ended(view);
}

void ForcedRecovery::step(const BeginRecovery& input, const ClusterView& view, Instant, StepEffects& effects) {
  // The other nodes would follow the new generation, and lose their definitions.
  if (!view.has_definitions() || view.identity.kind == broker::NodeKind::witness) return;
  if (std::exchange(is_pending_, true)) return;
  is_by_operator_ = input.is_by_operator;
  effects.output.log_lines.push_back({"raft: forced recovery: continuing as the only member, in a new generation",
                                      LogLevel::warning, LogCategory::raft});
  effects.commits_log = true;
}

void ForcedRecovery::start_generation(const NodeIdentity& identity, std::uint64_t seed) {
  is_pending_ = false;
  isolated_since_ = kNever;
  Rng rng(Rng(seed).next() + 3 * Rng(identity.incarnation).next() + identity.self.value);
  LogGeneration next{rng.next() | 1, generation_.ancestors, identity.name};
  if (next.ancestors.size() >= kAncestorsMax) next.ancestors.erase(next.ancestors.begin());
  next.ancestors.push_back(generation_.id);
  generation_ = std::move(next);
  is_durable_ = false;
}

std::vector<NodeId> excluded_nodes(const std::vector<broker::NodeDefinition>& peers, const ClusterView& view) {
  std::vector<NodeId> nodes;
  for (const broker::NodeDefinition& peer : peers) {
    const bool follows = view.handling.every_partition_runs() && !view.detector.is_unreachable(peer.id) &&
                         !view.tracker.partitioned(peer.id);
    if (peer.running && !follows) nodes.push_back(peer.id);
  }
  return nodes;
}

// ---- generations of other nodes ----

// The receiver may drop its own log, so this generation must already be durable here.
void ForcedRecovery::send_generation(NodeId to, const ClusterView& view, StepEffects& effects) const {
  if (view.handling.keeps_partitions_separate()) return;  // PartitionStatus is sent instead
  if (is_durable_) effects.send(to, GenerationNotice{generation_});
}

void ForcedRecovery::step(const OtherGenerationSeen& input, const ClusterView& view, Instant, StepEffects& effects) {
  send_generation(input.from, view, effects);
}

void ForcedRecovery::step(const AnnounceGeneration& input, const ClusterView& view, Instant, StepEffects& effects) {
  if (!view.is_leader() || (view.self() == nullptr && !view.is_only_member()) || mutant("hide_generation")) return;
  for (const broker::NodeDefinition& peer : input.peers)
    if (view.raft.configuration.find(peer.id) == nullptr) send_generation(peer.id, view, effects);
}

void ForcedRecovery::step(const Received<GenerationNotice>& notice, const ClusterView& view, Instant,
                          StepEffects& effects) {
  const LogGeneration& other = notice.message.generation;
  if (other.id == generation_.id || is_pending_ || view.handling.keeps_partitions_separate()) return;
  if (descends_from(generation_, other)) return send_generation(notice.from, view, effects);
  if (!descends_from(other, generation_)) {
    const bool yields = takes_precedence(other, generation_);
    const std::string name = view.name_of(notice.from);
    effects.output.log_lines.push_back(
        {fmt::format("partition: node {} forced a recovery too; {} discards its generation", name,
                     yields ? "this node" : "that node"),
         LogLevel::warning});
    if (!yields) return send_generation(notice.from, view, effects);
    // The partition has already ended: publish both events now.
    for (const bool began : {true, false}) effects.output.node_events.emplace_back(PartitionChange{name, began});
  }
  effects.follows = FollowGeneration{other};
}

void ForcedRecovery::step(const FollowGeneration& input, const ClusterView&, Instant, StepEffects& effects) {
  effects.output.log_lines.push_back(
      {"raft: generation superseded by another node's forced recovery; rejoining without the local log",
       LogLevel::warning, LogCategory::raft});
  generation_ = input.generation;
  is_durable_ = true;
}

// A node that drops a log of which it is a member needs a new member id, although its process is the same.
std::uint64_t ForcedRecovery::next_incarnation(const ClusterView& view) {
  const std::uint64_t incarnation = view.identity.incarnation;
  if (!view.handling.keeps_partitions_separate()) return incarnation;
  return Rng(incarnation + 2 * ++dropped_logs_).next() | 1;
}

}  // namespace warren::cluster
