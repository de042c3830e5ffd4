// Operations that change the members of quorum queues and streams, or the type of a queue.
#include <fmt/core.h>

#include <memory>
#include <utility>

#include "broker/catalog/assignment/partitions.hpp"
#include "manage/core/catalog_scan.hpp"
#include "manage/core/columns.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"
#include "manage/replication/member_changes.hpp"
#include "manage/replication/member_state.hpp"

namespace warren::manage {
namespace {

using broker::QueueDefinition;
using broker::QueueType;

// Every new node is promotable: it counts only when it is in sync.
Result<MemberChange, AdminError> member_change_in(const JsonMap& arguments, const AdminContext& context,
                                                  bool is_member) {
  const std::string_view membership = text_of(arguments, "membership");
  if (!membership.empty() && membership != "promotable" && membership != "voter")
    return AdminError{fmt::format("voter status '{}' is not recognised.", membership), kUsage, "bad_argument", {}};
  const broker::NodeDefinition* node = context.catalog.find_node(text_of(arguments, "member"));
  return MemberChange{node == nullptr ? NodeId() : node->id, is_member};
}

// ---- one queue ----

// Whether a member is joining or leaving while a node with a replica is down, so that the change may wait for it.
bool is_held_up(const broker::Catalog& catalog, const QueueDefinition& queue) {
  if (!queue.has_members() || (queue.group->joining.empty() && queue.group->leaving.empty())) return false;
  return !std::ranges::all_of(nodes_with_replica(queue), [&](NodeId node) { return catalog.node_reachable(node); });
}

// The result of a committed change to the queue that the arguments name: no value, or {"pending": true}.
RequestStep change_result(const JsonMap& arguments, const AdminContext& context) {
  bool is_pending = false;
  const QueueDefinition* queue = queue_in(arguments, context);
  const auto check = [&](const QueueDefinition& one) { is_pending |= is_held_up(context.catalog, one); };
  if (queue != nullptr && arguments.contains("partition"))
    check(*queue);
  else if (queue != nullptr)
    broker::for_each_partition(context.catalog, *queue, check);
  return AdminResult(is_pending ? JsonValue(JsonMap{{"pending", true}}) : JsonValue());
}

template <QueueType kType, bool kIsMember>
RequestStep set_member(const JsonMap& arguments, const AdminContext& context) {
  const auto change = member_change_in(arguments, context, kIsMember);
  if (!change) return AdminResult(change.error());
  const std::string_view noun = kType == QueueType::stream ? "replicas" : "members";
  const std::string action = kIsMember ? fmt::format("add {} to", noun) : fmt::format("delete {} from", noun);
  auto queues = named_member_queues(arguments, context, kType, action);
  if (!queues) return AdminResult(std::move(queues.error()));
  for (const QueueId id : *queues)
    if (auto error = check_member_change(context.catalog, *context.catalog.queue(id), *change))
      return AdminResult(*std::move(error));
  if (!change->node) return AdminResult(JsonValue());
  return change_members(
      *std::move(queues), *change, context, [arguments](const MemberChangeResults& results) -> RequestStep {
        if (!results.first_error.empty()) return refuse(results.first_error, kUnavailable, "refused");
        return LaterStep{[arguments](const AdminContext& now) { return change_result(arguments, now); }};
      });
}

RequestStep convert_queue(const JsonMap& arguments, const AdminContext& context) {
  const std::string_view type = text_of(arguments, "type");
  if (type != "classic" && type != "quorum")
    return refuse("the type must be classic or quorum", kUsage, "bad_argument");
  const QueueDefinition* queue = queue_in(arguments, context);
  if (queue == nullptr)
    return refuse(fmt::format("no queue '{}' in vhost '{}'", text_of(arguments, "queue"), vhost_in(arguments)),
                  kUnavailable, "not_found");
  const broker::ConvertQueue command{queue->ref.id, type == "quorum" ? QueueType::quorum : QueueType::classic};
  return NodeCommandStep{.command = ChangeCatalog{command},
                         .resume = [arguments](AdminResult result, const AdminContext& now) -> RequestStep {
                           if (!result) return result;
                           return change_result(arguments, now);
                         }};
}

// A stream has no processes to restart, so only its owner changes.
RequestStep restart_stream(const JsonMap& arguments, const AdminContext& context) {
  const auto queues = named_member_queues(arguments, context, QueueType::stream, "restart");
  if (!queues) return AdminResult(queues.error());
  const broker::Catalog& catalog = context.catalog;
  const QueueDefinition& stream = *catalog.queue(queues->front());
  if (!broker::has_majority(catalog, stream))
    return refuse(queue_phrase(catalog, stream) + " has no majority of its members", kUnavailable, "no_majority");
  const auto other = std::ranges::find_if(stream.in_sync, [&](NodeId node) {
    return catalog.node_reachable(node) && is_member(stream, node) && !catalog.node(node)->draining &&
           catalog.node(node)->health == broker::NodeHealth::healthy;
  });
  const std::string_view preferred = text_of(arguments, "preferred_leader_node");
  JsonMap transfer = arguments;
  transfer["member"] =
      preferred.empty() ? node_name(catalog, other == stream.in_sync.end() ? stream.owner : *other) : preferred;
  return first_step(*find_operation("transfer_queue"), std::move(transfer), context);
}

// ---- all quorum queues and delayed exchanges ----

template <bool kIsMember>
RequestStep set_member_of_all(const JsonMap& arguments, const AdminContext& context) {
  const std::string_view strategy = text_of(arguments, "strategy");
  if (kIsMember && strategy != "all" && strategy != "even")
    return refuse(fmt::format("strategy '{}' is not recognised.", strategy), kUsage, "bad_argument");
  if (auto error = check_patterns(arguments, {"vhost_pattern", "queue_pattern"})) return AdminResult(*std::move(error));
  const auto change = member_change_in(arguments, context, kIsMember);
  if (!change) return AdminResult(change.error());
  const auto selected = std::make_shared<std::vector<QueueId>>();
  CatalogScan scan{queues_with_members(context.catalog)};
  scan.on_queue = [selected, node = change->node, is_only_even = strategy == "even",
                   matches = QueuePatterns(arguments)](CatalogScan&, const QueueDefinition& queue,
                                                       const AdminContext& now) {
    if (!queue.has_members() || queue.type == QueueType::stream) return;
    const bool has_replica = queue.owner == node || queue.mirrored_by(node);
    if (kIsMember ? has_replica && !contains(queue.group->leaving, node) : !has_replica) return;
    if (is_only_even && planned_members(queue) % 2 != 0) return;
    if (matches(now.catalog, queue)) selected->push_back(queue.ref.id);
  };
  scan.finish = [selected, change = *change, errors_only = flag_of(arguments, "errors_only")](Rows&,
                                                                                              const AdminContext& now) {
    return change_members(std::move(*selected), change, now, [errors_only](MemberChangeResults results) {
      Rows& rows = results.rows;
      if (errors_only) std::erase_if(rows, [](const Row& row) { return text_of(row.cells, "result") == "ok"; });
      return rows_result(std::move(rows));
    });
  };
  return run_scan(std::move(scan), context);
}

// ---- responses ----

HttpResponse respond_done_or_pending(const ApiRequest& request, const AdminResult& result) {
  return result && !result->is_null() ? HttpResponse{202} : respond_done(request, result);
}

HttpResponse respond_member_change(const ApiRequest& request, const AdminResult& result) {
  if (result || result.error().code != kUnavailable) return respond_done_or_pending(request, result);
  const AdminError& error = result.error();
  if (error.kind == "not_found" && request.route->method == "DELETE") return not_found();
  return error_response(503, "service_unavailable", error.kind == "refused" ? error.message : error.kind);
}

HttpResponse respond_accepted(const ApiRequest&, const AdminResult& result) {
  return result ? HttpResponse{202} : failure_response(result.error());
}

constexpr Argument kMemberNode{.name = "member", .api_name = "node"};
constexpr Option kMembership{.name = "membership",
                             .value = "status",
                             .meaning = "promotable or voter; either way, the member votes only once it is in sync",
                             .accepted = one_of("promotable, voter")};
constexpr Option kNoWaitForMembers{.name = "no_wait", .meaning = "do not wait for completion; see list_members"};
constexpr Option kErrorsOnly{.name = "errors_only", .meaning = "omit queues whose result is ok"};

const Operation kMemberOperations[] = {
    {.name = "add_member",
     .meaning = "Adds a quorum queue member (replica) on a node, and waits until it is in sync",
     .arguments = {{"queue"}, kMemberNode},
     .options = {kMembership, kNoWaitForMembers, kPartitionOption},
     .takes_vhost = true,
     .banner = "Adding a replica for queue {queue} on node {member}...",
     .run = set_member<QueueType::quorum, true>,
     .routes = {{"POST", "/api/queues/quorum/{vhost}/{queue}/replicas/add", respond_member_change}}},
    {.name = "delete_member",
     .meaning =
         "Removes a quorum queue member (replica) from a node, once a majority of the remaining members are in sync",
     .arguments = {{"queue"}, kMemberNode},
     .options = {kNoWaitForMembers, kPartitionOption},
     .takes_vhost = true,
     .banner = "Removing a replica of queue {queue} on node {member}...",
     .run = set_member<QueueType::quorum, false>,
     .routes = {{"DELETE", "/api/queues/quorum/{vhost}/{queue}/replicas/delete", respond_member_change}}},
    {.name = "grow",
     .meaning = "Adds replicas of quorum queues and delayed exchanges on a node; strategy: all, or even (only those "
                "with an even number of members)",
     .arguments = {{"member"}, {.name = "strategy", .accepted = one_of("all, even")}},
     .options = {kVhostPatternOption, kQueuePatternOption, kMembership, kErrorsOnly},
     .shape = ResultShape::rows,
     .banner = "Growing {strategy} quorum queues on {member}...",
     .columns = {"vhost", "name", "size", "result"},
     .run = set_member_of_all<true>,
     .routes = {{"POST", "/api/queues/quorum/replicas/on/{member}/grow", respond_done}}},
    {.name = "shrink",
     .meaning = "Removes the replicas of all quorum queues and delayed exchanges from a node",
     .arguments = {{"member"}},
     .options = {kVhostPatternOption, kQueuePatternOption, kErrorsOnly},
     .shape = ResultShape::rows,
     .banner = "Shrinking quorum queues on {member}...",
     .columns = {"vhost", "name", "size", "result"},
     .run = set_member_of_all<false>,
     .routes = {{"DELETE", "/api/queues/quorum/replicas/on/{member}/shrink", respond_accepted}}},
    {.name = "convert_queue",
     .meaning = "Changes the type of a durable queue, even while it is in use, and waits until its members are in "
                "sync; type: quorum or classic",
     .arguments = {{"queue"}, {.name = "type", .accepted = one_of("classic, quorum")}},
     .options = {kNoWaitForMembers},
     .takes_vhost = true,
     .banner = "Converting queue '{queue}' in vhost '{vhost}' to a {type} queue ...",
     .run = convert_queue,
     .routes = {{"POST", "/api/queues/{vhost}/{queue}/convert", respond_done_or_pending}}},
    {.name = "add_replica",
     .meaning = "Adds a stream replica on a node, and waits until it is in sync",
     .arguments = {{"queue"}, kMemberNode},
     .options = {kNoWaitForMembers},
     .takes_vhost = true,
     .banner = "Adding a replica for queue {queue} on node {member}...",
     .run = set_member<QueueType::stream, true>,
     .routes = {{"POST", "/api/queues/stream/{vhost}/{queue}/replicas/add", respond_member_change}}},
    {.name = "delete_replica",
     .meaning = "Removes a stream replica from a node, once a majority of the remaining replicas are in sync",
     .arguments = {{"queue"}, kMemberNode},
     .options = {kNoWaitForMembers},
     .takes_vhost = true,
     .banner = "Removing a replica of queue {queue} on node {member}...",
     .run = set_member<QueueType::stream, false>,
     .routes = {{"DELETE", "/api/queues/stream/{vhost}/{queue}/replicas/delete", respond_member_change}}},
    {.name = "restart_stream",
     .meaning = "Transfers ownership of a stream to another in-sync replica, if there is one",
     .arguments = {{"queue"}},
     .options = {{.name = "preferred_leader_node",
                  .value = "node",
                  .meaning = "the node that should become the owner"}},
     .takes_vhost = true,
     .shape = ResultShape::text,
     .banner = "Restarting stream {queue}...",
     .run = restart_stream},
};

}  // namespace

std::span<const Operation> member_operations() { return kMemberOperations; }

}  // namespace warren::manage
