#include "server/admin/change_log.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "manage/core/arguments.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/http/http_format.hpp"
#include "manage/http/routes.hpp"

namespace warren::server {
namespace {

// Arguments that name an object, or say what it becomes. Others, such as the value of a parameter, may be secret.
constexpr std::string_view kLoggedArguments[] = {
    "username",  "users",  "name",        "component",   "vhost",          "vhost_pattern", "queue",   "queue_pattern",
    "exchange",  "source", "destination", "routing_key", "properties_key", "member",        "node",    "directory",
    "tags",      "kind",   "type",        "action",      "pattern",        "definition",    "limit",   "level",
    "configure", "write",  "read",        "ackmode",     "count",          "global",        "group",   "service",
    "ip",        "port",   "cluster",     "weight",      "enabled",        "entry",         "changes", "accept_loss"};

// Operations that change nothing, but give their user the contents of messages, the hashes of passwords or secrets.
constexpr std::string_view kDisclosingOperations[] = {
    "export_definitions", "export_configs", "backup", "browse_queue", "browse_delayed", "peek", "get_messages"};

bool discloses(std::string_view operation) {
  return std::ranges::find(kDisclosingOperations, operation) != std::end(kDisclosingOperations);
}

// A name cannot end its quotes, so it cannot pass for another object or author.
std::string quoted_name(std::string_view name) {
  constexpr std::size_t kBytesMax = 300;
  std::string text = "'";
  for (const char letter : name.substr(0, kBytesMax)) {
    if (letter == '\'' || letter == '\\') text += '\\';
    text += letter;
  }
  return text + (name.size() > kBytesMax ? "'..." : "'");
}

// `find`: returns the value of an argument, or null.
template <class Find>
std::string describe_object(const manage::Operation& operation, const Find& find) {
  const JsonValue default_vhost = "/";
  std::string text;
  for (const manage::Parameter& parameter : manage::parameters_of(operation)) {
    if (std::ranges::find(kLoggedArguments, parameter.name) == std::end(kLoggedArguments)) continue;
    const JsonValue* value = find(parameter.name);
    if (value == nullptr && !parameter.api_name.empty()) value = find(parameter.api_name);
    if (value == nullptr && parameter.name == "vhost" && operation.takes_vhost && find("global") == nullptr)
      value = &default_vhost;
    if (value == nullptr) continue;
    const auto* word = value->if_string();
    text += fmt::format("{}{} {}", text.empty() ? "" : ", ", parameter.name,
                        word != nullptr ? quoted_name(*word) : to_json(*value));
  }
  return text;
}

Change change_of_command(std::string_view name, const JsonMap& arguments, std::string author) {
  const manage::Operation* operation = manage::find_operation(name);
  if (operation == nullptr) return {};
  const auto find = [&arguments](std::string_view argument) { return arguments.if_contains(argument); };
  return {std::string(name), describe_object(*operation, find), std::move(author), discloses(name)};
}

}  // namespace

std::string author_of(std::string_view user, std::string_view address) {
  return fmt::format("user {} from {}", quoted_name(user), address);
}

Change change_of(const manage::OperationRequest& request, std::string_view author) {
  return change_of_command(request.operation, request.arguments, std::string(author));
}

Change change_of(const manage::ApiRequest& request, std::string_view address) {
  const manage::Operation& operation = *request.route->operation;
  std::string author = author_of(request.caller.user, address);
  if (request.route->path == manage::kOperationsPath) {
    const auto arguments = manage::arguments_of(request);
    if (!arguments) return {};
    return change_of_command(text_of(*arguments, "operation"), map_of(*arguments, "arguments"), author);
  }
  // As in arguments_of(), which would copy long texts.
  const auto find = [&request](std::string_view argument) {
    const JsonValue* in_path = request.path.if_contains(argument);
    return in_path != nullptr ? in_path : request.body.if_contains(argument);
  };
  return {std::string(operation.name), describe_object(operation, find), std::move(author),
          discloses(operation.name) || request.route->issues_token};
}

std::string describe_refusal(const manage::ApiRequest& request, std::string_view user, std::string_view address) {
  const manage::Operation& operation = *request.route->operation;
  // The body may not have been read.
  const std::string object =
      describe_object(operation, [&request](std::string_view argument) { return request.path.if_contains(argument); });
  return fmt::format("HTTP access denied: {} may not run {}{}{}", author_of(user, address), operation.name,
                     object.empty() ? "" : ": ", object);
}

bool changes_something(const manage::ShardQuery& query) {
  using Kind = manage::QueryKind;
  return query.kind == Kind::closing || query.kind == Kind::transfers || query.kind == Kind::history_reset ||
         query.kind == Kind::job_cancel || query.kind == Kind::link_restart ||
         (query.kind == Kind::job_start && !query.messages.is_dry_run);
}

LogLine describe_change(const Change& change, bool has_succeeded) {
  LogLine line = fmt::format("admin: {}: {}{}{} {}", change.operation, change.object, change.object.empty() ? "" : ": ",
                             has_succeeded ? "done by" : "failed, requested by", change.author);
  // The log must show who has silenced it.
  line.ignores_levels = change.operation == "set_log_level";
  return line;
}

}  // namespace warren::server
