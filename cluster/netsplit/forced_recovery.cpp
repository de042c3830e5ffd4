#include "cluster/netsplit/forced_recovery.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/features.hpp"
#include "base/rng.hpp"

namespace warren::cluster {
namespace {

// After a split brain, the clients of the losing side get this long to reconnect before their queues count as unused.
constexpr Instant kClientsReturnWithin_ms = 30'000;

bool descends_from(const LogGeneration& younger, const LogGeneration& older) {
  return std::ranges::find(younger.ancestors, older.id) != younger.ancestors.end();
}

void add_ancestor(LogGeneration& generation, std::uint64_t id) {
  if (generation.ancestors.size() >= kAncestorsMax) generation.ancestors.erase(generation.ancestors.begin());
  generation.ancestors.push_back(id);
}

}  // namespace

bool takes_precedence(const LogGeneration& one, const LogGeneration& other) {
  if (one.id == other.id || descends_from(other, one)) return false;
  if (descends_from(one, other)) return true;
  if (one.operator_recoveries != other.operator_recoveries) return one.operator_recoveries > other.operator_recoveries;
  if (one.is_used != other.is_used) return one.is_used;
  return std::tie(one.is_from_ram_node, one.recovered_by, one.id) <
         std::tie(other.is_from_ram_node, other.recovered_by, other.id);
}

void ForcedRecovery::step(const BeginRecovery& input, const ClusterView& view, Instant, StepEffects& effects) {
  // A ram node that has just restarted has no definitions, and a witness stores none. The other nodes would follow the
  // new generation, and lose theirs.
  if (!view.has_definitions() || view.identity.kind == broker::NodeKind::witness) return;
  if (std::exchange(is_pending_, true)) return;
  is_by_operator_ = input.is_by_operator;
  if (view.raft.applied != 0) discarded_ = 0;
  effects.output.log_lines.push_back(
      {fmt::format("raft: forced recovery: continuing without the other nodes, {}",
                   input.is_by_operator ? "as an operator has requested"
                                        : "automatically, because they are unreachable; they rejoin when they return"),
       LogLevel::warning, LogCategory::raft});
  effects.commits_log = true;
}

void ForcedRecovery::start_generation(const NodeIdentity& identity, std::uint64_t seed) {
  is_pending_ = false;
  // The id must differ from that of a peer which recovers at the same time, even with the same seed.
  Rng rng(Rng(seed).next() + 3 * Rng(identity.incarnation).next() + identity.self.value);
  LogGeneration next{rng.next() | 1, generation_.ancestors, identity.name, generation_.operator_recoveries};
  next.is_from_ram_node = identity.kind != broker::NodeKind::disc;
  next.is_used = std::exchange(is_next_used_, false);
  if (is_by_operator_) ++next.operator_recoveries;
  // The winner's snapshot has never arrived, so the catalog still comes from the discarded generation.
  if (const std::uint64_t discarded = std::exchange(discarded_, 0); discarded != 0) add_ancestor(next, discarded);
  add_ancestor(next, generation_.id);
  generation_ = std::move(next);
  undurable_writes_ = 1;
}

void ForcedRecovery::step(const GenerationUsed&, const ClusterView& view, Instant, StepEffects& effects) {
  // Until the log has arrived, clients still use the discarded generation.
  if (view.raft.applied == 0 || view.catalog.feature_level() < kUsedSideWins.level) return;
  // A recovery commits the changes that have waited for the peer, and only the new generation will have them.
  is_next_used_ = is_pending_;
  // The first generation loses to any other.
  if (is_pending_ || generation_.is_used || generation_.ancestors.empty()) return;
  generation_.is_used = true;
  ++undurable_writes_;
  effects.output.changed_generation = generation_;
}

void ForcedRecovery::step(const Update&, const ClusterView& view, Instant, StepEffects&) {
  std::erase_if(rejoining_, [&](NodeId node) {
    return view.catalog.node(node) == nullptr || view.catalog.node_running(node) || !view.reaches(node);
  });
}

std::vector<NodeId> excluded_nodes(const std::vector<broker::NodeDefinition>& peers) {
  std::vector<NodeId> nodes;
  for (const broker::NodeDefinition& peer : peers)
    if (peer.running) nodes.push_back(peer.id);
  return nodes;
}

// ---- generations of other nodes ----

// The receiver may drop its own log because of this notice. If this node then crashed and returned without the
// generation or its mark of use, each node would follow the other's. So both must be durable here first.
// Nor may the disc node follow a ram node that has restarted, and has lost the definitions of its generation.
void ForcedRecovery::send_generation(NodeId to, const ClusterView& view, StepEffects& effects) const {
  if (is_durable() && !has_lost_own_generation(view))
    effects.send(to, GenerationNotice{generation_, view.identity.feature_level});
}

void ForcedRecovery::step(const OtherGenerationSeen& input, const ClusterView& view, Instant, StepEffects& effects) {
  send_generation(input.from, view, effects);
}

void ForcedRecovery::step(const AnnounceGeneration& input, const ClusterView& view, Instant, StepEffects& effects) {
  if (!view.is_leader() || (view.self() == nullptr && !view.is_only_member())) return;
  for (const broker::NodeDefinition& peer : input.peers)
    if (view.raft.configuration.find(peer.id) == nullptr) send_generation(peer.id, view, effects);
}

void ForcedRecovery::step(const Received<GenerationNotice>& notice, const ClusterView& view, Instant now,
                          StepEffects& effects) {
  const LogGeneration& other = notice.message.generation;
  if (other.id == generation_.id || is_pending_) return;
  if (notice.message.is_conceded) return on_conceded(notice, view, now, effects);
  const bool yields =
      takes_precedence(other, generation_) || (has_lost_own_generation(view) && !descends_from(generation_, other));
  if (!yields) return send_generation(notice.from, view, effects);
  if (is_outdated(notice, view, effects)) return;
  // If neither descends from the other, both sides have continued alone. That was no partition if this ram node has
  // restarted since.
  const bool was_split = !descends_from(other, generation_) && !has_lost_own_generation(view);
  if (was_split) {
    const std::string name = view.name_of(notice.from);
    effects.output.log_lines.push_back(
        {fmt::format("partition: node {} also forced a recovery; this node discards its generation", name),
         LogLevel::warning});
    // The netsplit is noticed only now that it is over, so both of its events are published at once.
    for (const bool began : {true, false}) effects.output.node_events.emplace_back(NetsplitChange{name, began});
  }
  if (was_split || view.has_registered()) {
    effects.send(notice.from, GenerationNotice{generation_, view.identity.feature_level, true});
    clients_return_until_ = now + kClientsReturnWithin_ms;
  }
  effects.follows = FollowGeneration{other};
}

// Following such a node would lower the cluster's feature level.
bool ForcedRecovery::is_outdated(const Received<GenerationNotice>& notice, const ClusterView& view,
                                 StepEffects& effects) {
  const FeatureLevel level = std::max(notice.message.feature_level, kOldestPeerLevel);
  if (level >= view.catalog.feature_level()) return false;
  if (std::exchange(refused_, notice.message.generation.id) != notice.message.generation.id)
    effects.output.log_lines.push_back(
        {fmt::format(
             "raft: node {} has continued alone, but has feature level {}, and this cluster has committed level "
             "{}. This node does not follow it until you upgrade that node",
             view.name_of(notice.from), level, view.catalog.feature_level()),
         LogLevel::error, LogCategory::raft});
  return true;
}

void ForcedRecovery::on_conceded(const Received<GenerationNotice>& notice, const ClusterView& view, Instant now,
                                 StepEffects& effects) {
  rejoining_.insert(notice.from);
  clients_return_until_ = now + kClientsReturnWithin_ms;
  if (descends_from(generation_, notice.message.generation)) return;
  const std::string loser = view.name_of(notice.from);
  effects.output.log_lines.push_back(fault_line(
      LastingFault::split_brain,
      fmt::format("partition: the split brain has ended: the side of node {} won. Node {} discards its changes to the "
                  "definitions, and republishes its messages; its log has the details",
                  generation_.recovered_by, loser),
      LogLevel::warning));
  effects.output.node_events.emplace_back(SplitResolved{generation_.recovered_by, loser});
}

void ForcedRecovery::step(const FollowGeneration& input, const ClusterView& view, Instant, StepEffects& effects) {
  effects.output.log_lines.push_back(
      {"raft: generation superseded: another node has continued without this one, which now rejoins it and keeps its "
       "messages",
       LogLevel::warning, LogCategory::raft});
  if (view.raft.applied != 0) discarded_ = descends_from(input.generation, generation_) ? 0 : generation_.id;
  generation_ = input.generation;
  undurable_writes_ = 0;
  rejoining_.clear();
}

}  // namespace warren::cluster
