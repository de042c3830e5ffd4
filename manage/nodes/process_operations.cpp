// Operations that show or change how a node's process works.
#include <fmt/core.h>

#include <optional>
#include <utility>

#include "manage/core/operation_table.hpp"
#include "manage/http/routes.hpp"

namespace warren::manage {
namespace {

RequestStep process_step(ProcessCommand command) { return NodeCommandStep{std::move(command)}; }

template <ProcessInfo kInfo>
RequestStep process_info_step(const JsonMap&, const AdminContext&) {
  return process_step(GetProcessInfo{kInfo});
}

template <bool kOn>
RequestStep accept_clients(const JsonMap&, const AdminContext&) {
  return process_step(AcceptClients{kOn});
}

RequestStep rotate_logs(const JsonMap&, const AdminContext&) { return process_step(RotateLogs{}); }

RequestStep release_memory(const JsonMap&, const AdminContext&) { return process_step(ReleaseMemory{}); }

RequestStep log_tail(const JsonMap& arguments, const AdminContext&) {
  ReadLog wanted;
  const std::int64_t lines = integer_of(arguments, "number").value_or(wanted.lines);
  if (lines <= 0 || lines > ReadLog::kLinesMax)
    return AdminResult(invalid_argument(fmt::format("the number of lines must be 1 to {}", ReadLog::kLinesMax)));
  wanted.lines = static_cast<std::uint32_t>(lines);
  if (const std::optional<std::int64_t> offset = integer_of(arguments, "offset")) {
    if (*offset < 0) return AdminResult(invalid_argument("the offset must be a number of bytes"));
    wanted.offset = static_cast<std::uint64_t>(*offset);
  }
  return process_step(wanted);
}

// "debug", or "connection=debug".
RequestStep set_log_level(const JsonMap& arguments, const AdminContext&) {
  const std::string_view text = text_of(arguments, "level");
  const std::size_t separator = text.find_first_of("=.");
  if (separator == std::string_view::npos) return process_step(SetLogLevel{{}, std::string(text)});
  return process_step(SetLogLevel{std::string(text.substr(0, separator)), std::string(text.substr(separator + 1))});
}

const Operation kProcessOperations[] = {
    {.name = "log_location",
     .meaning = "Shows where the node writes its log",
     .options = {{.name = "all", .letter = 'a', .meaning = "accepted for old scripts; all places are shown"}},
     .app = AppState::any,
     .shape = ResultShape::text,
     .banner = "Asking node {node} for its log location ...",
     .run = kRunByTool},
    {.name = "log_tail",
     .meaning = "Shows the last lines of the node's log",
     .options = {{.name = "number",
                  .letter = 'N',
                  .value = "lines",
                  .meaning = "how many lines (50)",
                  .type = ValueType::integer},
                 {.name = "offset",
                  .value = "bytes",
                  .meaning = "only what is behind this position of the file",
                  .type = ValueType::integer}},
     .app = AppState::any,
     .shape = ResultShape::report,
     .banner = "Last lines of the log of node {node}:",
     .run = log_tail,
     .routes = {{.method = "GET",
                 .path = "/api/nodes/{node}/log",
                 .exists = node_exists,
                 .preset = "number=300",
                 .runs_on_node = true}}},
    {.name = "log_tail_stream",
     .meaning = "Shows new lines of the node's log until it is interrupted",
     .options = {{.name = "duration", .letter = 'd', .value = "seconds", .meaning = "end after this time"}},
     .app = AppState::any,
     .banner = "Streaming the log of node {node} ...",
     .run = kRunByTool},
    {.name = "rotate_logs",
     .meaning = "Opens the log file again, after another program has renamed it",
     .app = AppState::any,
     .banner = "Rotating logs for node {node} ...",
     .run = rotate_logs},
    {.name = "set_log_level",
     .meaning = "Sets the least severe level that is logged, or CATEGORY=LEVEL for one category, until the process "
                "ends",
     .arguments = {{"level"}},
     .app = AppState::any,
     .banner = "Setting log level to \"{level}\" on node {node} ...",
     .run = set_log_level},
    {.name = "environment",
     .meaning = "Lists the settings of the node, with their names in the configuration file",
     .app = AppState::any,
     .shape = ResultShape::rows,
     .banner = "Application environment of node {node} ...",
     .columns = {"name", "value"},
     .run = process_info_step<ProcessInfo::settings>},
    {.name = "os_env",
     .meaning = "Lists the environment variables of the node's process that configure it",
     .app = AppState::any,
     .shape = ResultShape::rows,
     .banner = "Listing environment variables of node {node} ...",
     .columns = {"name", "value"},
     .run = process_info_step<ProcessInfo::environment>},
    {.name = "command_line_arguments",
     .meaning = "Shows the command line of the node's process",
     .app = AppState::any,
     .shape = ResultShape::text,
     .banner = "Command line arguments of node {node} ...",
     .run = process_info_step<ProcessInfo::command_line>},
    {.name = "memory_breakdown",
     .meaning = "Shows for what the node uses memory",
     .options = {{.name = "unit", .value = "unit", .meaning = "bytes, kb, mb, gb or tb (gb)"}},
     .app = AppState::any,
     .shape = ResultShape::text,
     .banner = "Reporting memory breakdown on node {node}...",
     .run = kRunByTool},
    {.name = "force_gc",
     .meaning = "Returns unused memory of the node to the system",
     .app = AppState::any,
     .banner = "Returning unused memory of node {node} ...",
     .run = release_memory},
    {.name = "suspend_listeners",
     .meaning = "Rejects new AMQP connections until resume_listeners; existing ones stay open",
     .banner = "Will suspend client connection listeners on node {node}. The node will no longer accept clients!",
     .run = accept_clients<false>},
    {.name = "resume_listeners",
     .meaning = "Accepts new AMQP connections again",
     .banner = "Will resume client connection listeners on node {node}. The node will accept clients again",
     .run = accept_clients<true>},
    {.name = "server_version",
     .meaning = "Shows the RabbitMQ release whose behaviour the node has",
     .app = AppState::any,
     .shape = ResultShape::text,
     .banner = "Asking node {node} for its RabbitMQ version...",
     .run = kRunByTool},
    {.name = "is_booting",
     .meaning = "Reports whether the broker is starting",
     .app = AppState::any,
     .shape = ResultShape::text,
     .banner = "Asking node {node} for its boot status ...",
     .run = kRunByTool},
    {.name = "report",
     .meaning = "Shows all about the node and its cluster, for a problem report",
     .app = AppState::any,
     .banner = "Reporting server status of node {node} ...",
     .run = kRunByTool},
    {.name = "cipher_suites",
     .meaning = "Lists the cipher suites that the node supports for TLS, with their names in OpenSSL",
     .options = {{.name = "format", .value = "format", .meaning = "openssl, the only one"},
                 {.name = "all", .meaning = "accepted for old scripts"}},
     .app = AppState::any,
     .shape = ResultShape::text,
     .banner = "Listing available cipher suites of node {node} ...",
     .run = process_info_step<ProcessInfo::cipher_suites>},
    {.name = "list_ciphers",
     .meaning = "Lists the cipher suites, as cipher_suites does",
     .app = AppState::any,
     .shape = ResultShape::text,
     .banner = "Listing supported ciphers ...",
     .run = process_info_step<ProcessInfo::cipher_suites>},
    {.name = "tls_versions",
     .meaning = "Lists the versions of TLS that the node supports",
     .app = AppState::any,
     .shape = ResultShape::text,
     .banner = "Listing all TLS versions supported by node {node} ...",
     .run = process_info_step<ProcessInfo::tls_versions>},
};

}  // namespace

std::span<const Operation> process_operations() { return kProcessOperations; }

}  // namespace warren::manage
