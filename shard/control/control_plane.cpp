#include "shard/control/control_plane.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "shard/events/internal_publishers.hpp"
#include "shard/flow/flow_control.hpp"
#include "shard/sessions/session_host.hpp"
#include "shard/status/shard_queries.hpp"

namespace warren::shard {
namespace {

// After a pause of this length the other nodes may have marked this one as down and elected new queue owners.
constexpr Instant kStalledAfter_ms = 600;
// A disk that has not answered for this time holds up only the publishers that need it.
constexpr Instant kDiskStalledAfter_ms = 2000;
// A busy disk can take several seconds for an fsync. A short wait limit asks for early nacks, and does not change that.
constexpr Instant kDiskHangsAfterMin_ms = 10'000;
// When the disk of a peer has not answered for this time, this node tries its own, and repeats that at this interval.
constexpr Instant kDiskProbeAfter_ms = 200;

std::vector<NodeId> running_but_unreachable(const broker::Catalog& catalog, const cluster::FailureDetector& detector) {
  std::vector<NodeId> nodes;
  catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (node.running && detector.is_unreachable(node.id)) nodes.push_back(node.id);
  });
  return nodes;
}

}  // namespace

ControlPlane::ControlPlane(const ShardParts& parts)
    : shard_(parts), host_(parts.settings, parts.replica.catalog(), parts.wal_tracker) {}

void ControlPlane::restore_catalog() {
  host_.on_catalog_restored(shard_.replica.restore(shard_.settings), shard_.pending.log);
  shard_.replica.bootstrap(shard_.settings,
                           [this](const broker::CatalogChanges& changes) { host_.write_changes(changes); });
  host_.replies().start(catalog().revision());
}

// ---- requests of the shards ----

void ControlPlane::store_history(broker::HistoryMessage message) {
  shard_.publishers.history().add(std::move(message));
}

// The totals of shard 0 are in ConnectionTotals already, because that object counts them.
void ControlPlane::report_clients(broker::session::ClientTotals) { share_clients(); }

void ControlPlane::report_space(cluster::QueueSizes sizes, std::uint64_t room_bytes) {
  for (const auto& [shard, more] : sizes_of_shards_) sizes.add(more);
  host_.controller().set_space({.is_measured = true, .room_bytes = room_bytes, .queues = std::move(sizes)});
}

void ControlPlane::report_use(std::uint64_t generation) {
  if (generation == catalog().counters().generations.current()) host_.controller().on_used(now_ms());
}

void ControlPlane::warn_once(std::string text) { shard_.pending.warn(std::move(text)); }

void ControlPlane::on_batch(ShardBatch& batch) {
  host_.replies().on_report(batch.from, batch.catalog_revision);
  host_.replies().release(shard_.pending.session_messages);
  host_.erase_divergent(batch.replayed_keys);
  if (batch.used_generation != 0) report_use(batch.used_generation);
  if (batch.queue_sizes) sizes_of_shards_[batch.from] = *std::move(batch.queue_sizes);
  if (!batch.connections) return;
  shard_.sessions.totals().set_shard(batch.from, std::move(*batch.connections));
  share_clients();
}

void ControlPlane::reset_connection(NodeId node) { shard_.sender.reset_connection(node); }

// ---- inputs ----

void ControlPlane::on_input(ControlInput input) {
  std::visit([this](auto& any) { on(any); }, input);
}

void ControlPlane::on(ControlReceived& input) {
  host_.on(input, now_ms());
  share_node_states();
}

void ControlPlane::on(DiskMeasured& input) {
  host_.controller().set_disk_status(input.status);
  // Only time distinguishes a disk that hangs from a busy one.
  const Instant hangs_after_ms = std::max(shard_.settings.controller.wait_limit_ms, kDiskHangsAfterMin_ms);
  const bool has_failed = input.status.wait_ms >= (input.status.has_errors ? kDiskStalledAfter_ms : hangs_after_ms);
  if (std::exchange(shard_.flow.alarms().causes.node_disk, has_failed) != has_failed) shard_.flow.update_alarms();
  share_node_states();
}

void ControlPlane::on_tick() {
  host_.tick(now_ms());
  share_node_states();
}

void ControlPlane::on_shutdown() {
  is_stopping_ = true;
  host_.controller().shut_down(now_ms());
}

void ControlPlane::on_alarms_changed(Alarms::Change change) {
  if (change.own_changed) host_.controller().set_alarms(shard_.flow.alarms().own());
  for (const cluster::NodeEvent& event : change.events) shard_.queries.timeline().add(event, shard_.now);
  for (cluster::NodeEvent& event : change.events) shard_.publishers.add(std::move(event));
  shard_.pending.add_log(std::move(change.log), LogLevel::warning, LogCategory::general);
  shard_.pending.add_log(std::move(change.faults));
}

// ---- the state of other nodes ----

void ControlPlane::share_node_states() {
  const cluster::Controller& controller = host_.controller();
  ShardSender& sender = shard_.sender;
  FlowControl& flow = shard_.flow;
  sender.announce_unreachable(running_but_unreachable(catalog(), controller.detector()));
  if (shard_.sessions.totals().set_peers(controller.peer_connections())) share_clients();
  // The catalog may have changed a peer's state since the last call, so each comparison alone can miss a change.
  const broker::PeerStates peers = controller.peer_states(now_ms());
  if (shard_.follower.set_peer_states(peers) || peers != sender.announced_peers()) sender.announce_peers(peers);
  share_cluster_state();
  watch_disks();
  if (const std::uint8_t alarms = controller.peer_alarms(); flow.alarms().set_peers(alarms)) {
    sender.announce_alarms(alarms);
    flow.update_alarms();
  }
}

// The shards must have applied everything that the ClusterState relies on, so it waits for pending committed entries.
void ControlPlane::share_cluster_state() {
  if (host_.controller().has_committed_items()) return;
  const broker::ClusterState cluster_state = host_.controller().cluster_state(now_ms());
  if (cluster_state == catalog().cluster_state()) return;
  shard_.sender.announce_cluster_state(cluster_state);
  shard_.follower.set_cluster_state(cluster_state);
}

void ControlPlane::watch_disks() {
  UnhealthyDisks disks{host_.controller().failed_disks(), {}};
  catalog().for_each_node([&](const broker::NodeDefinition& node) {
    const cluster::NodeStatus* status = host_.controller().status_of(node.id);
    const Instant wait_ms = status == nullptr ? 0 : status->disk.wait_ms;
    if (wait_ms >= kDiskStalledAfter_ms) disks.stalled.push_back(node.id);
    const bool is_suspect = wait_ms >= kDiskProbeAfter_ms && node.health != broker::NodeHealth::failed_disk;
    if (is_suspect && catalog().node_count() > 1) probe_disk();
  });
  if (!shard_.sender.announce_unhealthy_disks(disks)) return;
  shard_.flow.set_unhealthy_disks(disks);
  shard_.flow.update_alarms();
}

// The leader compares the disks. An idle one would look fast, even if it is the same device as that of the peer.
// If this node is the suspect, the probe shows whether its disk still answers.
void ControlPlane::probe_disk() {
  if (now_ms() < next_probe_at_ms_ || is_stopping_ || !shard_.replica.queues_run()) return;
  next_probe_at_ms_ = now_ms() + kDiskProbeAfter_ms;
  shard_.wal_tracker.write_probe();
}

void ControlPlane::share_clients() {
  ConnectionTotals& totals = shard_.sessions.totals();
  host_.controller().set_connections(totals.for_peers());
  totals.share(shard_.sessions.connections(), shard_.sender);
}

bool ControlPlane::may_have_lost_queues() const {
  const cluster::Controller& controller = host_.controller();
  if (!controller.may_be_replaced(now_ms())) return controller.wants_forced_recovery();
  const broker::ClusterState cluster_state = controller.cluster_state(now_ms());
  return !cluster_state.allows(broker::Activity::confirm, now_ms()) ||
         !cluster_state.allows(broker::Activity::deliver, now_ms());
}

// ---- the phases of a step ----

void ControlPlane::begin_step() {
  // With other members the controller's timers run far more often than this, so the process was paused.
  const Instant pause_ms = now_ms() - std::exchange(last_step_ms_, now_ms());
  if (shard_.replica.queues_run() && pause_ms > kStalledAfter_ms) host_.controller().on_stall(now_ms());
  if (!host_.is_started())
    host_.start(std::exchange(shard_.settings.raft_state, {}), shard_.rng.next(), now_ms(), shard_.pending.log);
}

void ControlPlane::after_input() {
  shard_.follower.follow(shard_.replica.refuse_clients(host_.controller().refuses_clients()));
}

bool ControlPlane::apply_controller_effects() {
  cluster::Controller& controller = host_.controller();
  if (!controller.has_effects() || must_halt()) return false;
  cluster::ControllerEffects effects = host_.take_effects(now_ms());
  const bool has_committed = !effects.committed.empty();
  if (has_committed) apply_committed(std::move(effects.committed));
  if (must_halt()) return false;
  if (has_committed) share_cluster_state();
  for (broker::SessionMessage& reply : effects.session_messages)
    host_.replies().hold(catalog().revision(), std::move(reply));
  shard_.pending.add_log(std::move(effects.log_lines));
  if (host_.split_report().has_event() && shard_.replica.is_serving())
    effects.node_events.emplace_back(*host_.split_report().take_event());
  for (const cluster::NodeEvent& event : effects.node_events) shard_.queries.timeline().add(event, shard_.now);
  // Each node publishes its own alarms, and the controller reports only those of its peers.
  for (cluster::NodeEvent& event : effects.node_events)
    if (!std::holds_alternative<cluster::AlarmChange>(event)) shard_.publishers.add(std::move(event));
  if (host_.take_nodes_changed()) {
    controller.on_nodes_changed(now_ms());
    share_node_states();
  }
  // A snapshot must contain every committed entry, so it is taken when the controller has no more effects.
  if (controller.has_effects()) return true;
  host_.take_due_snapshot(now_ms());
  if (controller.wants_forced_recovery()) start_generation();
  host_.replies().release(shard_.pending.session_messages);
  return true;
}

bool ControlPlane::run_registry() {
  if (!host_.registry().is_due() || must_halt()) return false;
  const bool may_publish = shard_.replica.queues_run() && !shard_.sender.full();
  host_.registry().step({.now = shard_.now,
                         .is_serving = is_serving() && shard_.replica.is_serving() && !is_stopping_,
                         .has_alarm = shard_.flow.alarms().blocking() != 0,
                         .events = may_publish ? &shard_.publishers.events() : nullptr,
                         .log = &shard_.pending.log},
                        host_.controller());
  return true;
}

// As in a crash, nothing of this step is written or sent: it might acknowledge an entry that this node does not
// understand.
bool ControlPlane::report_fatal_error(ShardEffects& effects) const {
  if (must_halt()) effects.fatal_error = host_.fatal_error();
  return must_halt();
}

void ControlPlane::end_step(ShardEffects& effects) {
  host_.collect_effects(now_ms(), effects);
  host_.split_report().collect_effects(shard_.now, effects);
  // A node that was only paused keeps its listeners, and the clients that have connected meanwhile.
  const bool stays_open = is_serving() && shard_.replica.is_rejoining() && host_.controller().serves();
  host_.announce(shard_.replica.is_serving() || stays_open, shard_.replica.refuses_clients(), effects);
}

}  // namespace warren::shard
