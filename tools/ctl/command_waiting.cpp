// Commands that wait after the node's first response: for its end, its start, or other nodes.
#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "tools/ctl/command.hpp"

namespace warren::ctl {
namespace {

using manage::OperationRequest;

constexpr std::int64_t kPollInterval_ms = 200;
// A node that does not respond within this time may have ended.
constexpr std::int64_t kRequestTimeout_ms = 1000;
// Longer than a failover and the transfer of a queue by an owner that leaves.
constexpr std::int64_t kBlockedChangeTimeout_ms = 5000;

struct MemberWait {
  bool is_pending = false;           // the node still joins or leaves
  std::string_view blocked_by = {};  // a node that is down, unless another one can catch up meanwhile
};

// `members`: the rows of list_members. `node`: empty for any.
MemberWait member_wait(const JsonList& members, std::string_view node) {
  MemberWait wait;
  bool catches_up = false;
  bool is_owner_down = false;
  for (const JsonValue& member : members) {
    const auto cell = [&](std::string_view name) { return text_of(member.as_object(), name); };
    wait.is_pending |= cell("membership") != "member" && (node.empty() || cell("node") == node);
    catches_up |= cell("state") == "catching up";
    if (cell("state") != "down" || is_owner_down) continue;
    wait.blocked_by = cell("node");
    is_owner_down = cell("role") == "owner";
  }
  if (catches_up && !is_owner_down) wait.blocked_by = {};
  return wait;
}

}  // namespace

int CommandRun::stop() {
  const std::string pid_file(text_of(invocation_.arguments, "pid_file"));
  process_ = pid_file.empty() ? client_.pid() : client_.read_pid(pid_file);
  print_banner();
  auto answer = client_.send_request({"stop", {}}, timeout_ms());
  const ConnectError* error = answer ? nullptr : &answer.error();
  if (error != nullptr && error->kind == ConnectError::Kind::unreachable && flag("idempotent")) {
    environment_.out(fmt::format("Node {} is not running\n", client_.name()));
    return manage::kOk;
  }
  // A node that stops may end before its response is sent.
  if (error != nullptr && error->kind != ConnectError::Kind::broken) return print_error(*error);
  if (answer && !*answer) return print_error(answer->error());
  const bool waits = is("shutdown") ? !flag("no_wait") : !pid_file.empty();
  if (!waits || !process_) return manage::kOk;
  return await_end(*process_);
}

int CommandRun::await_end(std::int64_t process) {
  const bool reports_progress = is("shutdown");
  if (reports_progress) print_progress(fmt::format("Waiting for PID {} to terminate", process));
  while (client_.is_running(process)) {
    if (is_timed_out()) return print_timeout();
    client_.pause_ms(kPollInterval_ms);
  }
  if (reports_progress)
    print_progress(fmt::format("RabbitMQ node {} running at PID {} successfully shut down", client_.name(), process));
  return manage::kOk;
}

int CommandRun::await_startup() {
  show_waiting(fmt::format("Waiting for node {}", client_.name()));
  std::string waits_for;  // from the last response
  const auto fail = [&](const auto& end) {
    if (!waits_for.empty()) environment_.err(fmt::format("Node {} is waiting for {}\n", client_.name(), waits_for));
    return end();
  };
  for (;;) {
    auto answer = client_.send_request({"status", {}}, remaining_ms());
    // A starting node opens a new control socket after recovery.
    if (!answer && answer.error().kind == ConnectError::Kind::broken && !is_timed_out()) {
      client_.pause_ms(kPollInterval_ms);
      continue;
    }
    if (!answer) return fail([&] { return print_error(answer.error()); });
    if (!*answer) return print_error(answer->error());
    const JsonMap* cells = (*answer)->if_object();
    if (cells != nullptr && flag_of(*cells, "app_running")) return manage::kOk;
    if (cells != nullptr) waits_for = text_of(*cells, "waits_for");
    if (is_timed_out()) return fail([&] { return print_timeout(); });
    client_.pause_ms(kPollInterval_ms);
  }
}

int CommandRun::wait_for_process() {
  const std::string pid_file(text_of(invocation_.arguments, "pid_file"));
  if (!pid_file.empty()) {
    print_progress(fmt::format("Waiting for pid file '{}' to appear", pid_file));
    if (const std::optional<int> code = await_pid(pid_file)) return *code;
    print_progress(fmt::format("pid is {}", *process_));
  } else {
    const std::string_view pid = text_of(invocation_.arguments, "pid");
    std::int64_t process = 0;
    std::from_chars(pid.data(), pid.data() + pid.size(), process);
    process_ = process;
  }
  return await_broker_of(*process_);
}

// Returns an exit code on timeout.
std::optional<int> CommandRun::await_pid(const std::string& pid_file) {
  while (!(process_ = client_.read_pid(pid_file))) {
    if (is_timed_out()) return print_timeout();
    client_.pause_ms(kPollInterval_ms);
  }
  return std::nullopt;
}

int CommandRun::await_broker_of(std::int64_t process) {
  print_progress(
      fmt::format("Waiting for node '{}' to answer while OS process '{}' is running", client_.name(), process));
  for (bool answered = false;;) {
    if (!client_.is_running(process)) return print_error("Error: process is not running.", manage::kSoftware);
    const std::int64_t left = remaining_ms();
    auto answer =
        client_.send_request({"status", {}}, left < 0 ? kRequestTimeout_ms : std::min(left, kRequestTimeout_ms));
    const JsonMap* cells = answer && *answer ? (*answer)->if_object() : nullptr;
    if (cells != nullptr && !std::exchange(answered, true))
      print_progress(
          fmt::format("Waiting for applications 'rabbit_and_plugins' to start on node '{}'", client_.name()));
    if (cells != nullptr && flag_of(*cells, "app_running")) break;
    if (is_timed_out()) return print_timeout();
    client_.pause_ms(kPollInterval_ms);
  }
  print_progress(fmt::format("Applications 'rabbit_and_plugins' are running on node '{}'", client_.name()));
  return manage::kOk;
}

int CommandRun::await_online_nodes() {
  const std::string_view text = text_of(invocation_.arguments, "count");
  std::size_t wanted = 0;
  std::from_chars(text.data(), text.data() + text.size(), wanted);
  show_waiting(fmt::format("Waiting for {} nodes", wanted));
  for (;;) {
    auto answer = client_.send_request({"cluster_status", {}}, remaining_ms());
    if (!answer && answer.error().kind != ConnectError::Kind::timed_out) return print_error(answer.error());
    // A node whose broker has not started returns an error, but may still start.
    const JsonMap* cells = answer && *answer ? (*answer)->if_object() : nullptr;
    if (cells != nullptr && list_of(*cells, "running_nodes").size() >= wanted) return manage::kOk;
    if (is_timed_out())
      return print_error(
          fmt::format("Error: timed out while waiting. Not enough nodes joined {}'s cluster.", client_.name()),
          manage::kSoftware);
    client_.pause_ms(kPollInterval_ms);
  }
}

int CommandRun::await_check(const char* check, std::string_view kind, std::string_view late) {
  show_waiting("Waiting for other queue replicas");
  for (;;) {
    auto answer = client_.send_request({check, {}}, remaining_ms());
    if (!answer) return print_error(answer.error());
    if (*answer) return manage::kOk;
    if (answer->error().kind != kind) return print_error(answer->error());
    client_.pause_ms(kPollInterval_ms);
    if (is_timed_out())
      return print_error(fmt::format("Error:\ntime is up, {}\n{}", late, answer->error().message),
                         manage::kUnavailable);
  }
}

int CommandRun::await_in_sync_mirrors() {
  return await_check("check_if_node_is_mirror_sync_critical", "mirror_sync_critical",
                     "no synchronised mirror came online for at least some classic mirrored queues");
}

JsonMap CommandRun::queue_arguments() const {
  JsonMap queue;
  for (const char* name : {"queue", "vhost", "partition"})
    if (const JsonValue* value = invocation_.arguments.if_contains(name)) queue[name] = *value;
  return queue;
}

// The cluster completes the change, also if this process ends.
int CommandRun::change_members() {
  auto started =
      client_.send_request({std::string(invocation_.operation->name), invocation_.arguments}, remaining_ms());
  if (!started) return print_error(started.error());
  if (!*started) return print_error(started->error());
  const bool waits = !flag("no_wait") && text_of(invocation_.arguments, "type") != "classic";
  for (std::int64_t unblocked_at_ms = client_.now_ms(); waits; client_.pause_ms(kPollInterval_ms)) {
    auto answer = client_.send_request({"list_members", queue_arguments()}, remaining_ms());
    if (!answer) return print_error(answer.error());
    if (!*answer) return print_error(answer->error());
    const MemberWait wait = member_wait((*answer)->as_array(), text_of(invocation_.arguments, "member"));
    if (!wait.is_pending) break;
    show_waiting("Waiting for the members to be in sync");
    if (wait.blocked_by.empty()) unblocked_at_ms = client_.now_ms();
    if (client_.now_ms() - unblocked_at_ms >= kBlockedChangeTimeout_ms)
      return print_error(
          fmt::format("Error: the change has started and will continue when node {} is back", wait.blocked_by),
          manage::kTemporary);
    if (is_timed_out())
      return print_error(
          "Error: timed out. The change will continue once the queue's owner is available and its members are in sync; "
          "run doctor to see what it is waiting for",
          manage::kTemporary);
  }
  print({});
  return manage::kOk;
}

// Starts the synchronisation, and waits until all mirrors are in sync or the cluster has cancelled it.
int CommandRun::sync_queue() {
  auto started = client_.send_request({"sync_queue", invocation_.arguments}, remaining_ms());
  if (!started) return print_error(started.error());
  if (!*started) return print_error(started->error());
  while (!flag("no_wait")) {
    auto answer = client_.send_request({"sync_state", queue_arguments()}, remaining_ms());
    if (!answer) return print_error(answer.error());
    if (!*answer) return print_error(answer->error());
    const auto* rows = (*answer)->if_array();
    const JsonMap* row = rows == nullptr || rows->empty() ? nullptr : rows->front().if_object();
    const JsonValue* mirrors = row == nullptr ? nullptr : row->if_contains("mirrors");
    const JsonValue* synchronised = row == nullptr ? nullptr : row->if_contains("synchronised");
    if (mirrors == nullptr || synchronised == nullptr || *mirrors == *synchronised) break;
    if (!flag_of(*row, "syncing"))
      return print_error("Error:\nthe synchronisation was cancelled", manage::kUnavailable);
    show_waiting(fmt::format("{} of {} mirrors are in sync", to_json(*synchronised), to_json(*mirrors)));
    if (is_timed_out()) return print_timeout();
    client_.pause_ms(kPollInterval_ms);
  }
  print({});
  return manage::kOk;
}

// The job runs on the queue's owner, and continues if this process ends.
int CommandRun::run_job() {
  auto started =
      client_.send_request({std::string(invocation_.operation->name), invocation_.arguments}, remaining_ms());
  if (!started) return print_error(started.error());
  if (!*started) return print_error(started->error());
  JsonMap job = (*started)->as_object();
  JsonMap queue;
  for (const char* name : {"queue", "vhost"})
    if (const JsonValue* value = invocation_.arguments.if_contains(name)) queue[name] = *value;
  for (int polls = 0; !flag("no_wait") && text_of(job, "state") == "running"; ++polls) {
    if (is_timed_out()) return print_timeout();
    show_waiting(text_of(job, "message"));
    if (polls != 0) client_.pause_ms(kPollInterval_ms);
    auto answer = client_.send_request({"list_message_jobs", queue}, remaining_ms());
    if (!answer) return print_error(answer.error());
    accept_incomplete(*answer);
    if (!*answer) return print_error(answer->error());
    const JsonList& jobs = (*answer)->as_array();
    const auto found = std::ranges::find_if(jobs, [&](const JsonValue& one) { return one.at("id") == job["id"]; });
    if (found == jobs.end())
      return print_error(
          "Error:\nthe queue or its node is unavailable; when it is back, repeat this command to resume the job",
          manage::kUnavailable);
    job = found->as_object();
  }
  print(job);
  return flag("no_wait") || text_of(job, "state") == "finished" ? manage::kOk : manage::kUnavailable;
}

}  // namespace warren::ctl
