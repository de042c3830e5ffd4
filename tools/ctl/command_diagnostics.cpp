// Commands that combine the responses of a node, or follow its log.
#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <functional>

#include "base/text/utf8.hpp"
#include "tools/ctl/command.hpp"
#include "tools/ctl/commands.hpp"
#include "tools/ctl/eval.hpp"
#include "tools/ctl/print/cells.hpp"
#include "tools/ctl/print/sizes.hpp"

namespace warren::ctl {
namespace {

constexpr std::int64_t kLogPollInterval_ms = 200;
constexpr std::int64_t kPerSecond_ms = 1000;

bool has_option(const manage::Operation& operation, std::string_view name) {
  return std::ranges::find(operation.options, name, &manage::Option::name) != operation.options.end();
}

// During a rolling upgrade, this runs against a node of version 0.6.0, which only lists its nodes.
bool is_needed_for_majority(const JsonMap& cluster) {
  if (cluster.contains("needed_for_majority")) return flag_of(cluster, "needed_for_majority");
  const std::size_t running = list_of(cluster, "running_nodes").size();
  const std::size_t all = running + list_of(cluster, "missing_nodes").size();
  return all > 2 && running <= all / 2 + 1;
}

std::string memory_lines(const JsonMap& status, std::string_view unit) {
  const JsonMap& memory = map_of(status, "memory");
  const std::int64_t total = std::max<std::int64_t>(1, integer_of(memory, "rss").value_or(0));
  const std::int64_t messages = std::min(total, integer_of(memory, "messages").value_or(0));
  const std::int64_t mapped = std::min(total - messages, integer_of(memory, "mapped_files").value_or(0));
  std::pair<std::int64_t, std::string_view> parts[] = {{messages, "messages"},
                                                       {mapped, "code_and_mapped_files"},
                                                       {total - messages - mapped, "definitions_clients_and_unused"}};
  std::ranges::sort(parts, std::greater());
  std::string lines;
  for (const auto& [bytes, component] : parts)
    lines += fmt::format("{}: {} ({:.2f}%)\n", component, size_text(bytes, unit),
                         100.0 * static_cast<double>(bytes) / static_cast<double>(total));
  return lines;
}

}  // namespace

std::optional<int> CommandRun::run_diagnostics() {
  if (is("memory_breakdown") || is("server_version") || is("log_location") || is("is_booting"))
    return print_from_status();
  if (is("log_tail_stream")) return stream_log();
  if (is("await_online_quorum_plus_one")) return await_spare_majority();
  if (is("report")) return report();
  if (is("eval")) return eval();
  return std::nullopt;
}

int CommandRun::print_from_status() {
  auto answer = client_.send_request({"status", {}}, timeout_ms());
  if (!answer) return print_error(answer.error());
  if (!*answer) return print_error(answer->error());
  const JsonMap* status = (*answer)->if_object();
  if (status == nullptr) return print_error("Error:\nthe node sent no status", manage::kUnavailable);
  const bool as_json = invocation_.common.format == Format::json;
  if (is("memory_breakdown")) {
    if (as_json) {
      environment_.out(to_json(map_of(*status, "memory")) + '\n');
      return manage::kOk;
    }
    environment_.out(memory_lines(*status, text_of(invocation_.arguments, "unit")));
  } else if (is("is_booting")) {
    const std::string_view waits_for = text_of(*status, "waits_for");
    environment_.out(
        waits_for.empty() || flag_of(*status, "app_running")
            ? fmt::format("RabbitMQ on node {} is not booting\n", client_.name())
            : fmt::format("RabbitMQ on node {} is booting: it is waiting for {}\n", client_.name(), waits_for));
  } else if (is("server_version")) {
    environment_.out(fmt::format("{}\n", text_of(*status, "rabbitmq_version")));
  } else {
    if (as_json) {
      environment_.out(to_json(list_of(*status, "log_files")) + '\n');
      return manage::kOk;
    }
    for (const JsonValue& file : list_of(*status, "log_files")) environment_.out(cell(file) + '\n');
  }
  return manage::kOk;
}

int CommandRun::eval() {
  std::optional<ConnectError> lost;
  const auto run_command = [&](const manage::OperationRequest& request) -> manage::AdminResult {
    auto answer = client_.send_request(request, remaining_ms());
    if (answer) return *std::move(answer);
    lost = answer.error();
    return manage::AdminError{lost->why, manage::kUnavailable, "unreachable", {}};
  };
  const manage::AdminResult term = evaluate(text_of(invocation_.arguments, "expression"), run_command);
  if (lost) return print_error(*lost);
  if (!term) return print_error(term.error());
  print_plain(*term);
  return manage::kOk;
}

int CommandRun::stream_log() {
  const std::string_view duration = text_of(invocation_.arguments, "duration");
  std::int64_t seconds = 0;
  std::from_chars(duration.data(), duration.data() + duration.size(), seconds);
  const std::int64_t end_ms = duration.empty() ? -1 : client_.now_ms() + seconds * kPerSecond_ms;
  JsonMap position{{"number", "1"}};
  for (bool first = true;; first = false) {
    auto answer = client_.send_request({"log_tail", position}, remaining_ms());
    if (!answer) return print_error(answer.error());
    if (!*answer) return print_error(answer->error());
    const JsonMap* lines = (*answer)->if_object();
    if (lines == nullptr) return print_error("Error:\nthe node sent no log", manage::kUnavailable);
    // The first response only finds the end of the file.
    if (const std::string_view text = text_of(*lines, "message"); !first && !text.empty())
      environment_.out(printable_lines(text) + '\n');
    position = {{"offset", fmt::format("{}", integer_of(*lines, "offset").value_or(0))}};
    if (end_ms >= 0 && client_.now_ms() >= end_ms) return manage::kOk;
    client_.pause_ms(kLogPollInterval_ms);
  }
}

int CommandRun::await_spare_majority() {
  for (;;) {
    auto answer = client_.send_request({"cluster_status", {}}, remaining_ms());
    if (!answer) return print_error(answer.error());
    if (!*answer) return print_error(answer->error());
    const JsonMap* cluster = (*answer)->if_object();
    if (cluster != nullptr && !is_needed_for_majority(*cluster))
      return await_check("check_if_node_is_quorum_critical", "quorum_critical",
                         "no quorum + 1 online replicas came online for at least some quorum queues or streams");
    client_.pause_ms(kLogPollInterval_ms);
    if (is_timed_out())
      return print_error("Error:\ntime is up: without this node, the cluster would lose its majority",
                         manage::kUnavailable);
  }
}

int CommandRun::report() {
  constexpr std::string_view kParts[] = {"status",
                                         "cluster_status",
                                         "environment",
                                         "list_vhosts",
                                         "list_queues",
                                         "list_exchanges",
                                         "list_bindings",
                                         "list_consumers",
                                         "list_connections",
                                         "list_channels",
                                         "list_parameters",
                                         "list_policies",
                                         "list_operator_policies",
                                         "list_permissions"};
  for (const std::string_view name : kParts) {
    Invocation part{find_command(environment_.program, name), {}, invocation_.common};
    for (const std::string_view option : {"global", "hide_passwords"})
      if (has_option(*part.operation, option)) part.arguments[option] = true;
    const int code = CommandRun(part, client_, environment_).run();
    if (code != manage::kOk && name == "status") return code;
    environment_.out("\n");
  }
  return manage::kOk;
}

}  // namespace warren::ctl
