#include "cluster/controller/members/liveness.hpp"

#include <fmt/core.h>

#include <utility>

#include "broker/session/context.hpp"
#include "cluster/controller/members/freshness.hpp"
#include "cluster/controller/status/alarm_text.hpp"
#include "cluster/controller/status/client_totals.hpp"

namespace warren::cluster {

// ---- the failure detector ----

void Liveness::step(const DetectorInput& input, const ClusterView& view, Instant now, StepEffects& effects) {
  DetectorEffects found;
  detector_.step(input, now, found);
  deadline_ = found.wake_at;
  if (!found.became_unreachable.empty() || !found.became_reachable.empty()) {
    report(found, view, now, effects);
    update_quorum(view, now, effects);
  }
  // The detector forgets a node that stops being a peer, and does not report it as reachable if it becomes one again.
  if (const auto* cluster = std::get_if<ClusterMembers>(&input))
    std::erase_if(unreachable_since_,
                  [&](const auto& entry) { return !warren::contains(cluster->members, entry.first); });
  own_status_.serves = view.is_serving && !view.is_shutting_down;
  own_status_.last_log = view.has_definitions() ? view.raft.last : raft::LogId{};
  own_status_.last_applied = {view.log.term_at(view.raft.applied).value_or(0), view.raft.applied};
  if (own_status_.last_applied.term == 0) own_status_.last_applied = {};
  const bool is_proven = view.freshness.current_until() != kNever && now < view.freshness.current_until();
  own_status_.leader = is_proven ? view.raft.leader : NodeId();
  own_status_.generation = view.generation.id;
  own_status_.is_generation_used = view.generation.is_used && view.is_generation_durable;
  own_status_.voter = view.voter_status();
  own_status_.revision = view.catalog.revision();
  const std::vector<NodeId> unreachable = found.report.value_or(std::vector<NodeId>{});
  for (const NodeId to : found.heartbeats)
    effects.send(to, Heartbeat{unreachable, own_status_, detector_.unresponsive_peers(), detector_.peers(),
                               view.freshness.report_for(to, view, now)});
  if (!view.is_leader() || view.stops_together()) return;
  for (const NodeLiveness& liveness : found.proposals) {
    const broker::NodeDefinition* node = view.catalog.node(liveness.node);
    // There is one proposal at a time. A second one could be applied after the node has returned, and mark it as down
    // again.
    if (liveness.down && node != nullptr && node->running && !view.proposals.has_down_proposal(node->id))
      effects.propose({outages_.down_command(*node), node->id});
  }
}

void Liveness::report(const DetectorEffects& found, const ClusterView& view, Instant now, StepEffects& effects) {
  for (const NodeId node : found.became_reachable) {
    const auto unresponsive = unreachable_since_.find(node);
    if (unresponsive == unreachable_since_.end() || view.catalog.node(node) == nullptr) continue;
    const std::string name = view.name_of(node);
    effects.output.log_lines.push_back(
        fmt::format("peer: node {} reachable again after {} ms", name, now - unresponsive->second));
    effects.output.node_events.emplace_back(PeerReachability{name, true});
  }
  for (const NodeId node : found.became_unreachable) {
    unreachable_since_.try_emplace(node, now);
    if (view.catalog.node(node) == nullptr) continue;
    const std::string name = view.name_of(node);
    effects.output.log_lines.push_back(
        {fmt::format("peer: node {} unreachable: no heartbeat", name), LogLevel::warning});
    effects.output.node_events.emplace_back(PeerReachability{name, false});
  }
  effects.changes_reachability = true;
}

void Liveness::step(Received<Heartbeat> heartbeat, const ClusterView& view, Instant now, StepEffects& effects) {
  const NodeId from = heartbeat.from;
  const std::uint8_t alarms = heartbeat.message.status.alarms;
  const std::uint8_t changed = peer_statuses_.on_status(from, std::move(heartbeat.message.status));
  if (const broker::NodeDefinition* peer = changed == 0 ? nullptr : view.catalog.node(from)) {
    for (std::string& line : alarm_log_lines(peer->name, changed, alarms))
      effects.output.log_lines.push_back({std::move(line), LogLevel::warning});
    for (const bool set : {true, false})
      for (std::string& type : alarm_names(changed & (set ? alarms : ~alarms)))
        effects.output.node_events.emplace_back(AlarmChange{std::move(type), set, peer->name});
  }
  Heartbeat& report = heartbeat.message;
  step(ObserverReport{from, std::move(report.unreachable), std::move(report.unresponsive), std::move(report.peers)},
       view, now, effects);
}

void Liveness::step(const NodesChanged&, const ClusterView& view, Instant now, StepEffects& effects) {
  nodes_changed_at_ = now;
  peer_statuses_.keep([&](NodeId node) { return view.catalog.node(node) != nullptr; });
  view.catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (node.id != self_) step(NodeLiveness{node.id, !node.running}, view, now, effects);
  });
  update_quorum(view, now, effects);
  find_out_of_step(view, now);
  find_lost_peers(view, now);
}

// ---- processes ----

void Liveness::step(const SignOfLife& input, const ClusterView& view, Instant now, StepEffects& effects) {
  outages_.on_sign_of_life(input.node);
  step(MessageReceived{input.node}, view, now, effects);
  // Only a message from the node ends its unresponsive period. The detector also resets its timer for a node that is
  // marked as up, but a node that reaches only the leader is marked as up again and again, and clients here would wait
  // for it forever.
  unreachable_since_.erase(input.node);
}

// The node becomes unreachable, and if it was the leader an election begins, without a timeout. That makes the failover
// after a crash fast. If the guess is wrong, both steps are harmless.
void Liveness::step(const ProcessRefuses& input, const ClusterView& view, Instant now, StepEffects& effects) {
  const broker::NodeDefinition* known = view.catalog.node(input.node);
  outages_.on_port_refused(input.node, input.incarnation, now);
  effects.updates_soon = true;
  if (known == nullptr || input.incarnation == 0 || known->incarnation != input.incarnation) return;
  step(ConnectionRefused{input.node}, view, now, effects);
  effects.raft_inputs.emplace_back(raft::MemberEnded{input.node});
}

void Liveness::step(const ProcessConnected& input, const ClusterView& view, Instant now, StepEffects&) {
  const broker::NodeDefinition* known = view.catalog.node(input.node);
  outages_.on_connected(input.node, input.incarnation, known == nullptr ? 0 : known->incarnation, now);
}

// A port may refuse only this node, because of a firewall. If another node still reaches the process, the refusal is
// forgotten; otherwise the process would seem gone once it has lasted.
void Liveness::review_refusals(const ClusterView& view, Instant now) {
  view.catalog.for_each_node([&](const broker::NodeDefinition& node) {
    // Until then, the reports of the other nodes may be about messages from before the refusal.
    if (outages_.refused_since(node.id) > now - detector_.settings().down_after_ms) return;
    view.catalog.for_each_node([&](const broker::NodeDefinition& observer) {
      if (observer.id != node.id && detector_.reachability(observer.id, node.id) == Reachability::reachable)
        outages_.on_sign_of_life(node.id);
    });
  });
}

void Liveness::step(const ProcessStops&, const ClusterView& view, Instant now, StepEffects& effects) {
  own_status_.is_stopping = true;
  own_status_.serves = false;
  Heartbeat heartbeat{{}, own_status_, detector_.unresponsive_peers()};
  for (const auto& [node, since] : unreachable_since_)
    if (detector_.is_unreachable(node)) heartbeat.unreachable.push_back(node);
  view.catalog.for_each_node([&](const broker::NodeDefinition& node) {
    heartbeat.freshness = view.freshness.report_for(node.id, view, now);
    if (node.id != self_) effects.send(node.id, heartbeat);
  });
}

// The leader marks processes as ended when that is known, or after they were down for too long.
void Liveness::step(const Update&, const ClusterView& view, Instant now, StepEffects& effects) {
  update_quorum(view, now, effects);
  find_out_of_step(view, now);
  find_lost_peers(view, now);
  review_refusals(view, now);
  if (view.stops_together()) return;
  for (const broker::NodeDefinition& node : outages_.ended_nodes(view.catalog, view.partner(), now))
    if (view.is_leader() && !view.proposals.has_down_proposal(node.id))
      effects.propose({broker::NodeDown{node.id, node.incarnation}, node.id});
  // A node that was the last to stop has found no majority to commit its shutdown.
  view.catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (view.is_leader() && node.may_return && view.is_stopping(node.id) && outages_.seems_gone(node) &&
        !view.proposals.has_down_proposal(node.id))
      effects.propose({broker::NodeDown{node.id, node.incarnation}, node.id});
  });
  // The detector has made its proposal before this node became the leader, and would repeat it only later.
  view.catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (view.is_leader() && node.running && node.leaving == broker::NodeExit::none && outages_.seems_ended(node) &&
        detector_.majority_reports(node.id, true) && !view.proposals.has_down_proposal(node.id))
      effects.propose({outages_.down_command(node), node.id});
  });
  // A failover in parts is completed even if its proposer has failed, or the node is reachable again.
  constexpr Instant kNextPartWithin_ms = 1000;
  if (!view.is_leader() || now < nodes_changed_at_ + kNextPartWithin_ms) return;
  view.catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (node.leaving != broker::NodeExit::none && !view.proposals.has_down_proposal(node.id))
      effects.propose({outages_.down_command(node), node.id});
  });
}

void Liveness::update_quorum(const ClusterView& view, Instant now, StepEffects& effects) {
  const bool alive = view.has_live_disc_member();
  if (!alive && view.identity.kind != broker::NodeKind::disc && view.has_registered()) disc_node_missed_at_ = now;
  outages_.set_quorum(alive && view.is_majority_reachable(), now);
  if (std::exchange(is_disc_alive_, alive) == alive) return;
  // A node that is starting has not heard from its peers yet.
  const bool is_news = alive ? std::exchange(has_logged_disc_loss_, false) : view.has_registered();
  has_logged_disc_loss_ = !alive && is_news;
  if (view.catalog.node_count() > 1 && is_news)
    effects.output.log_lines.push_back(
        {alive ? "cluster contains disc nodes again" : "only running disc node went down", LogLevel::warning});
  effects.raft_inputs.emplace_back(raft::RequiredMemberAlive{alive});
}

// Finds nodes that cannot answer until the cluster commits again, even if they are reachable. There are three cases. A
// batch waits while its sender is marked as down. And it waits until its receiver has the catalog of its sender, which
// may not happen while there is no leader. And a new process serves nothing before the catalog lists it.
void Liveness::find_out_of_step(const ClusterView& view, Instant now) {
  const bool is_marked_down = view.has_registered() && !view.self()->running && view.is_serving;
  view.catalog.for_each_node([&](const broker::NodeDefinition& node) {
    const NodeStatus* status = peer_statuses_.find(node.id);
    const bool has_other_catalog = status != nullptr && status->revision && status->revision != view.catalog.revision();
    const bool lacks_leader = has_other_catalog && !view.raft.leader && view.has_registered();
    if (node.id != self_ &&
        (node.may_return || (node.running && (is_marked_down || lacks_leader || outages_.seems_ended(node)))))
      out_of_step_since_.try_emplace(node.id, now);
    else
      out_of_step_since_.erase(node.id);
  });
}

// Finds nodes that will not return. A node that the catalog still lists as running is not considered failed while its
// queues may fail over, or the publishes that wait for them would be dropped just before that. On busy disks, a
// majority can need several seconds to elect a leader and commit.
void Liveness::find_lost_peers(const ClusterView& view, Instant now) {
  const bool may_fail_over = view.allows(broker::Activity::fail_over) || view.may_regain_quorum();
  std::erase_if(absent_since_, [&](const auto& entry) { return view.catalog.node(entry.first) == nullptr; });
  view.catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (!node.running || !view.reaches(node.id) || out_of_step_since_.contains(node.id))
      absent_since_.try_emplace(node.id, now);
    else
      absent_since_.erase(node.id);
    if (!node.may_return)
      excluded_.erase(node.id);
    else if (view.raft.configuration.find(node.id) == nullptr)
      excluded_.insert(node.id);
    if (outages_.seems_ended(node) && !may_fail_over)
      replaceable_since_.try_emplace(node.id, now);
    else
      replaceable_since_.erase(node.id);
  });
}

// ---- state ----

broker::PeerState::Observed Liveness::observe(const broker::NodeDefinition& node, Instant now) const {
  using enum broker::PeerState::Observed;
  Instant absent_ms = 0;
  if (const auto since = out_of_step_since_.find(node.id); since != out_of_step_since_.end())
    absent_ms = now - since->second;
  if (detector_.is_unreachable(node.id)) absent_ms = std::max(absent_ms, now - unreachable_since_.at(node.id));
  const bool is_unresponsive = absent_ms >= Outages::kQuorumGrace_ms || outages_.was_replaced_long_ago(node, now);
  const auto replaceable = replaceable_since_.find(node.id);
  const bool is_failover_overdue = is_unresponsive && replaceable != replaceable_since_.end() &&
                                   now >= replaceable->second + Outages::kQuorumGrace_ms;
  const bool is_lost = node.running ? is_failover_overdue : outages_.seems_ended(node) || excluded_.contains(node.id);
  if (absent_ms >= outages_.wait_limit_ms() || is_lost) return failed;
  return is_unresponsive ? unresponsive : responsive;
}

broker::PeerStates Liveness::peer_states(const broker::Catalog& catalog, Instant now) const {
  using enum broker::PeerState::Committed;
  broker::PeerStates peers;
  catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (node.id == self_) return;
    const broker::PeerState unremarkable{node.id, node.running ? running : node.may_return ? down : ended};
    broker::PeerState peer = unremarkable;
    const auto absence = absent_since_.find(node.id);
    peer.is_overdue = absence != absent_since_.end() && now >= absence->second + outages_.wait_limit_ms();
    if (peer.committed != ended) {
      peer.observed = observe(node, now);
      peer.is_ending = outages_.is_ending(node, now);
      peer.seems_gone = outages_.seems_gone(node);
    }
    if (peer != unremarkable) peers.push_back(peer);
  });
  return peers;
}

const NodeStatus* Liveness::status_of(NodeId node, const broker::Catalog& catalog) const {
  if (node == self_) return &own_status_;
  return catalog.node_running(node) && !detector_.is_unreachable(node) ? peer_statuses_.find(node) : nullptr;
}

std::uint8_t Liveness::peer_alarms(const broker::Catalog& catalog) const {
  std::uint8_t alarms = 0;
  for (const auto& [node, state] : peer_statuses_.all())
    if (state.alarms != 0 && status_of(node, catalog) != nullptr) alarms |= state.alarms;
  return alarms;
}

std::vector<NodeId> Liveness::failed_disks(const broker::Catalog& catalog) const {
  const auto has_alarm = [](const NodeStatus& state) {
    return (state.alarms & broker::session::kDiskFailureAlarm) != 0;
  };
  std::vector<NodeId> nodes;
  if (has_alarm(own_status_)) nodes.push_back(self_);
  for (const auto& [node, state] : peer_statuses_.all())
    if (has_alarm(state) && status_of(node, catalog) != nullptr) nodes.push_back(node);
  return nodes;
}

broker::session::ClientTotals Liveness::peer_connections(const broker::Catalog& catalog) const {
  broker::session::ClientTotals counts;
  for (const auto& [node, state] : peer_statuses_.all())
    if (!state.connections.empty() && status_of(node, catalog) != nullptr) add_counts(counts, state.connections);
  return counts;
}

}  // namespace warren::cluster
