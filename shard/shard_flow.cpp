// Flow control between publishers and the shards and nodes of their queues.
#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "broker/session/undeliverable.hpp"
#include "shard/shard.hpp"

namespace warren::shard {
namespace {

// Publishers must wait while order barriers hold more bytes of publishes than this.
constexpr std::size_t kBarrierBytesMax = 4 << 20;

}  // namespace

void Shard::update_stalled_nodes() {
  const Lanes::Changes changes = shard_sender_.lanes().update(now_.instant_ms);
  if (changes.stalled.empty() && changes.recovered.empty()) return;
  const auto name_of = [this](NodeId node) {
    const broker::NodeDefinition* definition = catalog().node(node);
    return definition == nullptr ? std::to_string(node.value) : definition->name;
  };
  for (const NodeId node : changes.stalled) {
    sessions_.notify(broker::NodeStalled{node});
    queues_.restart_replication(node);
    if (controller_)
      pending_.warn(fmt::format(
          "peer: node {} stalled: it processes no messages; publishes to its queues are rejected until it does",
          name_of(node)));
  }
  for (const NodeId node : changes.recovered) {
    queues_.restart_replication(node);
    const std::uint64_t rejected = shard_sender_.lanes().take_rejected(node);
    if (rejected != 0)
      pending_.warn(fmt::format("peer: {} messages to queues of node {} rejected or dropped while it was stalled",
                                rejected, name_of(node)));
  }
  sessions_.resume_publishers(shard_sender_.lanes());
}

// Rejects a publish that would wait for a stalled node.
bool Shard::reject_if_stalled(broker::AddressedCommand& addressed) {
  const auto* enqueue = std::get_if<broker::Enqueue>(&addressed.command);
  const broker::QueueDefinition* queue = enqueue == nullptr ? nullptr : catalog().queue(addressed.to.id);
  if (queue == nullptr) return false;
  const NodeId stalled = shard_sender_.lanes().stalled_for(*queue, enqueue->sequence != 0);
  if (!stalled) return false;
  shard_sender_.lanes().count_rejected(stalled);
  broker::session::reply_unreachable(addressed.to, addressed.command, pending_.session_events);
  return true;
}

// Stops reading the publisher if the lane to a mirror of the queue is full.
void Shard::pause_for_mirrors(const broker::AddressedCommand& addressed) {
  const auto* enqueue = std::get_if<broker::Enqueue>(&addressed.command);
  const broker::QueueDefinition* queue = enqueue == nullptr ? nullptr : catalog().queue(addressed.to.id);
  if (queue == nullptr) return;
  for (const NodeId mirror : queue->mirrors)
    if (const ShardAddress lane{mirror, queue->declared_on}; shard_sender_.lanes().full(lane))
      sessions_.pause_publisher(enqueue->publisher, lane);
}

void Shard::check_paused_publishers() {
  const bool congested = is_congested();
  sessions_.pause_publishers(congested);
  const bool lane_freed = shard_sender_.lanes().take_freed();
  if (lane_freed || (!congested && alarms_.blocking() == broker::session::kNoAlarm))
    sessions_.resume_publishers(shard_sender_.lanes());
}

bool Shard::is_congested() const {
  // Publishers wait while messages are written to the store, but not for messages that the store never gets.
  return wal_tracker_.is_full() || order_barriers_.held_bytes() > kBarrierBytesMax ||
         (store_scheduler_.is_paging() && queues_.is_overfull());
}

// ---- alarms and limits ----

void Shard::update_alarms() {
  alarms_.causes.store = store_scheduler_.is_failing();
  Alarms::Change change = alarms_.update(settings_.identity.name);
  if (controller_) {  // one line per node, not per shard
    if (change.own_changed) controller_->controller().set_alarms(alarms_.own());
    for (cluster::NodeEvent& event : change.events) publishers_.add(std::move(event));
    pending_.add_log(std::move(change.log), LogLevel::warning, LogCategory::general);
  }
  if (sessions_.set_alarms(alarms_.blocking())) sessions_.resume_publishers(shard_sender_.lanes());
}

void Shard::share_connections() {
  controller_->controller().set_connections(sessions_.totals().for_peers());
  sessions_.totals().share(sessions_.connections(), shard_sender_);
}

}  // namespace warren::shard
