// One node as a process: starts and stops its parts, and handles signals.
#pragma once

#include <atomic>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/controller/identity.hpp"
#include "manage/secret/secret.hpp"
#include "server/admin/admin_gateway.hpp"
#include "server/admin/control_socket.hpp"
#include "server/admin/node_admin.hpp"
#include "server/admin/process_commands.hpp"
#include "server/admin/startup_socket.hpp"
#include "server/amqp_listeners.hpp"
#include "server/auth/login_backends.hpp"
#include "server/disk/node_disk.hpp"
#include "server/http/http_server.hpp"
#include "server/log/log_writer.hpp"
#include "server/membership/cluster_entry.hpp"
#include "server/metrics/metrics_scraper.hpp"
#include "server/metrics/metrics_site.hpp"
#include "server/peers/peer_driver.hpp"
#include "server/registry/registry_server.hpp"
#include "server/resources/resource_monitor.hpp"
#include "server/run_node.hpp"
#include "server/settings/settings.hpp"
#include "server/shard_thread.hpp"
#include "server/signals.hpp"
#include "server/stalls/stall_watch.hpp"

namespace warren::server {

class BackupRunner;
class BackupScheduler;

class Server {
 public:
  enum class StopReason { stopped, restart };

  // Opens the data directory and the ports; a new node finds its cluster. Throws std::runtime_error with a message for
  // the operator if that fails. `is_restart`: the previous Server of this process returned StopReason::restart.
  // Requires: block_signals() was called.
  Server(Settings settings, ReadSettings read_settings, bool is_restart);
  ~Server();

  // Serves until SIGTERM or SIGINT, then closes all clients and returns after at most five seconds. Returns `restart`
  // if the node has a new identity: create a new Server from the same settings. Throws std::runtime_error with a
  // message if the node must not continue.
  StopReason run();

 private:
  enum class FileImportState : std::uint8_t { pending, running, done };
  struct Start {
    std::atomic<FileImportState> file_import;  // the state of the load_definitions import
    bool is_serving = false;                   // the node may serve clients, once the definitions import is done
    bool has_founded = false;                  // this process founded a cluster on an empty disk
  };
  struct Stop {
    std::optional<StopReason> reason;  // why the node stops; nullopt until the stop begins
    std::string fatal_error;           // why the node must not continue
    std::size_t ended_threads = 0;
  };

  void make_shards(shard::RecoveredNode recovered, ShardIndex shards);
  shard::ShardSettings shard_settings(ShardIndex shard, ShardIndex shards) const;
  void open_peers(PeerSettings link);
  ProcessControl process_control();
  void open_admin_interfaces(std::unique_ptr<StartupSocket> startup);
  // Allows or stops client connections. Clients may connect once the node has the catalog.
  void set_serving(bool on);
  // Logs the lines for which tools such as Testcontainers wait.
  void log_startup() const;
  void import_files();

  // The functions from here to run_admin_task() manage the endpoints other than AMQP, and are defined in
  // server_sites.cpp.
  void open_http();
  // Whether a user may log in from another host.
  bool has_remote_user() const;
  const TlsServer* tls_of(const manage::Listener& listener) const;
  void open_metrics();
  void make_registry();
  // Runs a Nacos client's administrative task as `user`. Callable from any thread; calls `done` once, on any thread.
  void run_admin_task(registry::nacos::AdminTask task, std::string user, std::string address,
                      std::function<void(registry::nacos::HttpReply)> done);

  // The functions from here to reload_secrets() manage the cluster secret, and are defined in server_secrets.cpp.
  void open_secret_file();
  manage::CurrentSecrets current_secrets() const;
  // secret_status() describes the cluster secrets in use, and reload_secrets() reads their file again. Both run on the
  // first shard's thread.
  manage::SecretStatus secret_status() const;
  manage::NodeReply reload_secrets();

  // Passes the open listeners to the controller, which sends them to the other nodes.
  void publish_listeners();
  manage::ProcessStatus process_status() const;
  void on_signal(int signal);
  void reload();
  // Begins to stop. May be called repeatedly; the process exits rather than restarts if any call asked for that.
  void stop(StopReason reason);
  void on_thread_ended();

  Settings settings_;
  LogWriter log_writer_;  // declared before everything that logs from its own thread
  const ReadSettings read_settings_;
  const Instant started_ms_;
  const std::string run_dir_;
  cluster::NodeIdentity identity_;
  // The source of the cluster secrets. After run() begins, it is used only on the first shard's thread, where peers,
  // authentication and the registry all run.
  std::optional<manage::SecretFile> secret_file_;
  Stop stop_;
  Start start_;
  bool has_had_sighup_ = false;
  boost::asio::io_context context_{1};
  boost::asio::io_context http_context_{1};
  SignalReader signals_;
  boost::asio::steady_timer shutdown_timer_{context_};
  std::shared_ptr<TlsServer> cluster_tls_;  // null unless cluster certificates are configured
  // The service registry's server, or null if it is disabled. It outlives everything that may hold its handlers.
  std::unique_ptr<RegistryServer> registry_;
  std::unique_ptr<StallWatch> stalls_;
  std::vector<std::unique_ptr<ShardThread>> threads_;
  std::unique_ptr<AmqpListeners> amqp_listeners_;
  std::unique_ptr<ProcessCommands> process_commands_;
  std::unique_ptr<ResourceMonitor> resources_;
  std::unique_ptr<PeerDriver> peer_driver_;
  std::unique_ptr<NodeAdmin> admin_;
  std::unique_ptr<AdminGateway> gateway_;
  // The authentication backends. Their threads call the members declared above, and the members below call them.
  std::unique_ptr<LoginBackends> logins_;
  std::unique_ptr<ControlSocket> control_socket_;
  std::unique_ptr<MetricsScraper> metrics_;
  std::unique_ptr<HttpServer> http_server_;
  std::unique_ptr<NodeDisk> disk_;         // declared after threads_, so that disk work ends before they are destroyed
  std::unique_ptr<BackupRunner> backups_;  // declared after the disk and the shards, which its threads use
  std::unique_ptr<BackupScheduler> backup_scheduler_;  // null if no backups are scheduled
};

}  // namespace warren::server
