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

RequestStep reload_configuration(const JsonMap&, const AdminContext&) { return process_step(ReloadConfiguration{}); }

RequestStep set_consumer_timeout(const JsonMap& arguments, const AdminContext&) {
  return process_step(SetConsumerTimeout{text_in(arguments, "milliseconds")});
}

RequestStep release_memory(const JsonMap&, const AdminContext&) { return process_step(ReleaseMemory{}); }

RequestStep log_tail(const JsonMap& arguments, const AdminContext&) {
  ReadLog wanted;
  const std::int64_t lines = integer_of(arguments, "number").value_or(wanted.lines);
  if (lines <= 0 || lines > ReadLog::kLinesMax)
    return AdminResult(
        invalid_argument(fmt::format("the number of lines must be between 1 and {}", ReadLog::kLinesMax)));
  wanted.lines = static_cast<std::uint32_t>(lines);
  if (const std::optional<std::int64_t> offset = integer_of(arguments, "offset")) {
    if (*offset < 0) return AdminResult(invalid_argument("the offset must be a non-negative number of bytes"));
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
     .options = {{.name = "all",
                  .letter = 'a',
                  .meaning = "accepted for compatibility; all locations are always shown"}},
     .app = AppState::any,
     .shape = ResultShape::text,
     .banner = "Asking node {node} for its log location ...",
     .run = kRunByTool},
    {.name = "log_tail",
     .meaning = "Shows the last lines of the node's log",
     .options = {{.name = "number",
                  .letter = 'N',
                  .value = "lines",
                  .meaning = "number of lines (50)",
                  .type = ValueType::integer},
                 {.name = "offset",
                  .value = "bytes",
                  .meaning = "show only what follows this byte offset in the file",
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
     .meaning = "Follows the node's log until interrupted",
     .options = {{.name = "duration", .letter = 'd', .value = "seconds", .meaning = "stop after this many seconds"}},
     .app = AppState::any,
     .banner = "Streaming the log of node {node} ...",
     .run = kRunByTool},
    {.name = "rotate_logs",
     .meaning = "Reopens the log file after an external tool has renamed it",
     .app = AppState::any,
     .banner = "Rotating logs for node {node} ...",
     .run = rotate_logs},
    {.name = "set_log_level",
     .meaning = "Sets the log level until the node restarts; use CATEGORY=LEVEL for a single category",
     .arguments = {{"level"}},
     .app = AppState::any,
     .banner = "Setting log level to \"{level}\" on node {node} ...",
     .run = set_log_level},
    {.name = "set_consumer_timeout",
     .meaning = "Sets the node's consumer_timeout until it restarts; 'undefined' turns the timeout off",
     .arguments = {{"milliseconds"}},
     .app = AppState::any,
     .banner = "Setting the consumer timeout on node {node} to {milliseconds} ...",
     .run = set_consumer_timeout},
    {.name = "reload_configuration",
     .meaning = "Makes the node reload its configuration and certificates, as SIGHUP does; the result is in its log",
     .app = AppState::any,
     .banner = "Reloading the configuration of node {node} ...",
     .run = reload_configuration},
    {.name = "environment",
     .meaning = "Lists the node's settings under their configuration file names",
     .app = AppState::any,
     .shape = ResultShape::rows,
     .banner = "Application environment of node {node} ...",
     .columns = {"name", "value"},
     .run = process_info_step<ProcessInfo::settings>},
    {.name = "os_env",
     .meaning = "Lists the environment variables that configure the node",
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
     .meaning = "Shows a breakdown of the node's memory usage",
     .options = {{.name = "unit", .value = "unit", .meaning = "bytes, kb, mb, gb or tb (gb)"}},
     .app = AppState::any,
     .shape = ResultShape::text,
     .banner = "Reporting memory breakdown on node {node}...",
     .run = kRunByTool},
    {.name = "force_gc",
     .meaning = "Releases the node's unused memory to the operating system",
     .app = AppState::any,
     .banner = "Releasing unused memory on node {node} ...",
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
     .meaning = "Shows the RabbitMQ version that the node is compatible with",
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
     .meaning = "Prints a full status report on the node and its cluster, for use in a bug report",
     .app = AppState::any,
     .banner = "Reporting server status of node {node} ...",
     .run = kRunByTool},
    {.name = "cipher_suites",
     .meaning = "Lists the TLS cipher suites that the node supports, by their OpenSSL names",
     .options = {{.name = "format", .value = "format", .meaning = "only openssl is supported"},
                 {.name = "all", .meaning = "accepted for compatibility; has no effect"}},
     .app = AppState::any,
     .shape = ResultShape::text,
     .banner = "Listing available cipher suites of node {node} ...",
     .run = process_info_step<ProcessInfo::cipher_suites>},
    {.name = "list_ciphers",
     .meaning = "Lists the TLS cipher suites; same as cipher_suites",
     .app = AppState::any,
     .shape = ResultShape::text,
     .banner = "Listing supported ciphers ...",
     .run = process_info_step<ProcessInfo::cipher_suites>},
    {.name = "tls_versions",
     .meaning = "Lists the TLS versions that the node supports",
     .app = AppState::any,
     .shape = ResultShape::text,
     .banner = "Listing all TLS versions supported by node {node} ...",
     .run = process_info_step<ProcessInfo::tls_versions>},
};

}  // namespace

std::span<const Operation> process_operations() { return kProcessOperations; }

}  // namespace warren::manage
