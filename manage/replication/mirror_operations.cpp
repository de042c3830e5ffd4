// Operations on mirrored queues.
#include <fmt/core.h>

#include <optional>
#include <utility>

#include "broker/catalog/assignment/moves.hpp"
#include "manage/core/columns.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"
#include "manage/placement/preview.hpp"
#include "manage/protocol/limits.hpp"
#include "manage/replication/verify_text.hpp"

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

// Each partition has mirrors of its own.
std::optional<AdminError> check_partition_named(const JsonMap& arguments, const QueueDefinition& queue) {
  if (!queue.is_partition() || arguments.contains("partition")) return std::nullopt;
  return invalid_argument("the queue is partitioned: specify a partition with --partition");
}

// Returns an error if the named queue does not exist or is not mirrored.
std::optional<AdminError> check_mirrored_queue(const JsonMap& arguments, const AdminContext& context) {
  if (auto unknown = unknown_vhost(arguments, context)) return unknown;
  const QueueDefinition* queue = queue_in(arguments, context);
  if (queue == nullptr) return failure("not_found", "not_found");
  if (queue->has_members())
    return failure("the members of quorum queues and streams synchronize automatically", "not_supported");
  if (!context.catalog.has_mirror_policy(queue->ref.id)) return failure("not_mirrored", "not_mirrored");
  return check_partition_named(arguments, *queue);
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

RequestStep run_queue_action(const JsonMap& arguments, const AdminContext& context) {
  const std::string_view action = text_of(arguments, "action");
  if (action != "sync" && action != "cancel_sync")
    return AdminResult(invalid_argument(fmt::format("unknown action '{}': use sync or cancel_sync", action)));
  // Scripts send the action to all queues. One without mirrors has none that are out of sync.
  const QueueDefinition* queue = queue_in(arguments, context);
  if (queue != nullptr && (queue->has_members() || !context.catalog.has_mirror_policy(queue->ref.id)))
    return AdminResult(JsonValue());
  return action == "sync" ? sync_queue(arguments, context) : cancel_sync_queue(arguments, context);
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
  const std::optional<std::int64_t> seconds = integer_of(arguments, "within");
  if (!seconds) return kDefaultVerifyTimeout_ms;
  if (*seconds <= 0 || *seconds > limits::kVerifyTimeoutMax_ms / kMillisecondsPerSecond) return std::nullopt;
  return static_cast<int>(*seconds) * kMillisecondsPerSecond;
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
  if (auto error = check_partition_named(arguments, *queue)) return AdminResult(std::move(*error));
  if (!context.catalog.node_running(queue->owner))
    return AdminResult(
        failure(fmt::format("the node that owns {} is down", phrase(*queue, context.catalog)), "queue_down"));
  const std::optional<int> within_ms = verify_timeout_ms(arguments);
  if (!within_ms)
    return AdminResult(failure(fmt::format("the time limit must be between 1 and {} seconds",
                                           limits::kVerifyTimeoutMax_ms / kMillisecondsPerSecond),
                               "bad_argument", kUsage));
  ShardQuery query{QueryKind::verification, {}, {}, {}, queue->ref.id, static_cast<std::uint32_t>(*within_ms)};
  return ShardQueryStep{std::move(query), false, false, on_verified, arguments};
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

// The commands of RabbitMQ answer with one word, for which scripts search. This command has no such scripts.
std::optional<AdminError> check_transferable(const JsonMap& arguments, const AdminContext& context) {
  if (auto unknown = unknown_vhost(arguments, context)) return unknown;
  if (const QueueDefinition* named = queue_in(arguments, context)) return check_partition_named(arguments, *named);
  return failure(
      fmt::format("there is no {}queue '{}' in vhost '{}'", arguments.contains("partition") ? "such partition of " : "",
                  text_of(arguments, "queue"), vhost_in(arguments)),
      "not_found");
}

// The node has no in-sync replica, so the queue is copied first. The result is a map, which signals that the move has
// only begun.
RequestStep begin_move(const QueueDefinition& queue, const NodeDefinition& to, const broker::Catalog& catalog) {
  const broker::QueueMove move{to.id, queue.has_replica_on(to.id) ? NodeId() : queue.owner, true};
  const JsonMap result{{"message", fmt::format("{} is moving to node {}", phrase(queue, catalog), to.name)}};
  if (queue.move.to == to.id && queue.move.takes_over) return AdminResult(JsonValue(result));
  if (const broker::CheckError error = broker::check_move(catalog, queue, move))
    return AdminResult(failure(error->text, "cannot_move"));
  return propose(broker::MoveQueue{queue.ref.id, move}, JsonValue(result));
}

// The owner was asked to transfer the queue. If it did not respond, the controller changes the owner.
RequestStep on_transferred(const Rows& rows, const JsonMap& arguments, const AdminContext& context) {
  if (auto error = check_transferable(arguments, context)) return AdminResult(std::move(*error));
  const QueueDefinition& queue = *queue_in(arguments, context);
  const NodeDefinition* node = context.catalog.find_node(text_of(arguments, "member"));
  if (node == nullptr)
    return AdminResult(admin_error(membership_error(cluster::MembershipErrorKind::not_a_cluster_node)));
  std::string done = fmt::format("{} is now owned by node {}", phrase(queue, context.catalog), node->name);
  const std::optional<bool> moved = transfer_outcome(rows, queue.ref.id);
  if (moved == true) return AdminResult(JsonValue(std::move(done)));
  if (moved == false)
    return AdminResult(failure(fmt::format("the transfer of {} timed out; node {} still owns it",
                                           phrase(queue, context.catalog), node_name(context.catalog, queue.owner)),
                               "not_moved", kTemporary));
  return propose(broker::TransferOwner::to_mirror(queue.ref, node->id), JsonValue(done));
}

RequestStep transfer_queue(const JsonMap& arguments, const AdminContext& context) {
  if (auto error = check_transferable(arguments, context)) return AdminResult(std::move(*error));
  const QueueDefinition& queue = *queue_in(arguments, context);
  const NodeDefinition* node = context.catalog.find_node(text_of(arguments, "member"));
  if (node == nullptr)
    return AdminResult(admin_error(membership_error(cluster::MembershipErrorKind::not_a_cluster_node)));
  if (queue.owner == node->id) {
    JsonValue text(fmt::format("{} is already owned by node {}", phrase(queue, context.catalog), node->name));
    // It is to stay there.
    if (queue.move.takes_over) return propose(broker::MoveQueue{queue.ref.id, {}}, std::move(text));
    return AdminResult(std::move(text));
  }
  if (!queue.has_replica_on(node->id) && contains(layout_request(context).without_new_replicas, node->id))
    return AdminResult(failure(fmt::format("node {} has a memory or disk alarm", node->name), "cannot_move"));
  if (!contains(queue.in_sync, node->id) || !node->running || node->decommissioning)
    return begin_move(queue, *node, context.catalog);
  if (node->draining)
    return AdminResult(failure(fmt::format("node {} is in maintenance mode", node->name), "draining"));
  if (node->health == broker::NodeHealth::failed_disk)
    return AdminResult(
        failure(fmt::format("the disk of node {} has recently failed or hung", node->name), "cannot_move", kTemporary));
  ShardQuery query{QueryKind::transfers, {}, {}, {{queue.ref.id, node->id}}};
  return ShardQueryStep{std::move(query), false, false, on_transferred, arguments};
}

const Operation kMirrorOperations[] = {
    {.name = "sync_queue",
     .meaning = "Synchronizes a queue's mirrors, and waits until all are in sync",
     .arguments = {{"queue"}},
     .options = {{.name = "no_wait", .meaning = "do not wait until the mirrors are in sync"}, kPartitionOption},
     .takes_vhost = true,
     .banner = "Synchronising queue '{queue}' in vhost '{vhost}' ...",
     .run = sync_queue},
    {.name = "cancel_sync_queue",
     .meaning = "Stops synchronizing a queue's mirrors",
     .arguments = {{"queue"}},
     .options = {kPartitionOption},
     .takes_vhost = true,
     .shape = ResultShape::text,
     .banner = "Stopping synchronising queue '{queue}' in vhost '{vhost}' ...",
     .run = cancel_sync_queue},
    {.name = "run_queue_action",
     .meaning = "Starts or stops synchronizing a queue's mirrors; action: sync or cancel_sync",
     .arguments = {{"queue"}, {.name = "action", .accepted = one_of("sync, cancel_sync")}},
     .options = {kPartitionOption},
     .takes_vhost = true,
     .is_command = false,
     .run = run_queue_action,
     .routes = {{.method = "POST",
                 .path = "/api/queues/{vhost}/{queue}/actions",
                 .respond = respond_done,
                 .absent_reason = "queue_not_found"}}},
    {.name = "sync_state",
     .meaning = "Shows how many mirrors a queue has, and how many are in sync",
     .arguments = {{"queue"}},
     .options = {kPartitionOption},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Showing the mirror sync state of queue '{queue}' in vhost '{vhost}' ...",
     .columns = {"name", "node", "mirrors", "synchronised", "syncing"},
     .run = sync_state},
    {.name = "verify_queue",
     .meaning = "Compares a queue with its mirrors message by message, and reports the first difference",
     .arguments = {{"queue"}},
     .options = {{.name = "within",
                  .value = "seconds",
                  .meaning = "time limit; any remaining messages are compared by position only (10)",
                  .type = ValueType::integer},
                 kPartitionOption},
     .takes_vhost = true,
     .shape = ResultShape::report,
     .banner = "Comparing queue '{queue}' in vhost '{vhost}' with its mirrors ...",
     .run = verify_queue},
    {.name = "transfer_queue",
     .meaning = "Makes a node the owner of a queue; if the node has no replica, moves the queue and its messages there",
     .arguments = {{"queue"}, {.name = "member", .api_name = "node"}},
     .options = {{.name = "no_wait", .meaning = "do not wait while messages are copied; see move_state"},
                 kPartitionOption},
     .takes_vhost = true,
     .shape = ResultShape::text,
     .banner = "Transferring queue '{queue}' in vhost '{vhost}' to node {member} ...",
     .run = transfer_queue,
     .routes = {{"POST", "/api/queues/{vhost}/{queue}/transfer", respond_done}}},
};

}  // namespace

std::span<const Operation> mirror_operations() { return kMirrorOperations; }

}  // namespace warren::manage
