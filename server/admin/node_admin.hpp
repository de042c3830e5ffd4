// Runs operators' commands that concern this node and its cluster, on the thread of the controller's shard.
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <concepts>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/controller/controller.hpp"
#include "cluster/membership/forced_boot.hpp"
#include "cluster/membership/formation_service.hpp"
#include "cluster/membership/membership_check.hpp"
#include "cluster/membership/membership_operations.hpp"
#include "manage/core/node_command.hpp"
#include "manage/core/request_step.hpp"
#include "manage/core/shard_query.hpp"
#include "manage/definitions/import_run.hpp"
#include "server/admin/registry_calls.hpp"
#include "server/admin/request_forwarder.hpp"
#include "server/auth/password_hasher.hpp"
#include "server/links/link_driver.hpp"
#include "server/membership/seed_discovery.hpp"
#include "server/peers/peer_driver.hpp"
#include "server/settings/settings.hpp"
#include "shard/control/registry_host.hpp"
#include "shard/shard.hpp"

namespace warren::server {

// Callbacks into the process, invoked on the NodeAdmin's thread.
struct ProcessControl {
  std::function<void()> stop;                             // stops the process, as SIGTERM does
  std::function<void()> restart;                          // restarts with the identity that is now on disk
  std::function<void(std::string why)> stop_with_error;   // ends the process with this error
  std::function<manage::ProcessStatus()> process_status;  // the process's part of the status
  std::function<std::uint32_t()> sync_latency_us;         // the median duration of recent small WAL fsyncs
  std::function<manage::ProcessFindings()> findings;      // reads the configuration files
  std::function<Result<Done, std::string>(const manage::SetSetting&)> apply_setting;
  std::function<manage::SecretStatus()> secret_status;  // reads the file of the cluster secret
  std::function<manage::NodeReply()> reload_secrets;
  // Whether this process founded its cluster, and no client or operator has used that cluster yet.
  std::function<bool()> is_untouched;
  // Runs the writes of the identity file on another thread, in their order. A stop waits for them.
  std::function<void(std::function<void()>)> post_identity_write;
  // Both callbacks call `answer` later, on the NodeAdmin's thread.
  std::function<void(manage::ProcessCommand, std::function<void(manage::NodeReply)> answer)> run;
  std::function<void(manage::WriteBackup, std::function<void(manage::NodeReply)> answer)> write_backup;
  // Handles a backup RPC from another node. Returns false for other RPCs.
  std::function<bool(std::uint64_t rpc_id, const std::string& request)> on_backup_rpc;
};

// Runs operators' node commands, and drives the state machines in cluster/membership. Runs on the thread of the first
// shard, where it also calls its handlers. Requires: the constructor's references outlive it.
class NodeAdmin {
 public:
  using ReplyHandler = std::function<void(manage::NodeReply)>;
  using RowsHandler = std::function<void(manage::Rows)>;
  // Receives the rows of all nodes. `unanswered`: the names of nodes that may run but are unreachable, or did not
  // answer in time.
  using ClusterRowsHandler = std::function<void(manage::Rows, std::vector<std::string> unanswered)>;

  NodeAdmin(const Settings& settings, std::string run_dir, const cluster::NodeIdentity& identity,
            const std::vector<std::unique_ptr<ShardThread>>& threads, PeerDriver& peer_driver,
            PasswordHasher& passwords, ProcessControl process);

  // Runs a node command. Events about its changes name `user` as their author.
  void run(manage::NodeCommand request, access::PrincipalPtr user, ReplyHandler answer);
  // Runs an AMQP task as a client of this node, with the user's permissions.
  void run(manage::AmqpTask task, const manage::RequestUser& user, std::string vhost,
           std::function<void(manage::AmqpTaskResult)> done);
  // Collects rows from every shard of every running node.
  void run(const manage::ShardQuery& query, ClusterRowsHandler found);
  // Collects rows from this node only.
  void run_local(const manage::ShardQuery& query, RowsHandler found);
  // Runs the request on the node that it names.
  void forward(const manage::OperationRequest& request, ResultHandler answer);
  // Sets the handler for requests that other nodes forward to this one.
  void set_run(RequestForwarder::RunHandler run) { forwarder_.set_run(std::move(run)); }
  LinkDriver& links() { return links_; }
  const manage::AdminRules& rules() const { return settings_.admin_rules; }
  RegistryCalls& registry_calls() { return registry_calls_; }
  const registry::Registry& node_registry() const { return shard().registry()->registry(); }
  const broker::Catalog& catalog() const;
  bool app_running() const { return view().is_app_running(); }
  manage::NodeCondition condition() const;
  manage::ClusterStatus cluster_status() const;
  // Returns the process status, without the damage counts.
  manage::ProcessStatus process_status() const;

  // Handle the shard effects that answer requests. Findings may come from any shard.
  void on_replies(std::vector<cluster::AdminReply>& replies);
  void on_serving_changed(bool on) { step(cluster::ServingChanged{on}); }
  void on_query_results(std::vector<shard::QueryResult> results);
  // Handles an RPC from another node. Returns false if the RPC is not for this class.
  bool on_rpc(std::uint64_t rpc_id, const std::string& request);
  // Called when this process first learns of other nodes.
  void on_first_peers(const std::vector<broker::NodeDefinition>& peers);

 private:
  struct PendingListing {
    ClusterRowsHandler on_done;
    manage::Rows rows;
    std::size_t pending = 0;
    std::vector<std::string> unanswered = {};
  };
  // The sender of a command.
  struct Requester {
    access::PrincipalPtr user;  // the user named as author of the command's proposals; not null
    ReplyHandler answer;        // receives the reply; null once the request is answered
    bool is_broker = false;     // the broker itself is the sender, so its proposals name no user
  };

  template <class Command>
  requires std::constructible_from<cluster::MembershipCommand, Command>
  void on(Command& command, Requester& from) {
    step(cluster::OperatorRequest{hold(std::move(from)), std::move(command)});
  }
  void on(cluster::StopApp& command, Requester& from);
  // Answers once the cluster lists this node as down, or at `latest`. Until then, the node still counts toward the
  // majorities of its queues.
  void answer_when_down(ReplyHandler answer, Instant latest);
  void on(manage::ChangeCatalog& request, Requester& from);
  void on(manage::ChangeCatalogTogether& request, Requester& from);
  void on(manage::ImportDefinitions& request, Requester& from);
  void on(manage::ImportFile& request, Requester& from);
  void on(manage::StopProcess& request, Requester& from);
  void on(manage::ForceBoot& request, Requester& from);
  void on(manage::SetMaintenance& request, Requester& from);
  void on(manage::SetSetting& request, Requester& from);
  void on(manage::ReloadClusterSecret&, Requester& from) { from.answer(process_.reload_secrets()); }
  void on(manage::ProcessCommand& request, Requester& from) {
    process_.run(std::move(request), std::move(from.answer));
  }
  void on(manage::WriteBackup& request, Requester& from) {
    process_.write_backup(std::move(request), std::move(from.answer));
  }
  void on(manage::GetClusterStatus&, Requester& from) { from.answer(cluster_status()); }
  void on(manage::GetProcessStatus&, Requester& from) { collect_status(std::move(from.answer)); }
  // Calls `done` later with process_status() and the damage counts, which are omitted if a shard does not answer soon.
  void collect_status(std::function<void(manage::ProcessStatus)> done);

  const shard::Shard& shard() const;
  cluster::MembershipView view() const;
  // Stores a pending request, and returns the number by which reply() finds it.
  std::uint64_t hold(Requester from);
  void reply(std::uint64_t request, manage::NodeReply reply);
  // Proposes the command in the name of the held request's user.
  void propose(std::uint64_t request, broker::Command command);
  // Replaces the command's password hash with a slow one, and proposes it. Requires: the command contains a fast hash.
  void propose_with_slow_hash(std::uint64_t request, broker::Command command);

  struct Import {
    manage::ImportRun run;
    Requester from;
    // The imported registry calls. They run after the catalog commands, which may create their vhosts.
    std::deque<registry::Call> registry_calls;
    bool returns_counts = false;
    std::size_t calls_in_turn = 0;  // calls of continue_import() since this thread last did other work
  };
  // Reads the next part of a file, and at its end starts the import. Other work of this thread runs in between.
  void continue_reading(std::shared_ptr<manage::ImportReader> reader, Requester from, bool returns_counts);
  // Proposes the next commands, or answers the request after the last reply.
  void continue_import(const std::shared_ptr<Import>& import);

  void step(const cluster::MembershipInput& input);
  void apply_effects(cluster::MembershipEffects effects);
  void send(std::vector<cluster::RpcCall> calls, std::vector<cluster::OperatorReply> replies);
  // Runs `write` on another thread, and then `done` on this one. The error is empty after a success.
  void store_identity(std::function<Result<Done, std::string>()> write,
                      std::function<void(const std::string& error)> done);
  void reply_to_operator(cluster::OperatorReply one);
  // Whether the node's data was restored from a backup, and the node has not served since.
  bool is_restoring() const;
  void continue_restore();
  void force_recovery();
  void continue_forced_boot();
  void finish_conversion();
  void stop_if_second_process(Instant now);
  void schedule_check();
  void apply_effects(cluster::MembershipCheckEffects effects);
  void apply_effects(cluster::FormationServiceEffects effects);
  // Sends the query to another node, and adds its rows to the listing `number`.
  void query_node(const broker::NodeDefinition& node, const manage::ShardQuery& query, std::uint64_t number);
  // Asks `node` for its empty queues, and passes the result to the membership operations.
  void find_empty_queues(NodeId node);
  bool on_query(std::uint64_t rpc_id, const std::string& request);
  void on_rows(std::uint64_t number, manage::Rows rows);
  void on_unanswered(std::uint64_t number, const std::string& node);

  const Settings& settings_;
  const std::string run_dir_;
  const cluster::NodeIdentity identity_;
  const std::vector<std::unique_ptr<ShardThread>>& threads_;
  PeerDriver& peer_driver_;
  PasswordHasher& passwords_;
  ProcessControl process_;
  RequestForwarder forwarder_;
  RegistryCalls registry_calls_;
  LinkDriver links_;
  std::uint64_t last_id_ = 0;
  std::map<std::uint64_t, Requester> pending_replies_;
  std::map<std::uint64_t, PendingListing> pending_listings_;
  cluster::MembershipOperations operations_;
  std::optional<cluster::ForcedBoot> forced_boot_;  // the running force_boot; nullopt if there is none
  cluster::MembershipCheck membership_check_;
  DnsSeeds dns_seeds_;
  cluster::FormationService formation_service_;
  boost::asio::steady_timer check_timer_;
  // When a peer began to refuse this process, because it knows another process of the same node.
  Instant refused_since_ = kNever;
  struct {
    bool has_logged_wait = false;
    // An operator forced the restore, so the backup's replicas count and the node keeps its roles.
    bool is_forced = false;
  } restore_;
  std::uint64_t conversion_ = 0;  // the force_boot request that turns this ram node into a disc node, or 0
};

}  // namespace warren::server
