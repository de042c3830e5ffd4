// Runs operators' commands that concern this node and its cluster, on the thread of the controller's shard.
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <concepts>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "cluster/controller/controller.hpp"
#include "cluster/membership/formation_service.hpp"
#include "cluster/membership/membership_check.hpp"
#include "cluster/membership/membership_operations.hpp"
#include "manage/definitions/import_run.hpp"
#include "manage/service/node_command.hpp"
#include "manage/service/request_step.hpp"
#include "manage/service/shard_query.hpp"
#include "server/admin/request_forwarder.hpp"
#include "server/peers/peer_driver.hpp"
#include "server/settings/settings.hpp"
#include "shard/shard.hpp"

namespace warren::server {

// Operations of the process, called on the NodeAdmin's thread.
struct ProcessControl {
  std::function<void()> stop;                             // like SIGTERM
  std::function<void()> restart;                          // restarts with the identity that is now on disk
  std::function<void(std::string why)> stop_with_error;   // ends the process with this error
  std::function<manage::ProcessStatus()> process_status;  // the process's part of the status
  std::function<Result<Done, std::string>(const manage::SetSetting&)> apply_setting;
  // Both call `answer` later, on the NodeAdmin's thread.
  std::function<void(manage::ProcessCommand, std::function<void(manage::NodeReply)> answer)> run;
  std::function<void(std::string folder, std::function<void(manage::NodeReply)> answer)> write_backup;
};

// Drives cluster/membership. Runs on the thread of the first shard, where it also calls its handlers. Requires: the
// constructor's references outlive it.
class NodeAdmin {
 public:
  using ReplyHandler = std::function<void(manage::NodeReply)>;
  using RowsHandler = std::function<void(manage::Rows)>;

  NodeAdmin(const Settings& settings, std::string run_dir, const cluster::NodeIdentity& identity,
            const std::vector<std::unique_ptr<ShardThread>>& threads, PeerDriver& peer_driver, ProcessControl process);

  void run(manage::NodeCommand request, std::string user, ReplyHandler answer);
  // As a client of this node, with the rights of the user.
  void run(manage::AmqpTask task, std::string user, std::string vhost,
           std::function<void(manage::AmqpTaskResult)> done);
  // Collects rows from every shard of every running node. Leaves out nodes that do not answer in time.
  void run(const manage::ShardQuery& query, RowsHandler found);
  // Collects rows from this node only.
  void run_local(const manage::ShardQuery& query, RowsHandler found);
  // Runs the request on the node that it names.
  void forward(const manage::AdminRequest& request, ResultHandler answer);
  // Runs requests that other nodes pass on.
  void set_run(RequestForwarder::RunHandler run) { forwarder_.set_run(std::move(run)); }
  const broker::Catalog& catalog() const;
  bool app_running() const { return view().is_app_running(); }
  manage::NodeCondition condition() const;
  manage::ClusterStatus cluster_status() const;

  // Effects of shards that answer requests. Findings may come from any shard.
  void on_replies(std::vector<cluster::AdminReply>& replies);
  void on_serving_changed(bool on) { step(cluster::ServingChanged{on}); }
  void on_query_results(std::vector<shard::QueryResult> results);
  // Handles an RPC of another node. False: it is not for this class.
  bool on_rpc(std::uint64_t rpc_id, const std::string& request);

 private:
  struct PendingListing {
    RowsHandler on_done;
    manage::Rows rows;
    std::size_t pending = 0;
  };

  template <class Command>
  requires std::constructible_from<cluster::MembershipCommand, Command>
  void on(Command& command, ReplyHandler& answer) {
    step(cluster::OperatorRequest{hold(std::move(answer)), std::move(command)});
  }
  void on(manage::ChangeCatalog& request, ReplyHandler& answer);
  void on(manage::ImportDefinitions& request, ReplyHandler& answer);
  void on(manage::ImportFile& request, ReplyHandler& answer);
  void on(manage::StopProcess& request, ReplyHandler& answer);
  void on(manage::ForceBoot& request, ReplyHandler& answer);
  void on(manage::SetMaintenance& request, ReplyHandler& answer);
  void on(manage::SetSetting& request, ReplyHandler& answer);
  void on(manage::ProcessCommand& request, ReplyHandler& answer) {
    process_.run(std::move(request), std::move(answer));
  }
  void on(manage::WriteBackup& request, ReplyHandler& answer) {
    process_.write_backup(std::move(request.folder), std::move(answer));
  }
  void on(manage::GetClusterStatus&, ReplyHandler& answer) { answer(cluster_status()); }
  void on(manage::GetProcessStatus&, ReplyHandler& answer) { answer(process_status()); }
  manage::ProcessStatus process_status() const;

  const shard::Shard& shard() const;
  cluster::MembershipView view() const { return {identity_, catalog(), *shard().controller()}; }
  // Returns the number under which reply() finds the handler.
  std::uint64_t hold(ReplyHandler answer);
  void reply(std::uint64_t request, manage::NodeReply reply);
  void propose(std::uint64_t request, broker::Command command);

  struct Import {
    manage::ImportRun run;
    ReplyHandler answer;  // null: answered
  };
  // Reads the next part of a file, and at its end starts the import. Other work of this thread runs in between.
  void continue_reading(std::shared_ptr<manage::ImportReader> reader, ReplyHandler answer);
  // Proposes the next commands, or answers the request after the last reply.
  void continue_import(const std::shared_ptr<Import>& import);

  void step(const cluster::MembershipInput& input);
  void apply_effects(cluster::MembershipEffects effects);
  void reply_to_operator(cluster::OperatorReply one);
  // The node has the data of a backup, and has not served since.
  bool is_restoring() const;
  void continue_restore();
  void schedule_check();
  void apply_effects(cluster::MembershipCheckEffects effects);
  void apply_effects(cluster::FormationServiceEffects effects);
  bool on_query(std::uint64_t rpc_id, const std::string& request);
  void on_rows(std::uint64_t number, manage::Rows rows);

  const Settings& settings_;
  const std::string run_dir_;
  const cluster::NodeIdentity identity_;
  const std::vector<std::unique_ptr<ShardThread>>& threads_;
  PeerDriver& peer_driver_;
  ProcessControl process_;
  RequestForwarder forwarder_;
  std::uint64_t last_id_ = 0;
  std::map<std::uint64_t, ReplyHandler> pending_replies_;
  std::map<std::uint64_t, PendingListing> pending_listings_;
  std::string user_;  // of the current request
  cluster::MembershipOperations operations_;
  cluster::MembershipCheck membership_check_;
  cluster::FormationService formation_service_;
  boost::asio::steady_timer check_timer_;
  bool has_logged_restore_wait_ = false;
};

}  // namespace warren::server
