#include "server/admin/startup_socket.hpp"

#include <fmt/core.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <utility>
#include <variant>

#include "manage/core/operation_table.hpp"
#include "manage/core/rules.hpp"
#include "manage/local/run_directory.hpp"
#include "manage/protocol/exit_codes.hpp"
#include "manage/secret/random.hpp"
#include "server/clocks.hpp"
#include "server/log.hpp"
#include "server/membership/local_discovery.hpp"

namespace warren::server {

using manage::NodeReply;

namespace {

manage::AdminError waiting_error(std::string_view node, std::string_view waits_for) {
  return {fmt::format("node {} is still starting: it is waiting for {}", node, waits_for),
          manage::kTemporary,
          "waiting",
          {}};
}

}  // namespace

StartupSocket::StartupSocket(const Settings& settings, std::string run_dir)
    : name_(settings.name),
      cluster_name_(settings.cluster.name_given ? settings.session.cluster_name : settings.name),
      data_dir_(settings.data_dir),
      config_file_(settings.config_file),
      pid_file_(settings.pid_file),
      platform_(settings.admin_rules.platform),
      run_dir_(std::move(run_dir)),
      started_ms_(read_clocks().instant_ms),
      signals_(context_, {SIGTERM, SIGINT}, [this](int) { end_process(); }),
      control_socket_(context_, [this](const manage::OperationRequest& request, const ResultHandler& answer) {
        on_request(request, answer);
      }) {
  // The node reports the error when it opens its own control socket.
  (void)control_socket_.open(run_dir_, name_);
  thread_ = std::thread([this] {
    auto work = boost::asio::make_work_guard(context_);
    context_.run();
  });
}

StartupSocket::~StartupSocket() {
  context_.stop();
  thread_.join();
  // A request that was read gets its response. warrenctl repeats one that was not.
  context_.restart();
  context_.poll();
}

void StartupSocket::set_status(std::string waits_for, std::vector<std::string> missing) {
  const std::lock_guard lock(status_mutex_);
  waits_for_ = std::move(waits_for);
  missing_nodes_ = std::move(missing);
  ends_without_operator_ = false;
}

bool StartupSocket::end_search() {
  const std::lock_guard lock(status_mutex_);
  ends_without_operator_ = true;
  return !is_app_stopped_;
}

void StartupSocket::end_process() {
  log("stopping: the node had not started yet");
  flush_log();
  const std::lock_guard lock(exit_mutex_);
  control_socket_.close();
  unregister_node(run_dir_, name_);
  manage::remove_own_pid(manage::pid_path(run_dir_, name_));
  manage::remove_own_pid(pid_file_);
  std::_Exit(0);
}

void StartupSocket::on_request(const manage::OperationRequest& request, const ResultHandler& answer) {
  manage::AdminContext context{catalog_, std::make_shared<manage::RequestUser>(access::Principal::of_operator()), name_,
                               false, manage::random_value<std::uint32_t>()};
  {
    const std::lock_guard lock(status_mutex_);
    context.condition.waits_for = waits_for_;
    context.condition.no_majority = "it has not started";
  }
  manage::RequestStep step = manage::first_step(request, context);
  if (auto* command = std::get_if<manage::NodeCommandStep>(&step)) {
    NodeReply reply = reply_to(command->command);
    step = manage::next_step(std::move(*command), std::move(reply));
  }
  if (!std::holds_alternative<manage::AdminResult>(step)) step = result_without_shards(step);
  auto& result = std::get<manage::AdminResult>(step);
  // warrenctl retries errors of this kind.
  if (!result && is_worth_retrying(request)) result.error().kind = manage::kStarting;
  answer(std::move(result));
  if (request.operation == "stop") end_process();
}

// Scripts send start_app right after force_boot.
bool StartupSocket::is_worth_retrying(const manage::OperationRequest& request) {
  const std::lock_guard lock(status_mutex_);
  return ends_without_operator_ || (is_forced_ && request.operation == "start_app");
}

manage::AdminResult StartupSocket::result_without_shards(const manage::RequestStep& step) {
  const auto status = std::get<manage::ProcessStatus>(reply_to(manage::GetProcessStatus{}));
  const auto* rows = std::get_if<manage::ShardQueryStep>(&step);
  if (rows == nullptr || rows->query.kind != manage::QueryKind::problems) return waiting_error(name_, status.waits_for);
  manage::ProblemList problems;
  manage::find_node_problems(status, problems);
  problems.fit_remedies(platform_, name_);
  return JsonValue(problems.report([](std::string_view) { return true; }));
}

NodeReply StartupSocket::reply_to(const manage::NodeCommand& request) {
  const std::lock_guard lock(status_mutex_);
  if (std::holds_alternative<manage::GetClusterStatus>(request)) {
    manage::ClusterStatus status;
    status.cluster_name = cluster_name_;
    status.node = name_;
    status.waits_for = waits_for_;
    std::vector<std::string> names{name_};
    names.insert(names.end(), missing_nodes_.begin(), missing_nodes_.end());
    for (const std::string& name : names) {
      manage::MemberStatus& member = status.members.emplace_back();
      member.name = name;
      member.kind = "disc";
    }
    return status;
  }
  if (std::holds_alternative<manage::GetProcessStatus>(request)) {
    manage::ProcessStatus status;
    status.node = name_;
    status.version = WARREN_VERSION;
    status.pid = ::getpid();
    status.uptime_s = (read_clocks().instant_ms - started_ms_) / 1000;
    status.waits_for = waits_for_;
    status.data_directory = std::filesystem::absolute(data_dir_).lexically_normal().string();
    status.config_file = config_file_;
    return status;
  }
  if (std::holds_alternative<manage::StopProcess>(request)) return Done{};
  // A node that only reads its data would forget the following commands, and start as usual.
  if (ends_without_operator_) return waiting_error(name_, waits_for_);
  if (std::holds_alternative<cluster::StopApp>(request)) {
    is_app_stopped_ = true;
    return Done{};
  }
  if (std::holds_alternative<manage::ForceBoot>(request)) {
    is_app_stopped_ = false;
    is_forced_ = true;
    return Done{};
  }
  if (std::holds_alternative<cluster::StartApp>(request)) is_app_stopped_ = false;
  return waiting_error(name_, waits_for_);
}

}  // namespace warren::server
