// Runs one command on one node, and prints its banner and result.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "tools/ctl/invocation.hpp"
#include "tools/ctl/run.hpp"

namespace warren::ctl {

class CommandRun {
 public:
  CommandRun(const Invocation& invocation, NodeClient& client, const ToolEnvironment& environment);

  // Runs the command, and returns its exit code.
  int run();

 private:
  int request_and_print() { return request_and_print(invocation_.arguments); }
  int request_and_print(JsonMap arguments);
  int stop();
  int await_startup();
  int wait_for_process();
  std::optional<int> await_pid(const std::string& pid_file);
  int await_broker_of(std::int64_t process);
  int await_online_nodes();
  // Repeats a check while it fails with this kind of error. `late`: the message to print on timeout.
  int await_check(const char* check, std::string_view kind, std::string_view late);
  int await_in_sync_mirrors();
  int change_members();
  // Returns the command's "queue", "vhost" and "partition" arguments.
  JsonMap queue_arguments() const;
  int sync_queue();
  int run_job();
  // The membership commands, defined in command_membership.cpp. join_cluster() also implements
  // change_cluster_node_type, which rejoins the cluster.
  int join_cluster();
  std::string completed_member() const;
  int await_arrival();
  int run_even_if_stopped();
  // The commands that move queues, defined in command_moves.cpp.
  int rebalance();
  int decommission();
  int transfer_queue();
  // Polls placement_status and shows the progress, until outcome(status) returns an exit code.
  int await_moves(const std::function<std::optional<int>(const JsonMap& status)>& outcome);
  void print_plan(const JsonMap& plan, const JsonList& shares);
  // Returns the request that previews this command's effect, or nullopt if there is none.
  std::optional<manage::OperationRequest> preview_request() const;
  int run_with_preview(const manage::OperationRequest& request);
  int check_port_connectivity();
  int export_definitions();
  int import_definitions();
  int check_definitions();
  int migrate();
  int set_config();
  int import_configs();
  int export_configs();
  int backup();
  int restore_queues();
  int await_end(std::int64_t process);
  // Runs the commands of command_diagnostics.cpp. Returns nullopt for any other command.
  std::optional<int> run_diagnostics();
  int print_from_status();
  int stream_log();
  int await_spare_majority();
  int report();
  int eval();

  // If some nodes did not answer a listing, prints a warning and replaces the error with the other nodes' rows.
  void accept_incomplete(manage::AdminResult& result);
  // Prints a result's warnings, and clears the result if it contains nothing else.
  void print_warnings(JsonValue& result);
  void print_banner();
  // Prints a progress line, unless --quiet is set.
  void print_progress(std::string_view line);
  // Shows on a terminal what the command is waiting for, if the wait is long. The next output removes the text.
  void show_waiting(std::string_view text);
  void print(const JsonValue& value);
  void print_table(const JsonList& rows);
  void print_tables(const JsonValue& value);
  void print_plain(const JsonValue& value);
  int print_error(manage::AdminError failure);
  int print_error(const ConnectError& error);
  int print_error(std::string_view line, int code);
  int print_timeout() { return print_error(ConnectError{ConnectError::Kind::timed_out, {}}); }

  // Whether another program reads the output, in which case only the result is printed.
  bool is_machine_readable() const {
    return invocation_.common.format == Format::json || invocation_.common.format == Format::csv;
  }
  bool is(std::string_view name) const { return invocation_.operation->name == name; }
  bool flag(std::string_view name) const { return flag_of(invocation_.arguments, name); }
  // The timeout of the whole command; negative if there is none.
  std::int64_t timeout_ms() const;
  std::int64_t remaining_ms() const;  // the time left until the command times out; negative if there is no timeout
  bool is_timed_out() const { return timeout_ms() >= 0 && client_.now_ms() - started_ms_ >= timeout_ms(); }

  const Invocation& invocation_;
  NodeClient& client_;
  const ToolEnvironment& environment_;
  std::int64_t started_ms_;
  std::optional<std::int64_t> process_;  // the node's pid, for commands that need it
};

}  // namespace warren::ctl
