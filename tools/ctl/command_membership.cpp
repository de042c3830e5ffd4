// Commands that change the members of a cluster, or that also work on a node whose process is not running.
#include <fmt/core.h>

#include <utility>

#include "tools/ctl/command.hpp"
#include "tools/ctl/node/stopped_node.hpp"

namespace warren::ctl {
namespace {

constexpr std::int64_t kMembershipPoll_ms = 20;
// A cluster notices within this time that the former process of a node has ended.
constexpr std::int64_t kFormerProcessWait_ms = 8000;
constexpr std::int64_t kArrivalWait_ms = 60'000;

}  // namespace

// As with -n, a name without a host means a node on this machine. HOST:PORT is an address, and stays as it is.
std::string CommandRun::completed_member() const {
  const std::string member(text_of(invocation_.arguments, "member"));
  if (member.empty() || member.find_first_of("@:") != std::string::npos) return member;
  CommonOptions options = invocation_.common;
  options.node = member;
  return environment_.open(options)->name();
}

int CommandRun::join_cluster() {
  JsonMap arguments = invocation_.arguments;
  if (arguments.contains("member")) arguments["member"] = completed_member();
  const manage::OperationRequest request{std::string(invocation_.operation->name), std::move(arguments)};
  for (show_waiting(fmt::format("Waiting for node {}", client_.name()));; client_.pause_ms(kMembershipPoll_ms)) {
    if (is_timed_out()) return print_timeout();
    auto answer = client_.send_request(request, remaining_ms());
    if (!answer) return print_error(answer.error());
    if (!*answer && answer->error().kind == "still_running" && client_.now_ms() < started_ms_ + kFormerProcessWait_ms)
      continue;
    if (!*answer) return print_error(answer->error());
    // A text says that the node was a member already.
    if (const int code = (*answer)->is_string() ? manage::kOk : await_arrival(); code != manage::kOk) return code;
    print(**answer);
    return manage::kOk;
  }
}

// The node responds before it restarts with its new identity. A script's next command would find it without peers.
int CommandRun::await_arrival() {
  std::string waits_for;
  for (const std::int64_t end_ms = client_.now_ms() + kArrivalWait_ms;; client_.pause_ms(kMembershipPoll_ms)) {
    const auto answer = client_.send_request({"status", {}}, remaining_ms());
    if (!answer && answer.error().kind == ConnectError::Kind::denied) return print_error(answer.error());
    if (const JsonMap* status = answer && *answer ? (*answer)->if_object() : nullptr) {
      waits_for = text_of(*status, "waits_for");
      if (waits_for.empty() && !flag_of(*status, "is_joining")) return manage::kOk;
    }
    if (is_timed_out() || client_.now_ms() >= end_ms)
      return print_error(fmt::format("Error: node {} has joined the cluster, but is still waiting for {}",
                                     client_.name(), waits_for.empty() ? "the cluster's definitions" : waits_for),
                         manage::kTemporary);
  }
}

int CommandRun::run_even_if_stopped() {
  manage::OperationRequest request{std::string(invocation_.operation->name), invocation_.arguments};
  // In a cluster whose nodes were named without a host, such a name is complete.
  if (request.arguments.contains("member") && client_.name().find('@') != std::string::npos)
    request.arguments["member"] = completed_member();
  const std::string named(text_of(invocation_.arguments, "data_dir"));
  const bool may_be_stopped = invocation_.common.url.empty() && (is("force_boot") || flag("offline"));
  if (!may_be_stopped && !named.empty())
    return print_error("Error: --data-dir requires --offline, and cannot be used with --url", manage::kUsage);
  if (!may_be_stopped || !environment_.data_directories) return request_and_print(request.arguments);
  if (named.empty()) {
    const auto pong = client_.send_request({"ping", {}}, remaining_ms());
    if (pong || pong.error().kind != ConnectError::Kind::unreachable) return request_and_print(request.arguments);
  }
  const bool is_named =
      !invocation_.common.node.empty() || (named.empty() && client_.name() != manage::default_node_name());
  const auto data_dir = find_data_directory(is_named ? client_.name() : std::string(),
                                            named.empty() ? environment_.data_directories() : std::vector{named});
  if (!data_dir) return print_error(data_dir.error());
  const manage::AdminResult result = run_on_stopped_node(request, *data_dir);
  if (!result) return print_error(result.error());
  print_progress(result->as_string());
  print({});
  return manage::kOk;
}

}  // namespace warren::ctl
