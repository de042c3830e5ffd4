// The control socket of a node whose broker has not started yet, because it is recovering or looking for its cluster.
#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "broker/catalog/catalog.hpp"
#include "manage/core/request_step.hpp"
#include "server/admin/control_socket.hpp"
#include "server/settings/settings.hpp"
#include "server/signals.hpp"

namespace warren::server {

// Serves the control socket during startup. Runs on its own thread, because the node's thread is busy. SIGTERM, SIGINT
// and `stop` end the process at once, which is safe: the data on disk is consistent at any time.
class StartupSocket {
 public:
  // Opens the control socket. If a node of the same name is running, that node keeps its socket.
  StartupSocket(const Settings& settings, std::string run_dir);
  ~StartupSocket();

  // Sets the status that operators see: a phrase for what the node is doing or waiting for, and the missing nodes.
  void set_status(std::string waits_for, std::vector<std::string> missing = {});
  // Whether an operator has told the node to start without the missing nodes.
  bool is_forced() const { return is_forced_; }
  // Called when the node has found its cluster; further commands then wait for its regular socket. Returns whether the
  // broker should start, which is false if an operator has stopped it meanwhile.
  bool end_search();
  // Keeps the process from exiting while the lock is held. The node's thread must hold it while it writes a file that
  // is removed on exit; otherwise the file could appear after its removal.
  [[nodiscard]] std::unique_lock<std::mutex> defer_exit() { return std::unique_lock(exit_mutex_); }
  // Keeps the pid file, because the node is about to open its regular socket.
  void keep_pid_file() { control_socket_.keep_pid_file(); }

 private:
  void on_request(const manage::OperationRequest& request, const ResultHandler& answer);
  // Whether the request's error will clear without further action by an operator.
  bool is_worth_retrying(const manage::OperationRequest& request);
  // Finishes a step that needs shards, which do not run yet. Only `doctor` gets a result; other requests fail.
  manage::AdminResult result_without_shards(const manage::RequestStep& step);
  manage::NodeReply reply_to(const manage::NodeCommand& request);
  void end_process();

  const std::string name_;
  const std::string cluster_name_;
  const std::string data_dir_;
  const std::string config_file_;
  const std::string pid_file_;
  const manage::Platform platform_;
  const std::string run_dir_;
  const Instant started_ms_;
  std::mutex exit_mutex_;    // held by end_process() until the process has ended
  std::mutex status_mutex_;  // guards the status for operators
  std::string waits_for_ = "its data to be read";
  bool ends_without_operator_ = true;
  std::vector<std::string> missing_nodes_;
  bool is_app_stopped_ = false;  // set by stop_app; cleared by start_app or force_boot
  std::atomic<bool> is_forced_ = false;
  const broker::Catalog catalog_;  // always empty
  boost::asio::io_context context_{1};
  SignalReader signals_;
  ControlSocket control_socket_;
  std::thread thread_;
};

}  // namespace warren::server
