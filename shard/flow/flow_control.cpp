#include "shard/flow/flow_control.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "broker/session/undeliverable.hpp"

namespace warren::shard {
namespace {

// Publishers must wait while order barriers hold more bytes of publishes than this.
constexpr std::size_t kBarrierBytesMax = 4 << 20;

}  // namespace

std::vector<NodeId> FlowControl::update_stalled_nodes(Instant now) {
  const PublishWindows::Changes changes = parts_.windows.update(now);
  if (changes.stalled.empty() && changes.recovered.empty()) return {};
  const auto name_of = [this](NodeId node) {
    const broker::NodeDefinition* definition = parts_.catalog.node(node);
    return definition == nullptr ? std::to_string(node.value) : definition->name;
  };
  for (const NodeId node : changes.stalled) {
    parts_.sessions.notify(broker::NodeStalled{node});
    parts_.queues.restart_replication(node);
    if (parts_.controller)
      parts_.pending.warn(fmt::format(
          "peer: node {} stalled: it processes no messages; publishes to its queues are rejected until it does",
          name_of(node)));
  }
  for (const NodeId node : changes.recovered) {
    parts_.queues.restart_replication(node);
    const std::uint64_t rejected = parts_.windows.take_rejected(node);
    if (rejected != 0)
      parts_.pending.warn(fmt::format("peer: {} messages to queues of node {} rejected or dropped while it was stalled",
                                      rejected, name_of(node)));
  }
  parts_.sessions.resume_publishers(parts_.windows);
  return changes.stalled;
}

bool FlowControl::reject_if_stalled(broker::AddressedCommand& addressed) {
  auto* enqueue = std::get_if<broker::Enqueue>(&addressed.command);
  const broker::QueueDefinition* queue = enqueue == nullptr ? nullptr : parts_.catalog.queue(addressed.to.id);
  if (queue == nullptr) return false;
  const NodeId stalled =
      parts_.windows.stalled_for(*queue, enqueue->is_numbered() ? enqueue->is_awaited : enqueue->sequence != 0);
  if (!stalled) return false;
  parts_.windows.count_rejected(stalled);
  enqueue->is_refused = enqueue->is_numbered();
  if (enqueue->is_refused) return false;
  broker::session::reply_unreachable(addressed.to, addressed.command, parts_.pending.session_events);
  return true;
}

void FlowControl::pause_for_mirrors(const broker::AddressedCommand& addressed) {
  const auto* enqueue = std::get_if<broker::Enqueue>(&addressed.command);
  const broker::QueueDefinition* queue = enqueue == nullptr ? nullptr : parts_.catalog.queue(addressed.to.id);
  if (queue == nullptr) return;
  // A slow member must not hold up the majority.
  for (const NodeId mirror : queue->has_members() ? queue->in_sync : queue->mirrors)
    if (const ShardAddress window{mirror, queue->declared_on}; parts_.windows.full(window))
      parts_.sessions.pause_publisher(enqueue->publisher, window);
}

void FlowControl::check_paused_publishers() {
  const bool congested = is_congested();
  parts_.sessions.pause_publishers(congested);
  const bool window_freed = parts_.windows.take_freed();
  if (window_freed || (!congested && alarms_.blocking() == broker::session::kNoAlarm))
    parts_.sessions.resume_publishers(parts_.windows);
}

bool FlowControl::is_congested() const {
  // Publishers wait while messages are written to the store, but not for messages that the store never gets.
  return parts_.wal_tracker.is_full() || parts_.order_barriers.held_bytes() > kBarrierBytesMax ||
         (parts_.store_scheduler.is_paging() && parts_.queues.paging().is_overfull());
}

void FlowControl::update_alarms() {
  alarms_.causes.store = parts_.store_scheduler.is_failing();
  Alarms::Change change = alarms_.update(parts_.settings.identity.name);
  if (parts_.controller) {  // one line per node, not per shard
    if (change.own_changed) parts_.controller->controller().set_alarms(alarms_.own());
    for (cluster::NodeEvent& event : change.events) parts_.publishers.add(std::move(event));
    parts_.pending.add_log(std::move(change.log), LogLevel::warning, LogCategory::general);
  }
  if (parts_.sessions.set_alarms(alarms_.blocking())) parts_.sessions.resume_publishers(parts_.windows);
}

}  // namespace warren::shard
