#include "shard/flow/flow_control.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "base/text/words.hpp"
#include "broker/queue/undeliverable.hpp"

namespace warren::shard {
namespace {

// Whether the publishes among these commands take more than `bytes_max`, without the large bodies that they share.
bool exceeds(const std::vector<broker::AddressedCommand>& commands, std::size_t bytes_max) {
  std::size_t bytes = 0;
  return std::ranges::any_of(commands, [&](const broker::AddressedCommand& one) {
    const auto* publish = std::get_if<broker::Enqueue>(&one.command);
    if (publish == nullptr) return false;
    const broker::Message& message = *publish->message;
    bytes += message.has_large_body() ? message.head_bytes() : message.footprint_bytes();
    return bytes > bytes_max;
  });
}

}  // namespace

std::string FlowControl::name_of(NodeId node) const {
  const broker::NodeDefinition* definition = parts_.catalog.node(node);
  return definition == nullptr ? std::to_string(node.value) : definition->name;
}

std::vector<NodeId> FlowControl::update_stalled_nodes(Instant now) {
  const PublishWindows::Changes changes = parts_.windows.update(now);
  for (const NodeId node : changes.relieved) parts_.queues.on_peer_found(node);
  if (changes.stalled.empty() && changes.recovered.empty()) return {};
  for (const NodeId node : changes.stalled) {
    parts_.sessions.notify(broker::NodeStalled{node});
    parts_.queues.restart_replication(node);
    parts_.control.warn_once(
        fmt::format("peer: node {} stalled: it has processed no messages within cluster_publish_timeout; publishes to "
                    "its queues are rejected until it resumes",
                    name_of(node)));
  }
  for (const NodeId node : changes.recovered) {
    parts_.queues.restart_replication(node);
    const std::uint64_t rejected = parts_.windows.take_rejected(node);
    if (rejected != 0)
      parts_.pending.warn(fmt::format("peer: {} to queues of node {} rejected or dropped while it was stalled",
                                      counted(rejected, "message"), name_of(node)));
  }
  resume_publishers();
  return changes.stalled;
}

bool FlowControl::reject_if_stalled(broker::AddressedCommand& addressed) {
  auto* enqueue = std::get_if<broker::Enqueue>(&addressed.command);
  const broker::QueueDefinition* queue = enqueue == nullptr ? nullptr : parts_.catalog.queue(addressed.to.id);
  if (queue == nullptr) return false;
  const NodeId stalled = parts_.windows.stalled_for(*queue, enqueue->wants_confirm());
  if (!stalled) return false;
  parts_.windows.count_rejected(stalled);
  return broker::refuse_publish(queue->ref.id, *enqueue, parts_.pending.session_events, parts_.queues.removals());
}

// ---- credit ----

bool FlowControl::is_full(const Destination& destination) const {
  if (const auto* shard = std::get_if<ShardAddress>(&destination)) return parts_.windows.full(*shard);
  const QueueId queue = std::get<QueueId>(destination);
  return parts_.resender.is_full(queue) || parts_.order_barriers.is_full(queue);
}

void FlowControl::pause_if_full(SessionRef publisher, QueueId id, std::int64_t bytes) {
  const broker::QueueDefinition* queue = parts_.windows.any_full() ? parts_.catalog.queue(id) : nullptr;
  std::vector<ShardAddress> windows;
  if (queue != nullptr && parts_.queues.has(id)) windows = parts_.windows.full_mirror_windows(*queue, parts_.catalog);
  if ((windows.empty() && !is_full(id)) || parts_.sessions.use_own_credit(publisher, bytes)) return;
  if (is_full(id)) parts_.sessions.pause_publisher(publisher, id);
  for (const ShardAddress& window : windows) parts_.sessions.pause_publisher(publisher, window);
}

void FlowControl::resume_publishers() {
  parts_.sessions.resume_publishers([this](const Destination& destination) { return is_full(destination); });
}

void FlowControl::on_peer_absent(NodeId node) {
  parts_.sessions.resume_publishers([this, node](const Destination& destination) {
    const auto* shard = std::get_if<ShardAddress>(&destination);
    return (shard == nullptr || shard->node != node) && is_full(destination);
  });
}

// The reason names no queue: a publisher needs no permission for the queues behind an exchange.
void FlowControl::report_waits() {
  parts_.sessions.report_waits([this](const Destination& destination) {
    std::string reason = "waiting for a queue";
    if (const auto* shard = std::get_if<ShardAddress>(&destination))
      reason = "waiting for node " + name_of(shard->node);
    else if (const broker::QueueDefinition* queue = parts_.catalog.queue(std::get<QueueId>(destination)))
      reason = "waiting for a replicated queue of node " + name_of(queue->owner);
    return reason.substr(0, limits::kShortStringBytesMax);
  });
}

// ---- unhealthy disks ----

void FlowControl::set_unhealthy_disks(const UnhealthyDisks& disks) {
  failed_elsewhere_ = disks.failed;
  std::erase_if(stalled_disks_, [&](const auto& entry) { return !contains(disks.stalled, entry.first); });
  for (const NodeId node : disks.stalled) stalled_disks_.try_emplace(node, 0);
  check_paused_publishers();
}

bool FlowControl::waits_for_disk(QueueId id) const {
  const broker::QueueDefinition* queue = parts_.catalog.queue(id);
  if (queue == nullptr || !queue->survives_restart()) return false;
  const auto stalled = stalled_disks_.find(queue->owner);
  return contains(failed_disks_, queue->owner) ||
         (stalled != stalled_disks_.end() && stalled->second > parts_.settings.thresholds.stalled_disk_bytes);
}

void FlowControl::block_for_disks(std::span<const broker::AddressedCommand> commands) {
  const QueueId id = commands.front().to.id;
  const broker::QueueDefinition* queue = parts_.catalog.queue(id);
  if (queue == nullptr || !queue->survives_restart()) return;
  const auto stalled = stalled_disks_.find(queue->owner);
  if (stalled == stalled_disks_.end() && !waits_for_disk(id)) return;
  for (const broker::AddressedCommand& addressed : commands) {
    const auto* enqueue = std::get_if<broker::Enqueue>(&addressed.command);
    if (enqueue == nullptr || (!queue->has_members() && !enqueue->message->traits().persistent)) continue;
    if (stalled != stalled_disks_.end()) stalled->second += enqueue->message->footprint_bytes();
    if (waits_for_disk(id) && parts_.sessions.wait_for_disk(enqueue->publisher.id, true))
      blocked_[enqueue->publisher.id].insert(id);
  }
}

void FlowControl::unblock_for_disks() {
  std::erase_if(blocked_, [this](const auto& entry) {
    const bool still_waits = std::ranges::any_of(entry.second, [this](QueueId id) { return waits_for_disk(id); });
    if (!still_waits) parts_.sessions.wait_for_disk(entry.first, false);
    return !still_waits;
  });
}

bool FlowControl::is_disk_behind() const {
  const std::size_t limit = parts_.settings.thresholds.unsynced_bytes;
  return parts_.wal_tracker.unsynced_bytes() > (has_own_disk_failed() || is_own_disk_stalled() ? limit / 8 : 2 * limit);
}

// ---- all publishers ----

void FlowControl::check_paused_publishers() {
  const bool congested = is_congested();
  parts_.sessions.pause_publishers(congested);
  const bool window_freed = parts_.windows.take_freed();
  if (parts_.resender.take_freed() || window_freed || (!congested && alarms_.blocking() == broker::session::kNoAlarm))
    resume_publishers();
}

bool FlowControl::is_congested() const {
  // With too much in memory, publishers wait for any job of the store: one without messages delays the paging too. They
  // do not wait for an idle store, because then the memory has only messages that cannot be paged out.
  const bool is_disk_busy =
      parts_.wal_tracker.is_full() ||
      (parts_.store_scheduler.is_busy() && parts_.queues.paging().is_overfull(parts_.wal_tracker.oversized_bytes()));
  // An unhealthy disk stays busy, and blocks only the publishers that need it. Nodes of version 0.4 block theirs only
  // for the alarm, so a stalled disk needs a last limit.
  const WalTracker& wal = parts_.wal_tracker;
  const bool blocks_selectively =
      has_own_disk_failed() ||
      (is_own_disk_stalled() && wal.unsynced_bytes() <= 2 * parts_.settings.thresholds.unsynced_bytes);
  return is_disk_busy && !blocks_selectively;
}

bool FlowControl::is_overwhelmed() const {
  constexpr std::size_t kPendingCommandsMax = 50'000;
  // Each dead letter has its own copy of the headers, and a step can make more of those than its queues take.
  const std::vector<broker::AddressedCommand>& commands = parts_.pending.queue_commands;
  return is_congested() || parts_.windows.is_any_shard_overwhelmed() || commands.size() > kPendingCommandsMax ||
         exceeds(commands, 4 * parts_.settings.storage.job_bytes);
}

// A node that has just started knows of a hanging disk from the catalog before any heartbeat has reported it. This
// node's own failed disk does not count, because dead-lettering may be what frees space on it.
bool FlowControl::is_disk_stuck(const broker::NodeDefinition& node) const {
  return stalled_disks_.contains(node.id) ||
         (node.health == broker::NodeHealth::failed_disk && node.id != parts_.settings.identity.self);
}

BusyTargets FlowControl::busy_targets() const {
  bool may_be_busy = parts_.windows.is_any_node_overwhelmed();
  parts_.catalog.for_each_node([&](const broker::NodeDefinition& node) { may_be_busy |= is_disk_stuck(node); });
  if (!may_be_busy) return {};
  return [this](QueueId id, bool is_persistent) {
    const broker::QueueDefinition* queue = parts_.catalog.queue(id);
    if (queue == nullptr) return false;
    // Credit does not protect a stalled disk from a sender that restarts, because each process has its own.
    const bool is_stored = queue->survives_restart() && (is_persistent || queue->has_members());
    const broker::NodeDefinition* owner = parts_.catalog.node(queue->owner);
    if (is_stored && owner != nullptr && is_disk_stuck(*owner)) return true;
    return parts_.windows.needs_overwhelmed_node(*queue, parts_.catalog);
  };
}

void FlowControl::update_alarms() {
  alarms_.causes.store = parts_.store_scheduler.is_failing();
  const NodeId self = parts_.settings.identity.self;
  Alarms::Change change = alarms_.update(parts_.settings.identity.name);
  failed_disks_ = failed_elsewhere_;
  std::erase(failed_disks_, self);
  if (has_own_disk_failed()) failed_disks_.push_back(self);
  unblock_for_disks();
  const bool has_own_changed = change.own_changed;
  parts_.control.on_alarms_changed(std::move(change));
  if (parts_.sessions.set_alarms(alarms_.blocking())) resume_publishers();
  if (has_own_changed) check_paused_publishers();
}

}  // namespace warren::shard
