#include "cluster/controller/members/start_check.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <utility>

namespace warren::cluster {

void StartCheck::step(const ProcessStarts&, const ClusterView& view, Instant now, StepEffects& effects) {
  if (!view.is_only_voter() || view.identity.kind != broker::NodeKind::disc) return;
  // A node that has never run cannot have been the last to stop.
  if (view.self() == nullptr || view.self()->incarnation == 0) return;
  view.catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (node.id != view.identity.self && node.incarnation != 0) unchecked_.insert(node.id);
  });
  if (unchecked_.empty()) return;
  is_running_ = holds_elections_ = true;
  last_at_start_ = view.raft.last;
  waits_until_ = now + std::min(kAnswerWithin_ms, view.outages.wait_limit_ms());
  effects.raft_inputs.emplace_back(raft::HoldElections{true});
}

// The only voter has stored every committed entry, and no other node can have become the leader.
bool StartCheck::is_ahead(const NodeStatus& peer, const ClusterView& view) const {
  if (peer.generation != view.generation.id) return false;
  // A leader of an earlier term may not have noticed yet that it was replaced.
  if (peer.leader && peer.leader != view.identity.self && peer.last_log.term >= last_at_start_.term) return true;
  const raft::LogId applied = peer.last_applied;
  if (applied.index > view.log.last_index()) return true;
  if (const std::optional<raft::Term> own = view.log.term_at(applied.index)) return *own != applied.term;
  // The entry is compacted here. This process has sent the peer none of its own entries yet.
  return applied > last_at_start_ && (first_own_term_ == 0 || applied.term < first_own_term_);
}

void StartCheck::step(const StatusReceived& input, const ClusterView& view, Instant now, StepEffects& effects) {
  step(Update{}, view, now, effects);
  if (unchecked_.erase(input.from) == 0) return;
  effects.updates_soon = true;
  if (!is_ahead(input.status, view) || std::exchange(is_outdated_, true)) return;
  const std::string finding = fmt::format(
      "controller: node {} has committed changes that this node, {}, lacks. This node's data directory was probably "
      "restored from an old snapshot",
      view.name_of(input.from), view.identity.name);
  if (holds_elections_) {
    effects.output.log_lines.push_back(
        {finding + ". It follows the other nodes instead of serving alone", LogLevel::warning, LogCategory::raft});
    return;
  }
  effects.output.fatal_error =
      finding +
      ", and it has served alone since. Save its data directory for 'warrenctl restore_queue', and then replace this "
      "node. Keep the other nodes; if they wait for this one, run force_boot on one of them";
}

void StartCheck::step(const Update&, const ClusterView& view, Instant now, StepEffects& effects) {
  if (!is_running_) return;
  if (!view.is_only_voter()) return end(effects);
  if (view.is_leader() && first_own_term_ == 0) first_own_term_ = view.raft.term;
  const auto may_answer = [&](NodeId peer) { return view.outages.refused_since(peer) == kNever; };
  if (!is_outdated_ && (now >= waits_until_ || std::ranges::none_of(unchecked_, may_answer)))
    release_elections(effects);
}

void StartCheck::release_elections(StepEffects& effects) {
  if (std::exchange(holds_elections_, false)) effects.raft_inputs.emplace_back(raft::HoldElections{false});
}

void StartCheck::end(StepEffects& effects) {
  is_running_ = is_outdated_ = false;
  unchecked_.clear();
  release_elections(effects);
}

}  // namespace warren::cluster
