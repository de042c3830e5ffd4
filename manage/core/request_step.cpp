#include "manage/core/request_step.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "amqp/reply_codes.hpp"
#include "base/limits.hpp"
#include "base/regex.hpp"
#include "broker/catalog/assignment/partitions.hpp"
#include "broker/catalog/checks.hpp"
#include "broker/session/context.hpp"
#include "manage/core/catalog_scan.hpp"
#include "manage/partitioned/partition_rows.hpp"
#include "manage/protocol/limits.hpp"
#include "manage/queues/queue_rows.hpp"
#include "registry/node/registry.hpp"
#include "shovel/close_cause.hpp"

namespace warren::manage {
namespace {

AdminError still_starting(const AdminContext& context) {
  return {fmt::format("this command requires the 'rabbit' app to be running on the target node. Node {} is starting "
                      "and is waiting for {}",
                      context.node, context.condition.waits_for),
          kUsage,
          "app_not_running",
          {}};
}

std::optional<AdminError> check_state(AppState required, const AdminContext& context) {
  if (required == AppState::running && !context.app_running)
    return context.condition.waits_for.empty() ? app_must_run() : still_starting(context);
  if (required == AppState::stopped && context.app_running) return app_must_stop();
  return std::nullopt;
}

std::optional<AdminError> check_alarms(Adds adds, std::uint8_t alarms) {
  const bool lacks_memory = adds != Adds::nothing && (alarms & broker::session::kMemoryAlarm) != 0;
  const bool lacks_disk = adds == Adds::messages && (alarms & broker::session::kDiskAlarm) != 0;
  if (!lacks_memory && !lacks_disk) return std::nullopt;
  return AdminError{fmt::format("a {} alarm is in effect in the cluster; try again after it clears",
                                lacks_memory ? "memory" : "disk"),
                    kTemporary,
                    "alarm",
                    {}};
}

// Arguments that the protocol limits.
std::optional<AdminError> check_names(const JsonMap& arguments) {
  for (const std::string_view name : {"vhost", "queue", "exchange", "source", "type", "routing_key"})
    if (text_of(arguments, name).size() > warren::limits::kShortStringBytesMax)
      return invalid_argument(
          fmt::format("'{}' must be at most {} bytes long", name, warren::limits::kShortStringBytesMax));
  return std::nullopt;
}

// Adds the default columns if a listing's arguments name none.
JsonMap complete(const Operation& operation, JsonMap arguments) {
  if (std::empty(operation.columns) || !list_of(arguments, "columns").empty()) return arguments;
  JsonList columns;
  for (const std::string_view column : default_columns(operation)) columns.emplace_back(column);
  arguments["columns"] = std::move(columns);
  return arguments;
}

// ---- results ----

// Approximate size of a row in memory and in the response.
std::size_t bytes_of(const Row& row) {
  constexpr std::size_t kPerCell = 32;
  std::size_t bytes = row.sort_key.size();
  for (const auto& [name, value] : row.cells) {
    const auto* text = value.if_string();
    const auto* map = value.if_object();
    bytes +=
        kPerCell + name.size() + (text == nullptr ? 0 : text->size()) + (map == nullptr ? 0 : map->size() * kPerCell);
  }
  return bytes;
}

AdminError task_error(const AmqpFailure& failure) {
  if (failure.is_abandoned) return {failure.text, kTemporary, "timeout", {}};
  const shovel::CloseCause cause = shovel::close_cause(failure.text);
  if (cause == shovel::CloseCause::vhost_forbidden) return {failure.text, kUnavailable, "access_refused", {}};
  switch (static_cast<amqp::ReplyCode>(failure.code)) {
    case amqp::ReplyCode::access_refused: return {failure.text, kUnavailable, "access_refused", {}};
    case amqp::ReplyCode::not_found:
      return {failure.text, kUnavailable, "not_found", {}, cause != shovel::CloseCause::absent};
    default: return {failure.text, kUnavailable, "refused", {}};
  }
}

// Converts a node's reply to the result of the request.
struct ResultBuilder {
  NodeCommandStep finished;

  AdminResult operator()(Done) { return std::move(finished.result); }
  AdminResult operator()(std::string& sentence) { return JsonValue(std::move(sentence)); }
  AdminResult operator()(const ClusterStatus& status) {
    return finished.select_result == nullptr ? value_of(status) : finished.select_result(status, finished.arguments);
  }
  AdminResult operator()(const ProcessStatus& status) {
    return finished.select_process_result == nullptr ? value_of(status)
                                                     : finished.select_process_result(status, finished.arguments);
  }
  AdminResult operator()(JsonReply& reply) { return std::move(reply.value); }
  AdminResult operator()(AdminError& failure) { return std::move(failure); }
  AdminResult operator()(const broker::ClientError& error) { return admin_error(error); }
};

// Nodes answer at different instants. If a queue changes its owner meanwhile, neither of the two may have a row for it.
// It is then listed from the catalog, like one whose node is unreachable.
RequestStep list_all_queues(const ShardQuery& query, Rows rows, const AdminContext& context) {
  const auto answered = std::make_shared<Rows>(std::move(rows));
  const auto add_missing = [query, answered](const AdminContext& after_sort) {
    CatalogScan scan{queues_in(after_sort.catalog, query.vhost)};
    scan.on_queue = [query, answered](CatalogScan& self, const broker::QueueDefinition& queue,
                                      const AdminContext& now) {
      const bool is_reachable =
          now.catalog.node_running(queue.owner) && !contains(now.condition.unreachable, queue.owner);
      const QueueListing listing{now.catalog, queue, nullptr, {}, true};
      if (queue.mirrors.empty() || !is_reachable || !matches_query(query, listing)) return;
      Row row = queue_row(query, listing);
      if (!std::ranges::binary_search(*answered, row.sort_key, {}, &Row::sort_key)) self.rows.push_back(std::move(row));
    };
    scan.finish = [query, answered](Rows& missing, const AdminContext& now) {
      for (Row& row : missing) answered->push_back(std::move(row));
      return list_down_queues(query, std::move(*answered), now);
    };
    return run_scan(std::move(scan), after_sort);
  };
  return compute_then(
      answered->size() > limits::kShortRowsMax, [answered] { std::ranges::sort(*answered, {}, &Row::sort_key); },
      context, add_missing);
}

}  // namespace

bool has_registry(const AdminContext& context) {
  return context.node_registry != nullptr && context.node_registry->settings().is_on;
}

// ---- steps ----

RequestStep first_step(const Operation& operation, JsonMap arguments, const AdminContext& context) {
  if (auto error = check_names(arguments)) return AdminResult(std::move(*error));
  if (auto error = check_state(operation.app, context)) return AdminResult(std::move(*error));
  if (auto error = check_alarms(operation.adds, context.condition.alarms)) return AdminResult(std::move(*error));
  if (operation.run == kRunByTool)
    return refuse("this operation is run by warrenctl, not by a node", kUsage, "not_of_a_node");
  return operation.run(complete(operation, std::move(arguments)), context);
}

RequestStep next_step(ShardQueryStep finished, Rows rows, const AdminContext& context) {
  if (finished.query.only.empty() && finished.query.samples.exceed_limit(rows.size()))
    return AdminResult(too_many_samples());
  merge_partitions(finished.query, context.catalog, !finished.local_only, rows);
  if (finished.include_down) return list_all_queues(finished.query, std::move(rows), context);
  if (!finished.next_step) return rows_result(std::move(rows));
  const auto held = std::make_shared<Rows>(std::move(rows));
  return compute_then(
      held->size() > limits::kShortRowsMax, [held] { std::ranges::sort(*held, {}, &Row::sort_key); }, context,
      [held, step = std::move(finished)](const AdminContext& now) {
        return step.next_step(std::move(*held), step.arguments, now);
      });
}

AdminResult next_step(NodeCommandStep finished, NodeReply reply) {
  return std::visit(ResultBuilder{std::move(finished)}, reply);
}

RequestStep next_step(const AmqpStep& finished, AmqpTaskResult result) {
  if (!result) return AdminResult(task_error(result.error()));
  if (finished.on_replies == nullptr) return AdminResult(JsonValue());
  const bool has_messages = std::ranges::count(*result, amqp::BasicGetOk::id, &AmqpReply::id) != 0;
  return compute_result(has_messages, [on_replies = finished.on_replies, arguments = finished.arguments,
                                       replies = std::move(*result)] { return on_replies(replies, arguments); });
}

// ---- long work ----

RequestStep compute_then(bool takes_long, std::function<void()> compute, const AdminContext& context,
                         std::function<RequestStep(const AdminContext&)> resume) {
  if (takes_long) return LaterStep{std::move(resume), std::move(compute)};
  compute();
  return resume(context);
}

RequestStep compute_result(bool takes_long, std::function<AdminResult()> compute) {
  if (!takes_long) return compute();
  const auto result = std::make_shared<AdminResult>(JsonValue());
  return LaterStep{[result](const AdminContext&) -> RequestStep { return std::move(*result); },
                   [result, compute = std::move(compute)] { *result = compute(); }};
}

RequestStep and_then(RequestStep step, std::function<RequestStep(AdminResult)> then) {
  if (auto* query = std::get_if<ShardQueryStep>(&step)) {
    query->next_step = [first = std::move(query->next_step), then = std::move(then)](
                           Rows rows, const JsonMap& arguments, const AdminContext& context) {
      return and_then(first(std::move(rows), arguments, context), then);
    };
    return step;
  }
  auto* later = std::get_if<LaterStep>(&step);
  if (later == nullptr) return then(std::get<AdminResult>(std::move(step)));
  later->resume = [first = std::move(later->resume), then = std::move(then)](const AdminContext& context) {
    return and_then(first(context), then);
  };
  return step;
}

RequestStep rows_result(Rows rows) {
  const bool takes_long = rows.size() > limits::kShortRowsMax;
  return compute_result(takes_long, [held = std::make_shared<Rows>(std::move(rows))]() -> AdminResult {
    Rows all = std::move(*held);
    std::size_t bytes = 0;
    for (const Row& row : all) bytes += bytes_of(row);
    if (bytes > limits::kResponseBytesMax)
      return AdminError{
          fmt::format("the result is too large (limit: {} MiB): request fewer columns or one virtual host",
                      limits::kResponseBytesMax >> 20),
          kUnavailable,
          "too_long",
          {}};
    std::ranges::sort(all, {}, &Row::sort_key);
    JsonList list;
    list.reserve(all.size());
    for (Row& row : all) list.emplace_back(std::move(row.cells));
    return JsonValue(std::move(list));
  });
}

AdminError too_many_samples() {
  return {fmt::format(
              "a list can include at most {} samples per counter in total: request fewer samples or a single object",
              limits::kSampledMax),
          kUsage,
          "bad_request",
          {}};
}

// ---- shared by several handlers ----

RequestStep list_down_queues(const ShardQuery& query, Rows rows, const AdminContext& context) {
  CatalogScan scan{.queues = queues_in(context.catalog, query.vhost), .rows = std::move(rows)};
  scan.on_queue = [query](CatalogScan& self, const broker::QueueDefinition& queue, const AdminContext& now) {
    bool has_row = false;
    broker::for_each_partition(now.catalog, queue, [&](const broker::QueueDefinition& one) {
      has_row |= now.catalog.node_running(one.owner) && std::ranges::count(now.condition.unreachable, one.owner) == 0;
    });
    const QueueListing listing{now.catalog, queue, nullptr, {}, now.catalog.node_running(queue.owner)};
    if (!has_row && matches_query(query, listing)) self.rows.push_back(queue_row(query, listing));
  };
  return run_scan(std::move(scan), context);
}

RequestStep propose(broker::Command command, JsonValue when_done) {
  return NodeCommandStep{ChangeCatalog{std::move(command)}, std::move(when_done)};
}

RequestStep refuse(std::string message, int code, std::string kind) {
  return AdminResult(AdminError{std::move(message), code, std::move(kind), {}});
}

RequestStep ignore_rows(const Rows&, const JsonMap&, const AdminContext&) { return AdminResult(JsonValue()); }

std::string text_in(const JsonMap& arguments, std::string_view name) { return std::string(text_of(arguments, name)); }

std::string vhost_in(const JsonMap& arguments) {
  const std::string_view named = text_of(arguments, "vhost");
  return std::string(named.empty() ? "/" : named);
}

std::string queried_vhost(const JsonMap& arguments) {
  return flag_of(arguments, "global") ? std::string() : vhost_in(arguments);
}

std::vector<std::string> columns_in(const JsonMap& arguments) {
  std::vector<std::string> names;
  for (const JsonValue& column : list_of(arguments, "columns"))
    if (const auto* name = column.if_string()) names.emplace_back(*name);
  return names;
}

const broker::QueueDefinition* queue_in(const JsonMap& arguments, const AdminContext& context) {
  const broker::VhostDefinition* vhost = context.catalog.find_vhost(vhost_in(arguments));
  const broker::QueueDefinition* queue =
      vhost == nullptr ? nullptr : context.catalog.find_queue(vhost->id, text_of(arguments, "queue"));
  const std::optional<std::int64_t> number = integer_of(arguments, "partition");
  if (queue == nullptr || !number) return queue;
  const std::vector<QueueId>& partitions = queue->partitioning->partitions;
  const auto at = static_cast<std::size_t>(*number);
  return at < partitions.size() ? context.catalog.queue(partitions[at]) : nullptr;
}

Result<const broker::QueueDefinition*, AdminError> named_queue(const JsonMap& arguments, const AdminContext& context) {
  if (auto unknown = unknown_vhost(arguments, context)) return *std::move(unknown);
  const std::string vhost = vhost_in(arguments);
  const std::string_view name = text_of(arguments, "queue");
  if (const auto* queue = context.catalog.find_queue(context.catalog.find_vhost(vhost)->id, name)) return queue;
  return AdminError{"no " + broker::describe_queue(name, vhost), kUnavailable, "not_found", {}};
}

std::optional<AdminError> check_permission(const JsonMap& arguments, const AdminContext& context,
                                           access::Permission right, access::Resource resource, std::string_view name) {
  const broker::VhostDefinition& vhost = *context.catalog.find_vhost(vhost_in(arguments));
  if (context.user->may(context.catalog, {vhost.id, vhost.name, resource, right, name})) return std::nullopt;
  return access_refused(name, context.user->name());
}

const broker::UserDefinition* user_in(const JsonMap& arguments, const AdminContext& context) {
  return context.catalog.find_user(text_of(arguments, "username"));
}

std::optional<AdminError> unknown_user(const JsonMap& arguments, const AdminContext& context) {
  const std::string_view user = text_of(arguments, "username");
  if (context.catalog.find_user(user) != nullptr) return std::nullopt;
  return no_such_user(user);
}

std::optional<AdminError> unknown_vhost(const JsonMap& arguments, const AdminContext& context) {
  const std::string vhost = vhost_in(arguments);
  if (context.catalog.find_vhost(vhost) != nullptr) return std::nullopt;
  return no_such_vhost(vhost);
}

std::optional<AdminError> check_patterns(const JsonMap& arguments, std::initializer_list<std::string_view> names) {
  for (const std::string_view name : names) {
    const std::string_view pattern = text_of(arguments, name);
    if (const auto read = Regex::parse(pattern); !read) return invalid_pattern(pattern, read.error());
  }
  return std::nullopt;
}

}  // namespace warren::manage

template struct warren::OutOfLine<warren::manage::NodeCommandVariant>;
