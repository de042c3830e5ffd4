#include "shard/events/mirror_events.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "broker/catalog/assignment/epoch_numbers.hpp"
#include "broker/catalog/assignment/mirror_spec.hpp"
#include "broker/queue/storage/contents.hpp"

namespace warren::shard {
namespace {

constexpr std::string_view kOwnerRestarted = "queue.owner.restarted";
constexpr std::string_view kMirrorAdded = "queue.mirror.added";
using Nodes = std::vector<NodeId>;

// The failure of one node may affect every queue.
constexpr std::size_t kLinesMax = 50;

// Sets `queue` to the affected queue, or to null if the change causes no event.
std::vector<MirrorEvent> events_of(const broker::Change& change, const broker::QueueDefinition*& queue,
                                   const broker::Catalog& catalog) {
  if (const auto* moved = std::get_if<broker::OwnerChanged>(&change)) {
    queue = catalog.queue(moved->queue);
    return queue == nullptr ? std::vector<MirrorEvent>{} : mirror_events(*moved);
  }
  const auto* mirrors = std::get_if<broker::MirrorsChanged>(&change);
  queue = mirrors == nullptr ? nullptr : catalog.queue(mirrors->queue);
  return queue == nullptr ? std::vector<MirrorEvent>{} : mirror_events(*mirrors, *queue);
}

// A queue without a policy for mirrors has one while it moves.
std::string_view log_subject(const broker::QueueDefinition& queue, const broker::Catalog& catalog) {
  switch (queue.type) {
    case broker::QueueType::quorum: return "Quorum queue";
    case broker::QueueType::stream: return "Stream";
    case broker::QueueType::delayed: return "Delayed exchange";
    default: return broker::is_mirrored(catalog.policy_of(queue.ref.id).get()) ? "Mirrored queue" : "Queue";
  }
}

std::string mirror_log_line(const MirrorEvent& event, const broker::QueueDefinition& queue,
                            const broker::Catalog& catalog, const broker::CatalogChanges& applied) {
  const broker::VhostDefinition* vhost = catalog.vhost(queue.vhost);
  const bool is_planned = event.key == kMirrorAdded && !catalog.node_running(event.node);
  std::string meaning(is_planned ? "node {} is down, and becomes a mirror when it returns" : event.log_text);
  if (const std::size_t placeholder = meaning.find("{}"); placeholder != meaning.npos)
    meaning.replace(placeholder, 2, node_name_during(catalog, applied, event.node));
  return fmt::format("{} '{}' in vhost '{}': {}", log_subject(queue, catalog), queue.name,
                     vhost == nullptr ? "" : vhost->name, meaning);
}

LogLine removed_queue_line(const broker::Catalog& catalog, const broker::QueueDefinition& queue) {
  const broker::VhostDefinition* vhost = catalog.vhost(queue.vhost);
  return {fmt::format("Queue '{}' in vhost '{}' was deleted with its messages, because its node was removed",
                      queue.name, vhost == nullptr ? "" : vhost->name),
          LogLevel::warning};
}

LogLine health_line(const broker::NodeDefinition& node) {
  if (node.health == broker::NodeHealth::healthy) return fmt::format("controller: node {} is healthy again", node.name);
  const char* fault = node.health == broker::NodeHealth::failed_disk ? "its disk is failing or unresponsive"
                      : node.health == broker::NodeHealth::slow_disk
                          ? "its disk is much slower than those of the other nodes"
                          : "it cannot reach some of the other nodes";
  return {fmt::format("controller: node {} is unhealthy and is handing over its replicated queues, because {}",
                      node.name, fault),
          LogLevel::warning};
}

// Warns during the last tenth of a queue's epochs, so that an operator can act before publishes are rejected.
void warn_of_last_epochs(const broker::Catalog& catalog, QueueId id, LogLines& lines) {
  constexpr Epoch kLast = broker::kLastEpochWithPositions;
  const broker::QueueDefinition* queue = catalog.queue(id);
  if (queue == nullptr || !broker::has_few_epochs_left(queue->ref.epoch)) return;
  const bool is_exhausted = queue->ref.epoch > kLast;
  const std::string state = is_exhausted ? "no epochs are left: publishes are rejected"
                                         : fmt::format("{} ownership changes remain before publishes are rejected",
                                                       (kLast.value - queue->ref.epoch.value) / broker::kEpochStride);
  lines.push_back({fmt::format("queue: '{}' in vhost '{}': {}; consume its messages, then delete and declare it again",
                               queue->name, catalog.vhost(queue->vhost)->name, state),
                   is_exhausted ? LogLevel::error : LogLevel::warning, LogCategory::queue});
}

LogLine lost_replicas_line(const broker::Catalog& catalog, const broker::QueueDefinition& queue) {
  const std::string partition = queue.is_partition() ? fmt::format(", partition {}", queue.partitioning->number) : "";
  return fault_line(LastingFault::replicas_lost,
                    fmt::format("queue: '{}' in vhost '{}'{} lost its last complete replica "
                                "along with a node, and continues without its messages",
                                queue.name, catalog.vhost(queue.vhost)->name, partition));
}

}  // namespace

std::string_view node_name_during(const broker::Catalog& catalog, const broker::CatalogChanges& applied, NodeId node) {
  if (const broker::NodeDefinition* listed = catalog.node(node)) return listed->name;
  for (const broker::Change& change : applied.changes)
    if (const auto* removed = std::get_if<broker::NodeRemoved>(&change); removed && removed->node.id == node)
      return removed->node.name;
  return "(unknown)";
}

std::vector<MirrorEvent> mirror_events(const broker::OwnerChanged& change) {
  if (change.from == change.to) return {{kOwnerRestarted, change.to, "node {} remains the owner in a new epoch"}};
  return {{"queue.owner.changed", change.to, "node {} is the new owner"}};
}

std::vector<MirrorEvent> mirror_events(const broker::MirrorsChanged& change, const broker::QueueDefinition& queue) {
  std::vector<MirrorEvent> events;
  if (change.has_new_type)
    events.push_back({"queue.converted",
                      {},
                      queue.has_members() ? "converted from a classic queue" : "converted to a classic queue"});
  for (const NodeId node : change.mirrors)
    if (!contains(queue.mirrors, node) && node != queue.owner)
      events.push_back({"queue.mirror.removed", node, "mirror on node {} removed"});
  for (const NodeId node : queue.mirrors)
    if (!contains(change.mirrors, node)) events.push_back({kMirrorAdded, node, "mirror on node {} added"});
  for (const NodeId node : change.in_sync)
    if (!contains(queue.in_sync, node) && contains(queue.mirrors, node))
      events.push_back({"queue.mirror.unsynchronised", node, "mirror on node {} left the in-sync set"});
  for (const NodeId node : queue.in_sync)
    if (!contains(change.in_sync, node))
      events.push_back({"queue.mirror.synchronised", node, "mirror on node {} joined the in-sync set"});
  if (change.syncing == queue.syncing) return events;
  if (queue.syncing)
    events.push_back({"queue.sync.started", {}, "synchronisation started by an operator"});
  else if (queue.in_sync.size() < queue.mirrors.size())
    events.push_back({"queue.sync.cancelled", {}, "synchronisation cancelled"});
  else
    events.push_back({"queue.sync.finished", {}, "synchronisation finished: all mirrors are in sync"});
  return events;
}

std::vector<std::string> mirror_log_lines(const broker::Catalog& catalog, const broker::CatalogChanges& applied) {
  std::vector<std::string> lines;
  std::size_t more = 0;
  for (const broker::Change& change : applied.changes) {
    const broker::QueueDefinition* queue = nullptr;
    for (const MirrorEvent& event : events_of(change, queue, catalog)) {
      // A new generation also assigns a new epoch to the queues of the nodes that it considers failed.
      if (event.key == kOwnerRestarted && !catalog.node_running(event.node)) continue;
      if (lines.size() < kLinesMax)
        lines.push_back(mirror_log_line(event, *queue, catalog, applied));
      else
        ++more;
    }
  }
  if (more != 0) lines.push_back(fmt::format("Mirrored queues: {} more changes caused by the same command", more));
  return lines;
}

LogLines change_log_lines(const broker::Catalog& catalog, const broker::CatalogChanges& applied, NodeId self) {
  LogLines lines;
  const auto add = [&](NodeId id, const char* event) {
    const broker::NodeDefinition* node = catalog.node(id);
    if (node != nullptr && id != self) lines.push_back(fmt::format("rabbit on node {} {}", node->name, event));
  };
  const auto is_removal = [](const broker::Change& one) { return std::holds_alternative<broker::NodeRemoved>(one); };
  const bool removes_node = std::ranges::any_of(applied.changes, is_removal);
  for (const broker::Change& change : applied.changes) {
    if (const auto* deleted = std::get_if<broker::QueueDeleted>(&change);
        deleted != nullptr && removes_node && deleted->queue.survives_restart() && lines.size() < kLinesMax)
      lines.push_back(removed_queue_line(catalog, deleted->queue));
    if (const auto* up = std::get_if<broker::NodeWentUp>(&change)) add(up->node, "up");
    if (const auto* down = std::get_if<broker::NodeWentDown>(&change)) add(down->node, "down");
    if (const auto* changed = std::get_if<broker::NodeHealthChanged>(&change))
      lines.push_back(health_line(*catalog.node(changed->node)));
    const auto* moved = std::get_if<broker::OwnerChanged>(&change);
    if (moved == nullptr) continue;
    warn_of_last_epochs(catalog, moved->queue, lines);
    if (const broker::QueueDefinition* queue = moved->has_lost_all_replicas ? catalog.queue(moved->queue) : nullptr)
      lines.push_back(lost_replicas_line(catalog, *queue));
  }
  for (std::string& line : mirror_log_lines(catalog, applied))
    lines.push_back({std::move(line), LogLevel::info, LogCategory::mirroring});
  return lines;
}

}  // namespace warren::shard
