// Operations that browse, move and purge messages. This node checks them, and the queue's owner runs them
// (shard/messages).
#include <fmt/core.h>

#include <optional>
#include <utility>

#include "base/features.hpp"
#include "base/text/url.hpp"
#include "broker/catalog/assignment/partitions.hpp"
#include "broker/queue/arguments.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"
#include "manage/messages/message_arguments.hpp"
#include "manage/messages/partition_results.hpp"
#include "manage/messages/route_explanation.hpp"
#include "manage/protocol/names.hpp"

namespace warren::manage {
namespace {

using access::Permission;

constexpr std::uint64_t kBrowsedByDefault = 20;
constexpr std::uint64_t kBrowsedMax = 1000;
constexpr std::uint32_t kBrowseTimeout_ms = 60'000;

AdminError missing_object(std::string_view kind, std::string_view name, const JsonMap& arguments) {
  return {fmt::format("no {} '{}' in vhost '{}'", kind, name, vhost_in(arguments)), kUnavailable, "not_found", {}};
}

// Requires: the vhost exists.
VhostId vhost_id_in(const JsonMap& arguments, const AdminContext& context) {
  return context.catalog.find_vhost(vhost_in(arguments))->id;
}

RequestStep owners_row(Rows rows, const JsonMap&, const AdminContext&) { return owners_result(std::move(rows)); }

RequestStep job_list(Rows rows, const JsonMap&, const AdminContext&) {
  return rows_result(merge_jobs(std::move(rows)));
}

// The queue itself, the partition that the arguments name, or all partitions.
Result<std::vector<QueueId>, AdminError> selected_partitions(const broker::QueueDefinition& queue,
                                                             const JsonMap& arguments, const broker::Catalog& catalog) {
  const std::optional<std::int64_t> number = integer_of(arguments, "partition");
  std::vector<QueueId> selected;
  bool is_down = false;
  broker::for_each_partition(catalog, queue, [&](const broker::QueueDefinition& one) {
    if (number && (!one.is_partition() || one.partitioning->number != *number)) return;
    selected.push_back(one.ref.id);
    is_down |= !catalog.node_reachable(one.owner);
  });
  if (selected.empty()) return invalid_argument(fmt::format("queue '{}' has no such partition", queue.name));
  if (is_down)
    return AdminError{fmt::format("the node that owns queue '{}' is down", queue.name), kTemporary, "node_down", {}};
  return selected;
}

// The user needs the rights of a consumer. An exchange holds messages for the queues of all its readers, so it needs
// more.
Result<const broker::QueueDefinition*, AdminError> inspected_queue(const JsonMap& arguments,
                                                                   const AdminContext& context) {
  const bool is_delayed = arguments.contains("exchange");
  const std::string_view name = text_of(arguments, is_delayed ? "exchange" : "queue");
  if (auto error = unknown_vhost(arguments, context)) return *std::move(error);
  const auto resource = is_delayed ? access::Resource::exchange : access::Resource::queue;
  if (auto error = check_permission(arguments, context, Permission::read, resource, name)) return *std::move(error);
  if (is_delayed)
    if (auto error = check_permission(arguments, context, Permission::configure, resource, name))
      return *std::move(error);
  const VhostId vhost = vhost_id_in(arguments, context);
  const broker::QueueDefinition* queue =
      is_delayed ? context.catalog.find_delayed_queue(vhost, name) : context.catalog.find_queue(vhost, name);
  if (queue == nullptr) return missing_object(is_delayed ? "delayed exchange" : "queue", name, arguments);
  return queue;
}

// Returns a query to the owner of the queue, or those of its partitions.
Result<ShardQueryStep, AdminError> owner_query(QueryKind kind, const JsonMap& arguments, const AdminContext& context) {
  const auto found = inspected_queue(arguments, context);
  if (!found) return found.error();
  const broker::QueueDefinition* queue = *found;
  const std::string_view name = queue->name;
  if (auto error = broker::check_type_supported(*queue, vhost_in(arguments)))
    return AdminError{error->text, kUnavailable, "unsupported", {}};
  if (queue->exclusive() && !context.user->is_operator())
    return AdminError{fmt::format("queue '{}' is exclusive to its connection", name), kUnavailable, "refused", {}};
  const bool is_stream = queue->type == broker::QueueType::stream;
  if (is_stream && kind == QueryKind::job_start)
    return invalid_argument(fmt::format("'{}' is a stream: only retention removes its messages", name));
  if (!is_stream && (arguments.contains("offset") || arguments.contains("since")))
    return invalid_argument(fmt::format("'offset' and 'since' apply only to streams, and '{}' is not a stream", name));
  if (is_stream && (arguments.contains("older_than") || arguments.contains("newer_than")))
    return invalid_argument(fmt::format("'{}' is a stream: to select its messages by age, use 'since'", name));
  Result<std::vector<QueueId>, AdminError> partitions = selected_partitions(*queue, arguments, context.catalog);
  if (!partitions) return std::move(partitions.error());
  Result<MessageQuery, AdminError> messages = read_message_query(arguments, context.now_s);
  if (!messages) return std::move(messages.error());
  return ShardQueryStep{.query = {.kind = kind,
                                  .vhost = {},
                                  .columns = {},
                                  .queue = queue->ref.id,
                                  .only = *std::move(partitions),
                                  .messages = *std::move(messages)},
                        .next_step = owners_row};
}

RequestStep browse_queue(const JsonMap& arguments, const AdminContext& context) {
  JsonMap plain = arguments;
  const std::optional<std::size_t> from = take_partition_cursor(plain);
  auto step = owner_query(QueryKind::browsing, plain, context);
  if (!step) return AdminResult(std::move(step.error()));
  std::uint64_t& count = step->query.messages.count;
  if (count > kBrowsedMax) return AdminResult(invalid_argument(fmt::format("'count' must be at most {}", kBrowsedMax)));
  if (count == 0) count = kBrowsedByDefault;
  step->query.timeout_ms = kBrowseTimeout_ms;
  const bool is_partitioned = context.catalog.queue(step->query.queue)->is_partition();
  if (is_partitioned) return browse_partitions(std::move(step->query), from.value_or(0), context.catalog);
  if (from) return AdminResult(invalid_argument("'after' must be the cursor of a message"));
  return *std::move(step);
}

std::optional<AdminError> complete_job(ShardQuery& query, const JsonMap& arguments, const AdminContext& context) {
  MessageQuery& job = query.messages;
  if (job.filter.only_position != 0 && context.catalog.feature_level() < kQueueControls.level)
    return invalid_argument("'cursor' is available once all nodes have been upgraded");
  if (job.action == JobAction::purge) {
    if (!job.filter.empty() || job.count != 0 || context.catalog.queue(query.queue)->is_delayed()) return std::nullopt;
    return invalid_argument("specify a filter or a count; to remove all messages, use purge_queue");
  }
  // A client reaches any queue by its name through the default exchange.
  if (auto error =
          check_permission(arguments, context, Permission::write, access::Resource::exchange, kDefaultExchangeName))
    return error;
  if (job.action == JobAction::redrive) return std::nullopt;
  const std::string_view name = text_of(arguments, "destination");
  const broker::QueueDefinition* destination = context.catalog.find_queue(vhost_id_in(arguments, context), name);
  if (destination == nullptr) return missing_object("queue", name, arguments);
  if (destination->ref.id == query.queue) return invalid_argument("the destination must be another queue");
  const auto policy = context.catalog.policy_of(destination->ref.id);
  const broker::QueueSettings settings = broker::settings_of(*destination, policy ? &policy->settings : nullptr);
  const bool has_dead_letter_exchange =
      settings.dead_letter &&
      context.catalog.find_exchange(destination->vhost, settings.dead_letter->exchange) != nullptr;
  if (settings.message_ttl_ms == 0 && !has_dead_letter_exchange)
    return invalid_argument(fmt::format(
        "queue '{}' has a message TTL of 0, so it would discard the messages that it cannot deliver at once", name));
  job.destination = destination->ref.id;
  return std::nullopt;
}

template <JobAction action>
RequestStep start_job(const JsonMap& arguments, const AdminContext& context) {
  auto step = owner_query(QueryKind::job_start, arguments, context);
  if (!step) return AdminResult(std::move(step.error()));
  step->query.messages.action = action;
  const access::Principal& author = *context.user->principal();
  step->query.user = author.account();
  step->query.messages.has_external_author = !author.is_operator() && !author.has_catalog_permissions();
  if (auto error = complete_job(step->query, arguments, context)) return AdminResult(*std::move(error));
  const auto partitions = static_cast<std::uint32_t>(step->query.only.size());
  if (partitions == 1) return *std::move(step);
  MessageQuery& job = step->query.messages;
  if (job.count != 0) return AdminResult(invalid_argument("the queue is partitioned, so 'count' requires 'partition'"));
  job.rate = job.rate == 0 ? 0 : std::max(1u, job.rate / partitions);
  // Owners number their jobs by the millisecond.
  job.shown_id = static_cast<std::uint64_t>(context.now_s) * 1000 + context.salt % 1000;
  return *std::move(step);
}

RequestStep cancel_message_job(const JsonMap& arguments, const AdminContext& context) {
  auto step = owner_query(QueryKind::job_cancel, arguments, context);
  return step ? RequestStep(*std::move(step)) : AdminResult(std::move(step.error()));
}

RequestStep list_message_jobs(const JsonMap& arguments, const AdminContext& context) {
  if (auto error = unknown_vhost(arguments, context)) return AdminResult(*std::move(error));
  return ShardQueryStep{
      {.kind = QueryKind::jobs, .vhost = vhost_in(arguments), .columns = {}, .name = text_in(arguments, "queue")},
      false,
      false,
      job_list};
}

RequestStep explain(const JsonMap& arguments, const AdminContext& context) {
  if (auto error = unknown_vhost(arguments, context)) return AdminResult(*std::move(error));
  const std::string_view name = text_of(arguments, "exchange");
  const broker::Exchange* exchange =
      context.catalog.find_exchange(vhost_id_in(arguments, context), name == kDefaultExchangeName ? "" : name);
  if (exchange == nullptr) return AdminResult(missing_object("exchange", name, arguments));
  Result<amqp::Table, AdminError> headers = read_headers(arguments);
  if (!headers) return AdminResult(std::move(headers.error()));
  const broker::NodeDefinition* self = context.catalog.find_node(context.node);
  std::optional<JsonMap> route =
      explain_route(context.catalog, *exchange,
                    {text_of(arguments, "routing_key"), *std::move(headers), text_of(arguments, "queue"),
                     self == nullptr ? NodeId() : self->id, context.salt});
  if (route) return AdminResult(JsonValue(*std::move(route)));
  return refuse("the route visits too many bindings to be explained; try fewer or shorter routing keys", kUnavailable,
                "too_long");
}

constexpr Option kHasHeaders{.name = "headers",
                             .value = "name=value|json",
                             .meaning = "only messages with these headers, or properties such as message_id",
                             .type = ValueType::any};
constexpr Option kHasKey{.name = "routing_key", .value = "key", .meaning = "only messages with this routing key"};
constexpr Option kHasText{.name = "body", .value = "text", .meaning = "only messages whose body contains this text"};
constexpr Option kOlderThan{
    .name = "older_than",
    .value = "age",
    .meaning = "only messages that arrived in the queue longer ago than this, such as 90s, 15m, 2h or 7d"};
constexpr Option kNewerThan{.name = "newer_than", .value = "age", .meaning = "the opposite of --older-than"};

constexpr Option kInPartition{.name = "partition",
                              .value = "number",
                              .meaning = "only this partition of the queue",
                              .type = ValueType::integer,
                              .accepted = integers_from(0)};

constexpr Option kBrowsedCount{.name = "count",
                               .value = "number",
                               .meaning = "at most this many messages (default: 20)",
                               .type = ValueType::integer,
                               .accepted = integers_from(1, kBrowsedMax)};
constexpr Option kAfterCursor{
    .name = "after", .value = "cursor", .meaning = "continue after the message with this cursor"};
constexpr Option kTruncate{.name = "truncate",
                           .value = "bytes",
                           .meaning = "truncate each payload to this many bytes (default: 4096)",
                           .type = ValueType::integer,
                           .accepted = integers_from(0, kShownPayloadBytesMax)};
constexpr Option kJobCount{.name = "count",
                           .value = "number",
                           .meaning = "at most this many messages",
                           .type = ValueType::integer,
                           .accepted = integers_from(1)};
constexpr Option kDryRun{.name = "dry_run", .meaning = "only count the messages"};
constexpr Option kNoWaitForJob{.name = "no_wait",
                               .meaning = "do not wait for the job to finish; see list_message_jobs"};

const std::initializer_list<Option> kJobOptions = {
    kHasHeaders,
    kHasKey,
    kHasText,
    kOlderThan,
    kNewerThan,
    kInPartition,
    kJobCount,
    {.name = "rate",
     .value = "number",
     .meaning = "at most this many messages per second",
     .type = ValueType::integer,
     .accepted = integers_from(1, UINT32_MAX)},
    kDryRun,
    kNoWaitForJob,
};

const Operation kInspectionOperations[] = {
    {.name = "browse_queue",
     .meaning = "Shows the ready messages in a queue without consuming them",
     .arguments = {{"queue"}},
     .options = {kHasHeaders,
                 kHasKey,
                 kHasText,
                 kOlderThan,
                 kNewerThan,
                 kInPartition,
                 kBrowsedCount,
                 kAfterCursor,
                 {.name = "offset",
                  .value = "number",
                  .meaning = "start at this stream offset",
                  .type = ValueType::integer,
                  .accepted = integers_from(0)},
                 {.name = "since",
                  .value = "time",
                  .meaning = "start at this arrival time in a stream: an age or a Unix timestamp"},
                 kTruncate},
     .takes_vhost = true,
     .shape = ResultShape::tables,
     .banner = "Browsing queue '{queue}' in vhost '{vhost}' ...",
     .run = browse_queue,
     .required_tag = RequiredTag::management,
     .routes = {{.method = "POST", .path = "/api/queues/{vhost}/{queue}/browse", .is_strict = true}}},
    {.name = "explain_route",
     .meaning = "Shows which bindings match a message and why the others do not, without publishing it",
     .arguments = {{"exchange"}, {"routing_key", Presence::optional}},
     .options = {{.name = "headers",
                  .value = "name=value|json",
                  .meaning = "the headers of the message",
                  .type = ValueType::any},
                 {.name = "queue", .value = "queue", .meaning = "leave out bindings to other queues"}},
     .takes_vhost = true,
     .shape = ResultShape::report,
     .banner = "Routing through exchange '{exchange}' in vhost '{vhost}' ...",
     .run = explain,
     .required_tag = RequiredTag::management,
     .routes = {{"POST", "/api/exchanges/{vhost}/{exchange}/explain"}}},
    {.name = "redrive",
     .meaning = "Moves dead-lettered messages back to the queues they came from",
     .arguments = {{"queue"}},
     .options = kJobOptions,
     .takes_vhost = true,
     .shape = ResultShape::job,
     .banner = "Redriving dead letters of queue '{queue}' in vhost '{vhost}' ...",
     .adds = Adds::messages,
     .run = start_job<JobAction::redrive>,
     .required_tag = RequiredTag::management,
     .routes = {{.method = "POST", .path = "/api/queues/{vhost}/{queue}/redrive", .is_strict = true}}},
    {.name = "move_messages",
     .meaning = "Moves ready messages to another queue",
     .arguments = {{"queue"}, {"destination"}},
     .options = kJobOptions,
     .takes_vhost = true,
     .shape = ResultShape::job,
     .banner = "Moving messages from queue '{queue}' to '{destination}' in vhost '{vhost}' ...",
     .adds = Adds::messages,
     .run = start_job<JobAction::move>,
     .required_tag = RequiredTag::management,
     .routes = {{.method = "POST", .path = "/api/queues/{vhost}/{queue}/move", .is_strict = true}}},
    {.name = "purge_messages",
     .meaning = "Removes the ready messages that match a filter",
     .arguments = {{"queue"}},
     .options = kJobOptions,
     .takes_vhost = true,
     .shape = ResultShape::job,
     .banner = "Purging messages of queue '{queue}' in vhost '{vhost}' ...",
     .run = start_job<JobAction::purge>,
     .required_tag = RequiredTag::management,
     .routes = {{.method = "POST", .path = "/api/queues/{vhost}/{queue}/purge", .is_strict = true}}},
    {.name = "list_message_jobs",
     .meaning = "Shows the progress of redrive, move_messages and purge_messages",
     .arguments = {{"queue", Presence::optional}},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Listing message jobs in vhost '{vhost}' ...",
     .columns = {"queue", integer_column("id"), "user", "action", boolean_column("dry_run"), "state",
                 integer_column("total"), integer_column("scanned"), integer_column("done"), integer_column("skipped"),
                 "message"},
     .run = list_message_jobs,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/message-jobs/{vhost}"}, {"GET", "/api/message-jobs/{vhost}/{queue}"}}},
    {.name = "cancel_message_job",
     .meaning = "Cancels the redrive, move_messages or purge_messages job running on a queue",
     .arguments = {{"queue"}},
     .takes_vhost = true,
     .banner = "Cancelling the job of queue '{queue}' in vhost '{vhost}' ...",
     .run = cancel_message_job,
     .required_tag = RequiredTag::management,
     .routes = {{"DELETE", "/api/message-jobs/{vhost}/{queue}", respond_done}}},
    {.name = "browse_delayed",
     .meaning = "Shows the messages held by a delayed exchange without removing them",
     .arguments = {{"exchange"}},
     .options = {kHasHeaders, kHasKey, kHasText, kBrowsedCount, kAfterCursor, kTruncate},
     .takes_vhost = true,
     .shape = ResultShape::tables,
     .banner = "Browsing exchange '{exchange}' in vhost '{vhost}' ...",
     .run = browse_queue,
     .required_tag = RequiredTag::management,
     .routes = {{.method = "POST", .path = "/api/delayed/{vhost}/{exchange}/browse", .is_strict = true}}},
    {.name = "purge_delayed",
     .meaning = "Removes all messages held by a delayed exchange, or only those that match a filter",
     .arguments = {{"exchange"}},
     .options = {kHasHeaders,
                 kHasKey,
                 kHasText,
                 {.name = "cursor",
                  .value = "cursor",
                  .meaning = "only the message with this cursor; see browse_delayed"},
                 kJobCount,
                 kDryRun,
                 kNoWaitForJob},
     .takes_vhost = true,
     .shape = ResultShape::job,
     .banner = "Purging messages of exchange '{exchange}' in vhost '{vhost}' ...",
     .run = start_job<JobAction::purge>,
     .required_tag = RequiredTag::management,
     .routes = {{.method = "POST", .path = "/api/delayed/{vhost}/{exchange}/purge", .is_strict = true}}},
    {.name = "cancel_purge_delayed",
     .meaning = "Cancels the purge_delayed job running on an exchange",
     .arguments = {{"exchange"}},
     .takes_vhost = true,
     .banner = "Cancelling the purge of exchange '{exchange}' in vhost '{vhost}' ...",
     .run = cancel_message_job,
     .required_tag = RequiredTag::management,
     .routes = {{"DELETE", "/api/delayed/{vhost}/{exchange}/purge", respond_done}}},
};

}  // namespace

std::span<const Operation> inspection_operations() { return kInspectionOperations; }

}  // namespace warren::manage
