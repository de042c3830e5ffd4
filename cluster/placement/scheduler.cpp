#include "cluster/placement/scheduler.hpp"

#include <fmt/core.h>

#include <string>
#include <utility>

#include "broker/catalog/assignment/members.hpp"
#include "broker/catalog/assignment/moves.hpp"
#include "broker/catalog/checks.hpp"

namespace warren::cluster {
namespace {

// The total size of the replicas being copied to one node is limited. The rate of a catch-up is limited per queue, so
// above a certain size a larger replica causes no more load on the network and the disk, and does not count for more.
constexpr std::uint64_t kLargeReplicaBytes = 4 << 20;
constexpr std::uint64_t kArrivingBytesMax = 4 * kLargeReplicaBytes;
// Each move in progress pauses its queue briefly, and they must fit into one command that cancels them.
constexpr std::size_t kMovesMax = 64;
// One step looks at this many waiting moves for those that can begin.
constexpr std::size_t kWaitingLookedAtMax = 256;
// Between rounds while a request or a move is unfinished.
constexpr Instant kRoundEach_ms = 1000;
// The clients of a drained node get this time to receive their last replies.
constexpr Instant kRemoveAfterDrain_ms = 1000;

bool may_plan(const ClusterView& view) {
  // Without a disc node, definitions do not change. The places of queues are a part of them.
  return view.is_leader() && view.has_definitions() && view.allows(broker::Activity::change_definitions) &&
         !view.is_recovering && !view.is_paused && !view.is_shutting_down &&
         !broker::are_members_suspended(view.catalog);
}

bool is_any_decommissioning(const broker::Catalog& catalog) {
  bool found = false;
  catalog.for_each_node([&](const broker::NodeDefinition& node) { found |= node.decommissioning; });
  return found;
}

bool has_any_disk_alarm(const broker::Catalog& catalog, const NodeWatch& watch) {
  bool found = false;
  catalog.for_each_node([&](const broker::NodeDefinition& node) {
    found |= node.kind != broker::NodeKind::witness && watch.has_disk_alarm(node.id);
  });
  return found;
}

std::string move_log_line(const ClusterView& view, const broker::QueueDefinition& queue, const PlannedMove& planned) {
  const broker::QueueMove& move = planned.move;
  std::string subject = broker::describe_queue(queue.name, view.catalog.vhost(queue.vhost)->name);
  if (queue.is_partition()) subject = fmt::format("partition {} of {}", queue.partitioning->number, subject);
  std::string change;
  if (planned.adds_replica) change += fmt::format(", gets a replica on node {}", view.name_of(move.to));
  if (move.takes_over) change += fmt::format(", will be owned by node {}", view.name_of(move.to));
  if (move.from) change += fmt::format(", leaves node {}", view.name_of(move.from));
  return fmt::format("placement: {} ({}){}", subject, describe(planned.aim), change.substr(1));
}

}  // namespace

void MoveScheduler::step(const PlaceReplicas& input, const ClusterView& view, Instant now, StepEffects& effects) {
  const broker::RebalanceDefinition& rebalance = view.catalog.rebalance();
  const Revision running_rebalance = rebalance.is_running() ? rebalance.begun_at : Revision();
  const bool have_nodes_changed = watch_.observe(view, input.own_status, now);
  const bool has_request_changed = std::exchange(rebalance_, running_rebalance) != running_rebalance;
  const bool has_begun_to_lead = !std::exchange(leads_, may_plan(view));
  if (!leads_) {
    drop_plan();
    moving_.clear();
    removable_at_.clear();
    return;
  }
  if (have_nodes_changed || has_request_changed || has_begun_to_lead) {
    // Only a round finds the moves that operators have begun, and one of them may be filling a disk.
    const bool is_urgent = has_any_disk_alarm(view.catalog, watch_) || rebalance.is_running() ||
                           is_any_decommissioning(view.catalog) || !waiting_.empty() || round_;
    drop_plan();
    plan_by(is_urgent ? now : now + settings_.trigger_interval_ms);
  }
  // The watch does not report the decommission of a witness.
  if (is_any_decommissioning(view.catalog)) plan_by(now + kRoundEach_ms);
  review_moves(view, now, effects);
  // The layout must show the moves that were proposed.
  if (!round_ && waiting_.empty() && now >= next_round_at_ && !view.proposals.is_unapplied(last_proposal_)) {
    LayoutRequest request = watch_.request(view.catalog, now);
    round_ = Round{.rebalance = request.rebalance ? running_rebalance : Revision()};
    round_->reader.emplace(view.catalog, std::move(request));
    next_round_at_ = kNever;
  }
  if (round_) continue_round(view, now, effects);
  begin_moves(view, effects);
}

void MoveScheduler::drop_plan() {
  round_.reset();
  waiting_.clear();
}

// ---- rounds ----

void MoveScheduler::continue_round(const ClusterView& view, Instant now, StepEffects& effects) {
  WorkBudget work;
  work.refill();
  if (round_->reader && round_->reader->read_some(view.catalog, work)) {
    Layout layout = round_->reader->take();
    for (const LayoutQueue& queue : layout.queues)
      if (queue.is_moving) moving_.try_emplace(queue.id);
    round_->reader.reset();
    round_->planner.emplace(std::move(layout));
  }
  if (round_->planner && round_->planner->plan_some(work)) return end_round(view, now, effects);
  effects.updates_soon = true;
}

void MoveScheduler::end_round(const ClusterView& view, Instant now, StepEffects& effects) {
  const Round round = *std::exchange(round_, std::nullopt);
  const std::vector<PlannedMove>& wave = round.planner->wave();
  const Layout& layout = round.planner->layout();
  waiting_.assign(wave.begin(), wave.end());
  const bool is_any_moving = std::ranges::any_of(layout.queues, &LayoutQueue::is_moving);
  if (round.rebalance && !is_any_moving) {
    effects.output.log_lines.emplace_back("placement: the rebalance is complete");
    last_proposal_ = effects.propose({broker::EndRebalance{round.rebalance}});
  }
  for (const LayoutNode& node : layout.nodes) {
    const auto leaves_it = [&](const PlannedMove& planned) { return planned.move.from == node.id; };
    if (node.is_decommissioning && !node.is_needed && std::ranges::none_of(wave, leaves_it) &&
        !watch_.is_replaying(node.id))
      finish_decommission(*view.catalog.node(node.id), view, now, effects);
  }
  view.catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (node.decommissioning && node.kind == broker::NodeKind::witness) finish_decommission(node, view, now, effects);
  });
  const bool is_unfinished = is_any_moving || view.catalog.rebalance().is_running();
  plan_by(std::min(now + (is_unfinished ? kRoundEach_ms : settings_.interval_ms), watch_.next_change(now)));
  report_lack_of_room(*round.planner, view, effects);
  // Room that becomes free is no change of a node, and would otherwise be found only in the next periodic round.
  if (!without_room_.empty()) plan_by(now + settings_.trigger_interval_ms);
}

void MoveScheduler::report_lack_of_room(const Planner& planner, const ClusterView& view, StepEffects& effects) {
  const std::set<NodeId> reported = std::exchange(without_room_, {});
  for (NodeIndex index = 0; index < planner.layout().nodes.size(); ++index) {
    const NodeId node = planner.layout().nodes[index].id;
    if (!planner.nodes_without_room()[index] || view.catalog.node(node) == nullptr) continue;
    without_room_.insert(node);
    if (reported.contains(node)) continue;
    effects.output.log_lines.push_back(
        {fmt::format(
             "placement: skipping node {} for some queue replicas, because it does not have enough free disk space",
             view.name_of(node)),
         LogLevel::warning, LogCategory::mirroring});
  }
}

void MoveScheduler::finish_decommission(const broker::NodeDefinition& node, const ClusterView& view, Instant now,
                                        StepEffects& effects) {
  if (broker::check_dispensable(view.catalog, node)) return;
  if (node.running && !node.draining) {
    removable_at_.erase(node.id);
    last_proposal_ = effects.propose({broker::SetDraining{node.id, true, node.incarnation, true}});
    return;
  }
  if (node.running && now < removable_at_.try_emplace(node.id, now + kRemoveAfterDrain_ms).first->second) return;
  removable_at_.erase(node.id);
  effects.output.log_lines.emplace_back(
      fmt::format("placement: removing node {}, which is no longer needed by any queue", node.name));
  last_proposal_ = effects.propose({broker::RemoveNode{node.id, node.incarnation, true}});
}

// ---- moves ----

// Forgets the moves that have ended, and cancels those whose destination can no longer take them.
void MoveScheduler::review_moves(const ClusterView& view, Instant now, StepEffects& effects) {
  for (auto next = moving_.begin(); next != moving_.end();) {
    const auto one = next++;
    if (view.proposals.is_unapplied(one->second.proposal)) continue;
    const broker::QueueDefinition* queue = view.catalog.queue(one->first);
    if (queue == nullptr || !is_moving(view.catalog, *queue)) {
      watch_.on_arrived(one->second.copy_to, one->second.bytes, now);
      moving_.erase(one);
      plan_by(now);
      continue;
    }
    const NodeId to = queue->move.to;
    if (!to || to == queue->owner) continue;
    const bool fills_disk = to == receiving_node(*queue) && watch_.has_disk_alarm(to);
    const broker::NodeDefinition& node = *view.catalog.node(to);
    if (!fills_disk && !node.draining && node.health == broker::NodeHealth::healthy) continue;
    if (fills_disk) watch_.avoid(to, now);
    one->second.proposal = last_proposal_ =
        effects.propose({broker::MoveQueue{one->first, {}, queue->mirrors_version}});
  }
}

void MoveScheduler::begin_moves(const ClusterView& view, StepEffects& effects) {
  // Until the earlier proposals are applied, the catalog does not show where replicas are being added.
  if (waiting_.empty() || view.proposals.is_unapplied(last_proposal_)) return;
  std::map<NodeId, std::uint64_t> arriving_bytes;
  for (const auto& [id, move] : moving_)
    if (const broker::QueueDefinition* queue = view.catalog.queue(id))
      arriving_bytes[receiving_node(*queue)] +=
          move.copy_to ? std::min(move.bytes, kLargeReplicaBytes) : kLargeReplicaBytes;
  // Returns whether the move needs no further attempt. The next round finds another one for a queue that has changed.
  const auto try_to_begin = [&](const PlannedMove& planned) {
    const broker::QueueDefinition* queue = view.catalog.queue(planned.queue);
    if (queue == nullptr || queue->mirrors_version != planned.mirrors_version) return true;
    const std::uint64_t bytes = std::min(planned.bytes, kLargeReplicaBytes);
    if (moving_.size() >= kMovesMax ||
        (planned.adds_replica && arriving_bytes[planned.move.to] + bytes > kArrivingBytesMax))
      return false;
    if (broker::check_move(view.catalog, *queue, planned.move)) return true;
    if (planned.adds_replica) arriving_bytes[planned.move.to] += bytes;
    effects.output.log_lines.push_back({move_log_line(view, *queue, planned), LogLevel::info, LogCategory::mirroring});
    last_proposal_ = effects.propose({broker::MoveQueue{planned.queue, planned.move, planned.mirrors_version}});
    moving_[planned.queue] = {last_proposal_, planned.adds_replica ? planned.move.to : NodeId(), planned.bytes};
    return true;
  };
  const auto end = waiting_.begin() + static_cast<std::ptrdiff_t>(std::min(waiting_.size(), kWaitingLookedAtMax));
  waiting_.erase(std::remove_if(waiting_.begin(), end, try_to_begin), end);
}

}  // namespace warren::cluster
