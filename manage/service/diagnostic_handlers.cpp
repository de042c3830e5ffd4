// Operations that show or change how a node's process works.
#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <set>
#include <utility>

#include "manage/listings/feature_rows.hpp"
#include "manage/listings/queue_rows.hpp"
#include "manage/service/request_step.hpp"

namespace warren::manage {
namespace {

RequestStep process_step(ProcessCommand command) { return NodeCommandStep{std::move(command)}; }

template <ProcessFacts kFacts>
RequestStep process_facts_step(const JsonMap&, const AdminContext&) {
  return process_step(GetProcessFacts{kFacts});
}

template <bool kOn>
RequestStep accept_clients(const JsonMap&, const AdminContext&) {
  return process_step(AcceptClients{kOn});
}

// ---- log ----

template <class Number>
bool read_number(std::string_view text, Number& out) {
  const auto read = std::from_chars(text.data(), text.data() + text.size(), out);
  return read.ec == std::errc() && read.ptr == text.data() + text.size();
}

RequestStep log_tail(const JsonMap& arguments, const AdminContext&) {
  ReadLog wanted;
  if (const std::string_view number = text_of(arguments, "number"); !number.empty())
    if (!read_number(number, wanted.lines) || wanted.lines == 0 || wanted.lines > ReadLog::kLinesMax)
      return AdminResult(invalid_argument(fmt::format("the number of lines must be 1 to {}", ReadLog::kLinesMax)));
  if (const std::string_view offset = text_of(arguments, "offset"); !offset.empty())
    if (!read_number(offset, wanted.offset.emplace()))
      return AdminResult(invalid_argument("the offset must be a number of bytes"));
  return process_step(wanted);
}

// "debug", or "connection=debug".
RequestStep set_log_level(const JsonMap& arguments, const AdminContext&) {
  const std::string_view text = text_of(arguments, "level");
  const std::size_t separator = text.find_first_of("=.");
  if (separator == std::string_view::npos) return process_step(SetLogLevel{{}, std::string(text)});
  return process_step(SetLogLevel{std::string(text.substr(0, separator)), std::string(text.substr(separator + 1))});
}

// ---- features ----

RequestStep list_feature_flags(const JsonMap& arguments, const AdminContext& context) {
  return AdminResult(feature_flag_rows(columns_in(arguments), context.cluster_status()));
}

RequestStep enable_feature_flag(const JsonMap& arguments, const AdminContext& context) {
  const std::string_view name = text_of(arguments, "name");
  for (const Feature& feature : kFeatures)
    if (name == "all" || name == feature.name)
      if (auto error = check_supported(feature, context.cluster_status())) return AdminResult(*std::move(error));
  if (name == "all" || is_feature_flag(name)) return AdminResult(JsonValue());
  return AdminResult(AdminError{
      fmt::format("The feature flag '{}' is not supported by this node", name), kUnavailable, "unsupported", {}});
}

RequestStep list_deprecated_features(const JsonMap& arguments, const AdminContext& context) {
  return AdminResult(deprecated_feature_rows(context.catalog, flag_of(arguments, "used"), columns_in(arguments)));
}

// The node creates the folder with its own rights, which users of the HTTP API do not have.
RequestStep backup(const JsonMap& arguments, const AdminContext& context) {
  if (!context.user.empty())
    return AdminResult(
        AdminError{"backups are made on the node's host, not over HTTP", kUnavailable, "not_authorised", {}});
  const std::string folder = text_in(arguments, "directory");
  if (!folder.starts_with('/')) return AdminResult(invalid_argument("the directory must be an absolute path"));
  return NodeCommandStep{WriteBackup{folder}};
}

// ---- queues ----

// Queues of running nodes that are missing among the rows.
RequestStep unresponsive_queues(const Rows& rows, const JsonMap& arguments, const AdminContext& context) {
  std::set<std::pair<std::string_view, std::string_view>> responsive;
  for (const Row& row : rows) responsive.emplace(text_of(row.cells, "vhost"), text_of(row.cells, "name"));
  const ShardQuery query{QueryKind::queues, vhost_in(arguments), columns_in(arguments)};
  const broker::VhostDefinition* vhost = context.catalog.find_vhost(query.vhost);
  const broker::NodeDefinition* self = context.catalog.find_node(context.node);
  JsonList missing;
  if (vhost == nullptr) return AdminResult(std::move(missing));
  context.catalog.for_each_queue(vhost->id, [&](const broker::QueueDefinition& queue) {
    const bool is_local = self != nullptr && queue.owner == self->id;
    if (!context.catalog.node_running(queue.owner) || (flag_of(arguments, "local") && !is_local)) return;
    if (!responsive.contains({vhost->name, queue.name}))
      missing.emplace_back(queue_row(query, {context.catalog, queue, nullptr}).cells);
  });
  return AdminResult(std::move(missing));
}

RequestStep list_unresponsive_queues(const JsonMap& arguments, const AdminContext&) {
  ShardQueryStep step{{QueryKind::queues, vhost_in(arguments), {"vhost", "name"}}};
  step.local_only = flag_of(arguments, "local");
  step.next_step = unresponsive_queues;
  step.arguments = arguments;
  return step;
}

RequestStep post_upgrade(const JsonMap&, const AdminContext& context) {
  return rebalance(JsonMap{{"type", "all"}}, context);
}

// Adds the counters of the node's shards.
RequestStep add_attempts(const Rows& rows, const JsonMap& arguments, const AdminContext&) {
  std::int64_t accepted = 0;
  std::int64_t rejected = 0;
  for (const Row& row : rows) {
    if (text_of(row.cells, "node") != text_of(arguments, "node")) continue;
    accepted += integer_of(row.cells, "auth_attempts_succeeded").value_or(0);
    rejected += integer_of(row.cells, "auth_attempts_failed").value_or(0);
  }
  return AdminResult(JsonList{JsonMap{{"protocol", "amqp091"},
                                      {"auth_attempts", accepted + rejected},
                                      {"auth_attempts_failed", rejected},
                                      {"auth_attempts_succeeded", accepted}}});
}

constexpr Handler kDiagnosticHandlers[] = {
    {"list_node_auth_attempt_stats",
     [](const JsonMap&, const AdminContext& context) { return auth_attempts_step(context.node); }},
    {"log_tail", log_tail},
    {"rotate_logs", [](const JsonMap&, const AdminContext&) { return process_step(RotateLogs{}); }},
    {"set_log_level", set_log_level},
    {"environment", process_facts_step<ProcessFacts::settings>},
    {"os_env", process_facts_step<ProcessFacts::environment>},
    {"command_line_arguments", process_facts_step<ProcessFacts::command_line>},
    {"force_gc", [](const JsonMap&, const AdminContext&) { return process_step(ReleaseMemory{}); }},
    {"suspend_listeners", accept_clients<false>},
    {"resume_listeners", accept_clients<true>},
    {"cipher_suites", process_facts_step<ProcessFacts::cipher_suites>},
    {"list_ciphers", process_facts_step<ProcessFacts::cipher_suites>},
    {"tls_versions", process_facts_step<ProcessFacts::tls_versions>},
    {"list_feature_flags", list_feature_flags},
    {"enable_feature_flag", enable_feature_flag},
    {"list_deprecated_features", list_deprecated_features},
    {"list_unresponsive_queues", list_unresponsive_queues},
    {"post_upgrade", post_upgrade},
    {"backup", backup},
};

}  // namespace

std::span<const Handler> diagnostic_handlers() { return kDiagnosticHandlers; }

RequestStep auth_attempts_step(std::string_view node) {
  ShardQueryStep step{{QueryKind::totals, {}, {}}};
  step.arguments["node"] = node;
  step.next_step = add_attempts;
  return step;
}

}  // namespace warren::manage
