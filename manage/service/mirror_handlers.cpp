// Operations on mirrored queues (clustering.md 3.7, 4.6, 4.10).
#include <fmt/core.h>

#include <charconv>
#include <optional>
#include <utility>

#include "manage/listings/columns.hpp"
#include "manage/listings/verify_text.hpp"
#include "manage/protocol/limits.hpp"
#include "manage/service/request_step.hpp"

namespace warren::manage {
namespace {

using broker::NodeDefinition;
using broker::QueueDefinition;

std::string phrase(const QueueDefinition& queue, const broker::Catalog& catalog) {
  return fmt::format("queue '{}' in vhost '{}'", queue.name, vhost_name(catalog, queue.vhost));
}

AdminError failure(std::string sentence, std::string kind, int code = kUnavailable) {
  return {std::move(sentence), code, std::move(kind), {}};
}

const QueueDefinition* queue_in(const JsonMap& arguments, const AdminContext& context) {
  const broker::VhostDefinition* vhost = context.catalog.find_vhost(vhost_in(arguments));
  return vhost == nullptr ? nullptr : context.catalog.find_queue(vhost->id, text_of(arguments, "queue"));
}

// Returns an error if the named queue does not exist or is not mirrored.
std::optional<AdminError> check_mirrored_queue(const JsonMap& arguments, const AdminContext& context) {
  if (auto unknown = unknown_vhost(arguments, context)) return unknown;
  const QueueDefinition* queue = queue_in(arguments, context);
  if (queue == nullptr) return failure("not_found", "not_found");
  if (!context.catalog.has_mirror_policy(queue->ref.id)) return failure("not_mirrored", "not_mirrored");
  return std::nullopt;
}

bool all_in_sync(const QueueDefinition& queue) { return queue.in_sync.size() == queue.mirrors.size(); }

// ---- synchronisation ----

RequestStep sync_queue(const JsonMap& arguments, const AdminContext& context) {
  if (auto error = check_mirrored_queue(arguments, context)) return AdminResult(std::move(*error));
  const QueueDefinition& queue = *queue_in(arguments, context);
  if (!context.catalog.node_running(queue.owner))
    return AdminResult(
        failure(fmt::format("the node that owns {} is down", phrase(queue, context.catalog)), "queue_down"));
  if (all_in_sync(queue)) return AdminResult(JsonValue());
  return propose(broker::SyncMirrors{queue.ref.id, true});
}

RequestStep cancel_sync_queue(const JsonMap& arguments, const AdminContext& context) {
  if (auto error = check_mirrored_queue(arguments, context)) return AdminResult(std::move(*error));
  const QueueDefinition& queue = *queue_in(arguments, context);
  if (!queue.syncing) return AdminResult(JsonValue("not_syncing"));
  return propose(broker::SyncMirrors{queue.ref.id, false});
}

RequestStep sync_state(const JsonMap& arguments, const AdminContext& context) {
  if (auto error = check_mirrored_queue(arguments, context)) return AdminResult(std::move(*error));
  const QueueDefinition& queue = *queue_in(arguments, context);
  JsonMap row;
  row["name"] = queue.name;
  row["node"] = node_name(context.catalog, queue.owner);
  row["mirrors"] = queue.mirrors.size();
  row["synchronised"] = queue.in_sync.size();
  row["syncing"] = queue.syncing;
  return AdminResult(JsonValue(JsonList{std::move(row)}));
}

// ---- verification ----

constexpr int kMillisecondsPerSecond = 1000;
constexpr int kDefaultVerifyTimeout_ms = 10'000;

// Returns none if the argument is not a number of seconds within the limit.
std::optional<int> verify_timeout_ms(const JsonMap& arguments) {
  const std::string_view text = text_of(arguments, "within");
  if (text.empty()) return kDefaultVerifyTimeout_ms;
  int seconds = 0;
  const auto read = std::from_chars(text.data(), text.data() + text.size(), seconds);
  if (read.ec != std::errc() || read.ptr != text.data() + text.size()) return std::nullopt;
  if (seconds <= 0 || seconds > limits::kVerifyTimeoutMax_ms / kMillisecondsPerSecond) return std::nullopt;
  return seconds * kMillisecondsPerSecond;
}

RequestStep on_verified(const Rows& rows, const JsonMap& arguments, const AdminContext& context) {
  if (auto unknown = unknown_vhost(arguments, context)) return AdminResult(std::move(*unknown));
  const QueueDefinition* queue = queue_in(arguments, context);
  if (queue == nullptr) return AdminResult(failure("not_found", "not_found"));
  const std::optional<VerifyResult> compared = decode_verify_result(rows);
  if (!compared)
    return AdminResult(failure(fmt::format("node {}, the owner of {}, did not respond or is no longer the owner",
                                           node_name(context.catalog, queue->owner), phrase(*queue, context.catalog)),
                               "not_compared", kTemporary));
  return describe_verification(*compared, *queue, context.catalog);
}

RequestStep verify_queue(const JsonMap& arguments, const AdminContext& context) {
  if (auto unknown = unknown_vhost(arguments, context)) return AdminResult(std::move(*unknown));
  const QueueDefinition* queue = queue_in(arguments, context);
  if (queue == nullptr) return AdminResult(failure("not_found", "not_found"));
  if (!context.catalog.node_running(queue->owner))
    return AdminResult(
        failure(fmt::format("the node that owns {} is down", phrase(*queue, context.catalog)), "queue_down"));
  const std::optional<int> within_ms = verify_timeout_ms(arguments);
  if (!within_ms)
    return AdminResult(failure(fmt::format("the time limit must be a number of seconds, at most {}",
                                           limits::kVerifyTimeoutMax_ms / kMillisecondsPerSecond),
                               "bad_argument", kUsage));
  ShardQuery query{QueryKind::verification, {}, {}, {}, queue->ref.id, static_cast<std::uint32_t>(*within_ms)};
  return ShardQueryStep{std::move(query), false, false, on_verified, arguments};
}

// Fails if the node owns mirrored queues without an in-sync mirror.
RequestStep check_mirror_sync_critical(const JsonMap&, const AdminContext& context) {
  if (context.catalog.node_count() <= 1)
    return AdminResult(JsonValue(fmt::format(
        "Node {} seems to be the only one in a single node cluster, the check does not apply", context.node)));
  const NodeDefinition* self = context.catalog.find_node(context.node);
  std::string lines;
  JsonList queues;
  context.catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    context.catalog.for_each_queue(vhost.id, [&](const QueueDefinition& queue) {
      if (self == nullptr || queue.owner != self->id || !queue.in_sync.empty()) return;
      if (!context.catalog.has_mirror_policy(queue.ref.id)) return;
      lines += fmt::format("{}{} would lose its only synchronised replica (master) if node {} is stopped",
                           lines.empty() ? "" : "\n", phrase(queue, context.catalog), context.node);
      queues.emplace_back(JsonMap{{"name", queue.name},
                                  {"readable_name", phrase(queue, context.catalog)},
                                  {"type", "classic"},
                                  {"virtual_host", vhost.name}});
    });
  });
  if (!queues.empty())
    return AdminResult(
        AdminError{std::move(lines), kUnavailable, "mirror_sync_critical",
                   JsonMap{{"reason", "There are classic mirrored queues without online synchronised mirrors"},
                           {"queues", std::move(queues)}}});
  return AdminResult(JsonValue(
      fmt::format("Node {} reported no classic mirrored queues without online synchronised mirrors", context.node)));
}

// ---- ownership ----

// Whether the queue was transferred; none: no owner has tried.
std::optional<bool> transfer_outcome(const Rows& rows, QueueId queue) {
  for (const Row& row : rows) {
    const JsonValue* number = row.cells.if_contains(kTransferredQueue);
    if (number != nullptr && *number == JsonValue(queue.value)) return flag_of(row.cells, kWasTransferred);
  }
  return std::nullopt;
}

// The owner was asked to transfer the queue. If it did not respond, the controller changes the owner.
RequestStep on_transferred(const Rows& rows, const JsonMap& arguments, const AdminContext& context) {
  if (auto error = check_mirrored_queue(arguments, context)) return AdminResult(std::move(*error));
  const QueueDefinition& queue = *queue_in(arguments, context);
  const NodeDefinition* node = context.catalog.find_node(text_of(arguments, "member"));
  if (node == nullptr)
    return AdminResult(admin_error(membership_error(cluster::MembershipErrorKind::not_a_cluster_node)));
  std::string done = fmt::format("{} is owned by node {} now", phrase(queue, context.catalog), node->name);
  const std::optional<bool> moved = transfer_outcome(rows, queue.ref.id);
  if (moved == true) return AdminResult(JsonValue(std::move(done)));
  if (moved == false)
    return AdminResult(failure(fmt::format("the transfer of {} timed out; node {} still owns it",
                                           phrase(queue, context.catalog), node_name(context.catalog, queue.owner)),
                               "not_moved", kTemporary));
  return propose(broker::TransferOwner{queue.ref.id, queue.ref.epoch, node->id}, JsonValue(done));
}

RequestStep transfer_queue(const JsonMap& arguments, const AdminContext& context) {
  if (auto error = check_mirrored_queue(arguments, context)) return AdminResult(std::move(*error));
  const QueueDefinition& queue = *queue_in(arguments, context);
  const NodeDefinition* node = context.catalog.find_node(text_of(arguments, "member"));
  if (node == nullptr)
    return AdminResult(admin_error(membership_error(cluster::MembershipErrorKind::not_a_cluster_node)));
  if (queue.owner == node->id)
    return AdminResult(
        JsonValue(fmt::format("{} is owned by node {} already", phrase(queue, context.catalog), node->name)));
  if (!contains(queue.in_sync, node->id))
    return AdminResult(
        failure(fmt::format("node {} has no in-sync mirror of {}", node->name, phrase(queue, context.catalog)),
                "not_synchronised"));
  if (node->draining)
    return AdminResult(failure(fmt::format("node {} is in maintenance mode", node->name), "draining"));
  ShardQuery query{QueryKind::transfers, {}, {}, {{queue.ref.id, node->id}}};
  return ShardQueryStep{std::move(query), false, false, on_transferred, arguments};
}

constexpr Handler kMirrorHandlers[] = {
    {"sync_queue", sync_queue},
    {"cancel_sync_queue", cancel_sync_queue},
    {"sync_state", sync_state},
    {"verify_queue", verify_queue},
    {"check_if_node_is_mirror_sync_critical", check_mirror_sync_critical},
    {"transfer_queue", transfer_queue},
    {"rebalance", rebalance},
};

}  // namespace

std::span<const Handler> mirror_handlers() { return kMirrorHandlers; }

}  // namespace warren::manage
