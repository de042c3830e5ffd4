// Operations that show the members of quorum queues and streams, and RabbitMQ's other commands for one quorum queue.
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "manage/core/operation_table.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"
#include "manage/partitioned/partition_rows.hpp"
#include "manage/replication/member_changes.hpp"
#include "manage/replication/member_rows.hpp"
#include "manage/replication/member_state.hpp"

namespace warren::manage {
namespace {

using broker::QueueType;
using MemberRow = JsonMap (*)(const MemberListing&);

// `reports`: the rows of the owners that have answered.
AdminResult rows_of_members(const std::vector<QueueId>& queues, MemberRow row_of, const Rows& reports,
                            const broker::Catalog& catalog) {
  JsonList rows;
  for (const QueueId id : queues) {
    const broker::QueueDefinition* queue = catalog.queue(id);
    if (queue == nullptr || !queue->has_members()) continue;
    const auto report = std::ranges::find_if(reports, [&](const Row& row) {
      return integer_of(row.cells, kPartitionNumber).value_or(0) == queue->partitioning->number;
    });
    const JsonMap progress = report == reports.end() ? JsonMap() : map_of(report->cells, kMemberProgress);
    for (const NodeId node : nodes_with_replica(*queue)) {
      JsonMap row = row_of({catalog, *queue, node, progress});
      if (queue->is_partition()) row["partition"] = queue->partitioning->number;
      rows.emplace_back(std::move(row));
    }
  }
  return JsonValue(std::move(rows));
}

RequestStep list_members(const JsonMap& arguments, const AdminContext& context) {
  const auto queues = named_member_queues(arguments, context, std::nullopt, "list the members of");
  return queues ? rows_of_members(*queues, member_row, {}, context.catalog) : AdminResult(queues.error());
}

template <QueueType kType, MemberRow kRow>
RequestStep status_of_members(const JsonMap& arguments, const AdminContext& context) {
  const auto queues = named_member_queues(arguments, context, kType,
                                          kType == QueueType::quorum ? "get quorum status of" : "get stream status of");
  if (!queues) return AdminResult(queues.error());
  ShardQueryStep step{{QueryKind::queues, {}, {std::string(kMemberProgress), std::string(kPartitionedQueue)}}};
  step.query.only = {queues->front()};
  step.next_step = [ids = *queues](const Rows& reports, const JsonMap&, const AdminContext& now) -> RequestStep {
    return rows_of_members(ids, kRow, reports, now.catalog);
  };
  return step;
}

HttpResponse respond_member_status(const ApiRequest& request, const AdminResult& result) {
  if (result || result.error().code != kUnavailable || result.error().kind == "not_found")
    return respond_value(request, result);
  return {503, to_json(JsonMap{{"status", "failed"}, {"reason", result.error().kind}})};
}

// ---- peek ----

constexpr std::int64_t kPeekedBytes = 64;
constexpr std::int64_t kSkippedPerQuery = 1000;

AdminResult peeked_rows(const JsonMap& message) {
  JsonList rows;
  const auto add = [&](std::string_view key, const JsonValue& value) {
    rows.emplace_back(JsonMap{{"keys", key}, {"values", value}});
  };
  const JsonMap& properties = map_of(message, "properties");
  for (const auto& [name, value] : properties)
    if (name != "headers") add(name, value);
  add("routing_keys", message.at("routing_key"));
  add("exchange", message.at("exchange"));
  add(fmt::format("payload (max {} bytes)", kPeekedBytes), message.at("payload"));
  for (const auto& [name, value] : map_of(properties, "headers")) add("header." + std::string(name), value);
  return JsonValue(std::move(rows));
}

// `browsing`: the arguments of browse_queue. `position` counts from its cursor.
RequestStep peek_from(JsonMap browsing, std::int64_t position, const AdminContext& context) {
  browsing["count"] = std::min(position, kSkippedPerQuery);
  return and_then(first_step(*find_operation("browse_queue"), browsing, context), [=](AdminResult page) -> RequestStep {
    if (!page) return page;
    const JsonList& messages = list_of(page->as_object(), "messages");
    const std::int64_t left = position - std::ssize(messages);
    if (left == 0) return peeked_rows(messages.back().as_object());
    JsonMap next = browsing;
    next["after"] = page->at("next");
    if (next["after"].is_null())
      return refuse("Target queue does not have a message at that position", kUnavailable, "no_message_at_pos");
    return LaterStep{[next, left](const AdminContext& now) { return peek_from(next, left, now); }};
  });
}

RequestStep peek(const JsonMap& arguments, const AdminContext& context) {
  const std::int64_t position = *integer_of(arguments, "position");
  if (position < 1) return refuse("position value must be a positive integer", kUsage, "bad_argument");
  if (const auto queues = named_member_queues(arguments, context, QueueType::quorum, "peek into"); !queues)
    return AdminResult(queues.error());
  JsonMap browsing = arguments;
  browsing["truncate"] = kPeekedBytes;
  return peek_from(std::move(browsing), position, context);
}

RequestStep reclaim_quorum_memory(const JsonMap& arguments, const AdminContext& context) {
  if (const auto queues = named_member_queues(arguments, context, QueueType::quorum, "reclaim the memory of"); !queues)
    return AdminResult(queues.error());
  return NodeCommandStep{ProcessCommand(ReleaseMemory{})};
}

// The cell is an empty text while the owner has not reported the number.
constexpr ColumnSpec reported_column(const char* name) { return column_of_kind(FieldKind::integer_or_text, name); }

const Operation kMemberStatusOperations[] = {
    {.name = "list_members",
     .meaning = "Lists the members of a quorum queue or stream, including those that are joining or leaving",
     .arguments = {{"queue"}},
     .options = {kPartitionOption},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Listing members of queue '{queue}' in vhost '{vhost}' ...",
     .columns = {"node", "role", "membership", "state", integer_column("partition")},
     .run = list_members,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/queues/{vhost}/{queue}/members"}}},
    {.name = "quorum_status",
     .meaning =
         "Shows the members of a quorum queue in Raft terms; indexes count replication batches within the current term",
     .arguments = {{"queue"}},
     .options = {kPartitionOption},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Status of quorum queue {queue} on node {node} ...",
     .columns = {"Node Name", "Raft State", "Membership", reported_column("Last Log Index"),
                 reported_column("Last Written"), reported_column("Last Applied"), reported_column("Commit Index"),
                 "Snapshot Index", integer_column("Term"), integer_column("Machine Version"),
                 integer_column("partition")},
     .run = status_of_members<QueueType::quorum, quorum_status_row>,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/queues/quorum/{vhost}/{queue}/status", respond_member_status}}},
    {.name = "stream_status",
     .meaning = "Shows the members of a stream with their offsets",
     .arguments = {{"queue"}},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Status of stream {queue} on node {node} ...",
     .columns = {"role", "node", integer_column("epoch"), reported_column("offset"),
                 reported_column("committed_offset"), reported_column("first_offset"), reported_column("readers"),
                 reported_column("segments")},
     .run = status_of_members<QueueType::stream, stream_status_row>,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/queues/stream/{vhost}/{queue}/status", respond_member_status}}},
    {.name = "peek",
     .meaning = "Shows one ready message of a quorum queue; the first has position 1. See also browse_queue",
     .arguments = {{"queue"}, {"position", Presence::required, ValueType::integer}},
     .options = {kPartitionOption},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Peeking at quorum queue {queue} at position {position} on node {node} ...",
     .columns = {"keys", "values"},
     .run = peek},
    {.name = "reclaim_quorum_memory",
     .meaning = "Releases the node's unused memory to the operating system; quorum queues keep no log in memory",
     .arguments = {{"queue"}},
     .takes_vhost = true,
     .banner = "Will flush Raft WAL of quorum queue {queue} ...",
     .run = reclaim_quorum_memory},
};

}  // namespace

std::span<const Operation> member_status_operations() { return kMemberStatusOperations; }

}  // namespace warren::manage
