#include "tools/ctl/command.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "base/text/json.hpp"
#include "base/text/utf8.hpp"
#include "tools/ctl/banner.hpp"
#include "tools/ctl/migrate/migrate.hpp"
#include "tools/ctl/print/cells.hpp"
#include "tools/ctl/print/erlang.hpp"
#include "tools/ctl/print/rows.hpp"
#include "tools/ctl/print/sections.hpp"
#include "tools/ctl/target.hpp"

namespace warren::ctl {
namespace {

using manage::AdminError;
using manage::OperationRequest;
using manage::ResultShape;

constexpr std::int64_t kMillisecondsPerSecond = 1000;
constexpr std::size_t kQueuesShownMax = 20;

std::string field(const JsonMap& map, std::string_view name) {
  const JsonValue* value = map.if_contains(name);
  return value == nullptr ? std::string() : cell(*value);
}

// Lists the queues that would be lost, and the option that confirms the loss.
std::string lost_queues_text(const JsonList& queues) {
  std::string text;
  for (const JsonValue& queue : queues) {
    const JsonMap* map = queue.if_object();
    if (map == nullptr) continue;
    if (&queue - queues.data() == static_cast<std::ptrdiff_t>(kQueuesShownMax)) {
      text += fmt::format("  and {} more\n", queues.size() - kQueuesShownMax);
      break;
    }
    text += fmt::format("  queue '{}' in vhost '{}'", field(*map, "name"), field(*map, "vhost"));
    if (map->if_contains("messages") != nullptr) {
      const std::string count(field(*map, "messages"));
      text += fmt::format(" with {} message{}", count, count == "1" ? "" : "s");
    }
    text += '\n';
  }
  return text + "Nothing was changed. Use --accept-loss to confirm the loss.\n";
}

// Returns whether the message is on the same line as "Error:", as rabbitmqctl prints it.
bool on_one_line(const manage::AdminError& failure) {
  return failure.code == manage::kUsage || failure.code == manage::kTemporary || failure.kind == "with_itself" ||
         failure.kind == "not_authenticated";
}

std::string error_text(const manage::AdminError& failure) {
  std::string text = fmt::format("Error:{}{}\n", on_one_line(failure) ? ' ' : '\n', failure.message);
  const auto* queues = failure.kind == "would_lose" ? failure.details.if_array() : nullptr;
  return queues == nullptr || queues->empty() ? text : text + lost_queues_text(*queues);
}

// As in RabbitMQ 3.13, these commands succeed if their user or vhost does not exist, so that scripts can repeat them.
bool is_already_gone(std::string_view command, const AdminError& failure) {
  constexpr std::string_view kRemovals[] = {"delete_user", "clear_permissions", "clear_topic_permissions",
                                            "close_all_user_connections", "trace_off"};
  return std::ranges::count(kRemovals, command) != 0 &&
         (failure.kind == "no_such_user" || failure.kind == "no_such_vhost");
}

// The exit code for a result that the node has returned without an error.
int exit_code_of(const manage::Operation& operation, const JsonValue& result) {
  if (operation.shape == ResultShape::report && result.is_object())
    return flag_of(result.get_object(), "failed") ? manage::kUnavailable : manage::kOk;
  const JsonList* rows = result.if_array();
  if (rows == nullptr || rows->empty()) return manage::kOk;
  if (operation.name == "check_definitions") return manage::kDataError;
  const auto is_pending = [](const JsonValue& row) {
    return text_of(row.as_object(), "result").starts_with("pending");
  };
  return operation.name == "shrink" && std::ranges::any_of(*rows, is_pending) ? manage::kTemporary : manage::kOk;
}

}  // namespace

CommandRun::CommandRun(const Invocation& invocation, NodeClient& client, const ToolEnvironment& environment)
    : invocation_(invocation), client_(client), environment_(environment), started_ms_(client.now_ms()) {}

int CommandRun::run() {
  if ((is("stop") || is("shutdown")) && !invocation_.common.is_dry_run) return stop();
  print_banner();
  if (const std::optional<manage::OperationRequest> preview = preview_request()) return run_with_preview(*preview);
  if (invocation_.common.is_dry_run) {
    environment_.err("This was a dry run: nothing was sent to the node.\n");
    return manage::kOk;
  }
  if (is("wait")) return wait_for_process();
  if (is("await_startup")) return await_startup();
  if (is("await_online_nodes")) return await_online_nodes();
  if (is("await_online_synchronized_mirror")) return await_in_sync_mirrors();
  if (is("add_member") || is("delete_member") || is("add_replica") || is("delete_replica")) return change_members();
  if (is("join_cluster") || is("change_cluster_node_type")) return join_cluster();
  if (is("force_boot") || is("forget_cluster_node")) return run_even_if_stopped();
  if (is("sync_queue")) return sync_queue();
  if (is("rebalance") || is("post_upgrade")) return rebalance();
  if (is("decommission")) return decommission();
  if (is("transfer_queue")) return transfer_queue();
  if (invocation_.operation->shape == ResultShape::job) return run_job();
  if (is("check_port_connectivity")) return check_port_connectivity();
  if (is("export_definitions")) return export_definitions();
  if (is("import_definitions")) return import_definitions();
  if (is("check_definitions")) return check_definitions();
  if (is("migrate")) return migrate();
  if (is("set_config")) return set_config();
  if (is("import_configs")) return import_configs();
  if (is("export_configs")) return export_configs();
  if (is("backup")) return backup();
  if (is("restore_queue") || is("restore_vhost")) return restore_queues();
  if (const std::optional<int> code = run_diagnostics()) return *code;
  return request_and_print();
}

int CommandRun::migrate() {
  ToolEnvironment targeted = environment_;
  targeted.out = [this](std::string_view text) {
    environment_.out(with_target(std::string(text), invocation_.common));
  };
  return run_migrate(invocation_, client_, targeted);
}

std::int64_t CommandRun::timeout_ms() const {
  if (invocation_.common.timeout_s)
    return static_cast<std::int64_t>(*invocation_.common.timeout_s * kMillisecondsPerSecond);
  const int usual_s = invocation_.operation->timeout_s;
  return usual_s == 0 ? -1 : usual_s * kMillisecondsPerSecond;
}

std::int64_t CommandRun::remaining_ms() const {
  return timeout_ms() < 0 ? -1 : std::max<std::int64_t>(0, started_ms_ + timeout_ms() - client_.now_ms());
}

int CommandRun::request_and_print(JsonMap arguments) {
  if (is_timed_out()) return print_timeout();
  show_waiting(fmt::format("Waiting for node {}", client_.name()));
  auto answer = client_.send_request({std::string(invocation_.operation->name), std::move(arguments)}, timeout_ms());
  if (!answer) return print_error(answer.error());
  accept_incomplete(*answer);
  if (!*answer) {
    AdminError& failure = answer->error();
    // AMQP has the same code for a queue whose node is down.
    if (is("delete_queue") && failure.kind == "not_found" && failure.message.find("home node") == std::string::npos)
      failure = {"Queue not found", manage::kUsage, "not_found", {}};
    if (is_already_gone(invocation_.operation->name, failure)) {
      environment_.err(fmt::format("Warning: {}\n", failure.message));
      return manage::kOk;
    }
    return print_error(failure);
  }
  print_warnings(**answer);
  if (is("doctor") && (*answer)->is_object()) add_target((*answer)->get_object(), invocation_.common);
  print(**answer);
  return exit_code_of(*invocation_.operation, **answer);
}

void CommandRun::accept_incomplete(manage::AdminResult& result) {
  if (result || result.error().kind != manage::kIncomplete || !result.error().details.is_object()) return;
  environment_.err(fmt::format("Warning: {}\n", result.error().message));
  result = JsonValue(list_of(result.error().details.get_object(), "rows"));
}

void CommandRun::print_warnings(JsonValue& result) {
  const JsonMap* map = result.if_object();
  if (map == nullptr || !map->contains(manage::kWarnings)) return;
  for (const JsonValue& warning : list_of(*map, manage::kWarnings))
    environment_.err(fmt::format("Warning: {}\n", cell(warning)));
  if (map->size() == 1) result = JsonValue();
}

void CommandRun::print_banner() {
  const bool wanted = !invocation_.common.quiet && !is_machine_readable();
  if (!wanted || invocation_.operation->banner.empty()) return;
  environment_.out(banner(invocation_, {client_.name(), process_, timeout_ms()}) + '\n');
}

void CommandRun::print_progress(std::string_view line) {
  if (!invocation_.common.quiet && !is_machine_readable()) environment_.out(printable_lines(line) + '\n');
}

void CommandRun::show_waiting(std::string_view text) {
  if (environment_.show_progress && !invocation_.common.quiet) environment_.show_progress(cell(JsonValue(text)));
}

void CommandRun::print(const JsonValue& value) {
  const CommonOptions& common = invocation_.common;
  if (invocation_.operation->shape == ResultShape::rows) {
    // A result that is not a list is printed as JSON.
    if (const auto* rows = value.if_array()) return print_table(*rows);
    return environment_.out(to_json(value) + '\n');
  }
  if (invocation_.operation->shape == ResultShape::tables && common.format != Format::json) return print_tables(value);
  if (common.format == Format::erlang && value.is_object()) {
    const bool is_cluster = invocation_.operation->shape == ResultShape::cluster_status;
    return environment_.out((is_cluster ? erlang_cluster_status(value.get_object()) : erlang_term(value)) + '\n');
  }
  if (common.format != Format::json) return print_plain(value);
  environment_.out(to_json(value.if_object() != nullptr ? value : JsonValue(JsonMap{{"result", "ok"}})) + '\n');
}

void CommandRun::print_table(const JsonList& rows) {
  const CommonOptions& common = invocation_.common;
  // rabbitmqctl does not have these commands, so no script expects its terms.
  const bool has_messages = is("browse_queue") || is("browse_delayed") || is("get_messages");
  if (has_messages && common.format != Format::json && common.format != Format::erlang)
    return environment_.out(print_rows(with_json_cells(rows), common.format, common.headers));
  environment_.out(print_rows(rows, common.format, common.headers));
}

void CommandRun::print_tables(const JsonValue& value) {
  const JsonMap* tables = value.if_object();
  if (tables == nullptr) return;
  for (const auto& entry : *tables)
    if (const auto* rows = entry.value().if_array()) print_table(*rows);
}

void CommandRun::print_plain(const JsonValue& value) {
  const JsonMap* map = value.if_object();
  const ResultShape shape = invocation_.operation->shape;
  if (shape == ResultShape::cluster_status && map != nullptr)
    return environment_.out(printable_lines(print_cluster_status(*map)));
  if (shape == ResultShape::status && map != nullptr)
    return environment_.out(printable_lines(print_status(*map, text_of(invocation_.arguments, "unit"))));
  if ((shape == ResultShape::report || shape == ResultShape::job) && map != nullptr)
    return environment_.out(printable_lines(text_of(*map, "message")) + '\n');
  if (is("get_config") && map != nullptr) return environment_.out(text_of(*map, "content"));
  if (const auto* text = value.if_string()) environment_.out(printable_lines(*text) + '\n');
}

int CommandRun::print_error(AdminError failure) {
  failure.message = with_target(std::move(failure.message), invocation_.common);
  // Scripts for RabbitMQ's tools may compare the whole term.
  if (!environment_.program.starts_with("rabbitmq") && invocation_.common.format != Format::erlang)
    failure.message = without_error_term(failure.message);
  if (invocation_.common.format != Format::json) {
    environment_.err(error_text(failure));
    return failure.code;
  }
  JsonMap error{{"result", "error"}, {"message", failure.message}};
  if (const JsonMap* details = failure.details.if_object())
    for (const auto& [name, value] : *details) error[name] = value;
  environment_.err(to_json(error) + '\n');
  return failure.code;
}

int CommandRun::print_error(const ConnectError& error) {
  switch (error.kind) {
    case ConnectError::Kind::timed_out:
      return print_error(fmt::format("Error: operation {} on node {} timed out. Timeout value used: {}",
                                     invocation_.operation->name, client_.name(), timeout_ms()),
                         manage::kTemporary);
    case ConnectError::Kind::broken: return print_error("Error:\n" + error.why, manage::kUnavailable);
    case ConnectError::Kind::denied: environment_.err(error.why); return manage::kUnavailable;
    case ConnectError::Kind::unreachable: break;
  }
  if (is("ping"))
    return print_error(
        fmt::format("Error:\nFailed to connect and authenticate to {} in {} ms", client_.name(), timeout_ms()),
        manage::kUnavailable);
  environment_.err(error.why);
  return manage::kUnavailable;
}

int CommandRun::print_error(std::string_view line, int code) {
  environment_.err(fmt::format("{}\n", line));
  return code;
}

}  // namespace warren::ctl
