#include "server/server.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <future>
#include <stdexcept>
#include <utility>

#include "manage/local/run_directory.hpp"
#include "manage/secret/random.hpp"
#include "server/admin/open_listeners.hpp"
#include "server/backup/backup_runner.hpp"
#include "server/backup/backup_scheduler.hpp"
#include "server/clocks.hpp"
#include "server/definitions_files.hpp"
#include "server/descriptor_limit.hpp"
#include "server/disk/small_files.hpp"
#include "server/log.hpp"
#include "server/membership/identity_file.hpp"
#include "server/membership/local_discovery.hpp"
#include "server/named_files.hpp"
#include "server/resources/host_resources.hpp"
#include "server/service_manager.hpp"
#include "server/settings/effective_settings.hpp"

namespace warren::server {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

constexpr std::chrono::seconds kShutdownTimeout{4};
constexpr std::chrono::milliseconds kLastResponsesDelay{50};

std::shared_ptr<TlsServer> read_tls(asio::io_context& context, const TlsFiles& files) {
  if (!files.is_configured()) return nullptr;
  auto server = TlsServer::open(context, files);
  if (!server) throw std::runtime_error(server.error());
  return *server;
}

// The threads of clients and of the system need cores too. With few cores, passing messages between shards costs more
// than more shards gain. Each shard also has its own copy of the definitions and its own part of the memory, so a small
// container on a large host gets fewer shards than its cores would allow.
ShardIndex default_shards(const Settings& settings) {
  constexpr std::uint64_t kShardBytesMin = 128 << 20;
  const std::uint64_t watermark = resource_limits(settings).memory_high_watermark_bytes;
  const std::uint64_t by_memory = watermark == 0 ? cores() : watermark / kShardBytesMin;
  return static_cast<ShardIndex>(std::max<std::uint64_t>(1, std::min<std::uint64_t>(cores() / 2, by_memory)));
}

// A node with a new name would begin with an empty data directory, or refuse its present one.
void keep_former_name(Settings& settings) {
  const bool is_in_base = settings.data_dir == fmt::format("{}/{}", settings.data_base_dir, settings.name);
  const std::string directory =
      is_in_base ? fmt::format("{}/{}", settings.data_base_dir, settings.former_name) : settings.data_dir;
  const auto stored = read_identity(directory);
  if (!stored || stored->identity.name != settings.former_name) return;
  if (is_in_base && read_identity(settings.data_dir)) return;
  settings.notices.push_back(fmt::format("the node name {} has no effect: the data directory belongs to {}",
                                         settings.name, settings.former_name));
  settings.data_dir = directory;
  set_node_name(settings, std::string(settings.former_name));
}

// A node without a configured name keeps the name in its data directory.
Settings with_stored_name(Settings settings) {
  if (!settings.former_name.empty()) keep_former_name(settings);
  if (settings.name_given) return settings;
  if (const auto stored = read_identity(settings.data_dir)) set_node_name(settings, stored->identity.name);
  return settings;
}

void log_notices(const Settings& settings) {
  for (const std::string& notice : settings.notices) log({"settings: " + notice, LogLevel::warning});
}

}  // namespace

Server::Server(Settings settings, ReadSettings read_settings, bool is_restart)
    : settings_(with_stored_name(std::move(settings))),
      log_writer_(settings_.log, settings_.name),
      read_settings_(std::move(read_settings)),
      started_ms_(read_clocks().instant_ms),
      run_dir_(manage::make_run_directory(
          manage::run_directories([](const char* name) -> const char* { return std::getenv(name); }))),
      start_{settings_.definitions_file.empty() ? FileImportState::done : FileImportState::pending},
      signals_(context_, {SIGTERM, SIGINT, SIGHUP}, [this](int signal) { on_signal(signal); }),
      cluster_tls_(read_tls(context_, settings_.cluster.tls)) {
  const ShardIndex shards = settings_.shards != 0 ? settings_.shards : default_shards(settings_);
  logins_ = std::make_unique<LoginBackends>(settings_);
  auto startup = std::make_unique<StartupSocket>(settings_, run_dir_);
  disk_ = std::make_unique<NodeDisk>(settings_);
  // After the lock of the data directory, so that a second process does not replace the file.
  if (!settings_.pid_file.empty()) {
    const auto exit_lock = startup->defer_exit();
    if (!manage::write_pid(settings_.pid_file))
      settings_.notices.push_back("RABBITMQ_PID_FILE has no effect: cannot write " + settings_.pid_file);
  }
  manage::record_data_directory(run_dir_, settings_.name, absolute_data_dir(settings_));
  // The process has already started once; it is restarting with a new identity.
  if (is_restart) settings_.cluster.forces_boot = false;
  log_notices(settings_);
  logins_->start();
  amqp_listeners_ = std::make_unique<AmqpListeners>(context_, settings_, threads_, [this] { publish_listeners(); });
  process_commands_ = std::make_unique<ProcessCommands>(settings_, log_writer_, *amqp_listeners_, threads_);
  resources_ = std::make_unique<ResourceMonitor>(context_, settings_, *amqp_listeners_, *disk_, threads_);
  open_secret_file();
  const CurrentTls tls = [this] { return cluster_tls_ ? cluster_tls_->context() : nullptr; };
  // Certificates already encrypt the whole connection.
  const bool wants_encryption = settings_.cluster.is_encrypted && cluster_tls_ == nullptr;
  ClusterEntry entry(context_, settings_, run_dir_, {{settings_.name, current_secrets(), wants_encryption}, tls},
                     is_restart);
  shard::RecoveredNode recovered = disk_->recover(shards);
  identity_ = entry.find_identity(recovered.catalog_image->empty() && recovered.raft_state.empty(), *startup);
  identity_.is_restored = disk_->is_restored();
  stalls_ = std::make_unique<StallWatch>(shards);
  make_shards(std::move(recovered), shards);
  open_peers(entry.peer_settings(identity_.incarnation));
  make_registry();
  if (const std::string why = registry_ ? registry_->open() : ""; !why.empty()) throw std::runtime_error(why);
  entry.publish_address(*startup);
  open_admin_interfaces(std::move(startup));
}

Server::~Server() = default;

// ---- start ----

void Server::make_shards(shard::RecoveredNode recovered, ShardIndex shards) {
  for (const std::string& line : disk_->open_messages())
    log(fault_line(LastingFault::index_repaired, line, LogLevel::warning));
  for (const std::string& line : recovered.log) log({line, LogLevel::warning});
  report_discarded_definitions(settings_.data_dir);
  std::vector<broker::Command> definitions;
  start_.has_founded = identity_.bootstraps && recovered.catalog_image->empty();
  if (start_.has_founded) {
    auto first = first_definitions(settings_, shards);
    if (!first) throw std::runtime_error(first.error());
    definitions = *std::move(first);
    for (broker::Command& command : definitions)
      if (std::string* hash = settings_.has_slow_password_hashes ? fast_hash_in(command) : nullptr)
        *hash = new_slow_hash(*hash);
  }
  // Each WAL may have to create a file, so they wait for the disk at the same time.
  std::vector<std::future<persist::WalWriter>> wals;
  for (ShardIndex shard = 0; shard < shards; ++shard)
    wals.push_back(std::async(shard == 0 ? std::launch::deferred : std::launch::async, &NodeDisk::open_wal, disk_.get(),
                              shard, std::move(recovered.shards[shard].tail)));
  for (ShardIndex shard = 0; shard < shards; ++shard) {
    shard::ShardSettings of_shard = shard_settings(shard, shards);
    shard::RecoveredShard& part = recovered.shards[shard];
    of_shard.initial_commands = definitions;
    of_shard.catalog_image = recovered.catalog_image;
    if (shard == shard::kControllerShard) of_shard.raft_state = std::move(recovered.raft_state);
    of_shard.queues = std::move(part.queues);
    of_shard.divergent = std::move(part.divergent);
    of_shard.wal = std::move(part.wal);
    of_shard.bodies = std::move(part.bodies);
    threads_.push_back(
        std::make_unique<ShardThread>(std::move(of_shard), threads_, *disk_, wals[shard].get(), *stalls_));
  }
}

shard::ShardSettings Server::shard_settings(ShardIndex shard, ShardIndex shards) const {
  const shard::ResourceLimits limits = resources_->limits();
  shard::ShardSettings of_shard;
  of_shard.shard = shard;
  of_shard.shards = shards;
  of_shard.strangers_max = strangers_max() / shards + 1;
  of_shard.has_shard_affinity = settings_.has_shard_affinity;
  of_shard.seed = random_identity();
  of_shard.secrets_key = manage::random_value<RandomKey>();
  of_shard.session = settings_.session;
  of_shard.memory_high_watermark_bytes = limits.memory_high_watermark_bytes;
  of_shard.disk_free_limit_bytes = limits.disk_free_limit_bytes;
  of_shard.identity = identity_;
  of_shard.data_directory = settings_.data_dir;
  of_shard.registry = settings_.registry;
  of_shard.registry.logins = settings_.session.logins;
  of_shard.registry.token_keys = secret_file_->in_use();
  of_shard.registry.is_on &= identity_.kind != broker::NodeKind::witness;
  of_shard.keeps_history = settings_.keeps_history;
  of_shard.controller.detector = {settings_.cluster.heartbeat_ms, settings_.cluster.down_after_ms};
  of_shard.controller.ended_after_ms = settings_.cluster.ended_after_s * 1000;
  of_shard.controller.status = {.version = WARREN_VERSION};
  of_shard.controller.partition = settings_.cluster.partition;
  of_shard.controller.placement = settings_.cluster.placement;
  of_shard.controller.definition_limits = settings_.definition_limits;
  of_shard.controller.definition_limits.vhost_bytes = settings_.definition_limits.vhost_bytes.value_or(
      cluster::default_vhost_bytes(limits.memory_high_watermark_bytes, shards));
  of_shard.suspended_queues = settings_.suspended_queues;
  of_shard.controller.wait_limit_ms = settings_.cluster.wait_limit_ms();
  of_shard.storage = disk_->storage_settings(shards);
  of_shard.ceilings.ready_bytes =
      std::max<std::size_t>(settings_.hot_messages_bytes / shards, of_shard.storage.chunk_bytes);
  of_shard.follow_memory(0, 0);
  return of_shard;
}

void Server::open_peers(PeerSettings link) {
  peer_driver_ = std::make_unique<PeerDriver>(identity_, std::move(link), threads_, disk_->monitor());
  admin_ = std::make_unique<NodeAdmin>(settings_, run_dir_, identity_, threads_, *peer_driver_, logins_->passwords(),
                                       process_control());
  backups_ = std::make_unique<BackupRunner>(settings_.data_dir, identity_, *disk_, threads_, *admin_,
                                            peer_driver_->peers(), *resources_);
  peer_driver_->set_admin(*admin_,
                          [this](bool serving) { asio::post(context_, [this, serving] { set_serving(serving); }); });
  for (const std::unique_ptr<ShardThread>& thread : threads_) thread->connect(*peer_driver_, *logins_);
}

ProcessControl Server::process_control() {
  ProcessControl process;
  process.stop = [this] { asio::post(context_, [this] { stop(StopReason::stopped); }); };
  process.restart = [this] { asio::post(context_, [this] { stop(StopReason::restart); }); };
  process.stop_with_error = [this](std::string why) {
    asio::post(context_, [this, why = std::move(why)] {
      if (stop_.reason) return;
      stop_.fatal_error = why;
      stop(StopReason::stopped);
    });
  };
  process.post_identity_write = [this](std::function<void()> write) {
    disk_->identity_thread().post(std::move(write));
  };
  process.is_untouched = [this] {
    return start_.has_founded && start_.file_import == FileImportState::done && gateway_ != nullptr &&
           !gateway_->has_had_changes() && std::ranges::none_of(threads_, &ShardThread::has_had_clients) &&
           admin_->node_registry().store().bytes() == 0;
  };
  process.process_status = [this] { return process_status(); };
  process.sync_latency_us = [this] { return disk_->monitor().status().sync_us; };
  process.findings = [this] {
    const auto on_disk = read_settings_();
    const access::LoginRules& rules = settings_.session.logins;
    std::set<std::string> loopback_users = rules.loopback_users;
    if (rules.guest_reach == access::GuestReach::loopback) loopback_users.insert("guest");
    return manage::ProcessFindings{
        .logged = log_writer_.problems(),
        .configuration_error = on_disk ? check_changed_tls(*on_disk, settings_) : on_disk.error(),
        .loopback_users = std::move(loopback_users),
        .secrets = secret_status(),
        .login_risks = logins_->risks()};
  };
  process.secret_status = [this] { return secret_status(); };
  process.reload_secrets = [this] { return reload_secrets(); };
  process.apply_setting = [this](const manage::SetSetting& wanted) { return resources_->apply(wanted); };
  process.run = [this](manage::ProcessCommand command, std::function<void(manage::NodeReply)> answer) {
    asio::post(context_, [this, command = std::move(command), answer = std::move(answer)] {
      asio::post(threads_.front()->context(),
                 [answer, reply = process_commands_->run(command)]() mutable { answer(std::move(reply)); });
    });
  };
  process.write_backup = [this](manage::WriteBackup request, std::function<void(manage::NodeReply)> answer) {
    backups_->start(std::move(request), [this, answer = std::move(answer)](manage::NodeReply reply) {
      asio::post(threads_.front()->context(), [answer, reply = std::move(reply)] { answer(reply); });
    });
  };
  process.on_backup_rpc = [this](std::uint64_t rpc_id, const std::string& request) {
    return backups_->on_rpc(rpc_id, request);
  };
  return process;
}

// Serves operators. If that fails, the node still serves its clients.
void Server::open_admin_interfaces(std::unique_ptr<StartupSocket> startup) {
  gateway_ = std::make_unique<AdminGateway>(*admin_, settings_.name, *logins_,
                                            LoginCookies{current_secrets(), settings_.management.login_lifetime_s},
                                            threads_.front()->context());
  control_socket_ =
      std::make_unique<ControlSocket>(context_, [this](manage::OperationRequest request, ResultHandler answer) {
        // The shard may end before it has run the request. After this error, warrenctl sends it to the next Server.
        if (stop_.reason == StopReason::restart)
          return answer(manage::AdminError{"the node is restarting", manage::kTemporary, manage::kStarting, {}});
        asio::post(threads_.front()->context(), [this, request = std::move(request), answer = std::move(answer)] {
          gateway_->on_request(request, kToolAuthor, answer);
        });
      });
  startup->keep_pid_file();
  // From here on signals wait for run().
  startup.reset();
  const std::string error = control_socket_->open(run_dir_, settings_.name);
  if (!error.empty()) log(fault_line(LastingFault::listener_failed, error));
  open_http();
}

// ---- status ----

void Server::publish_listeners() {
  threads_.front()->post_input(
      shard::SetListeners{open_listeners(settings_, *amqp_listeners_, *http_server_, registry_.get())});
}

const TlsServer* Server::tls_of(const manage::Listener& listener) const {
  if (listener.protocol == "clustering") return cluster_tls_.get();
  if (listener.protocol.ends_with(registry::kListenerSuffix)) return registry_->tls_at(listener.port);
  return listener.protocol == "amqp/ssl" ? amqp_listeners_->tls() : http_server_->tls_at(listener.port);
}

// Callable from any thread while the shards run: reads only thread-safe objects and values that do not change.
manage::ProcessStatus Server::process_status() const {
  manage::ProcessStatus status;
  status.node = settings_.name;
  status.version = WARREN_VERSION;
  status.pid = ::getpid();
  status.uptime_s = (read_clocks().instant_ms - started_ms_) / 1000;
  status.data_directory = absolute_data_dir(settings_);
  status.config_file = settings_.config_file;
  status.log_file = settings_.log.file;
  status.auth_mechanisms = settings_.session.auth_mechanisms;
  status.shards = static_cast<ShardIndex>(threads_.size());
  resources_->describe(status);
  status.sync_latency_us = disk_->monitor().status().sync_us;
  status.stalls = stalls_->counts();
  gateway_->describe(status);
  logins_->describe(status);
  http_server_->describe(status);
  if (registry_) registry_->describe(status);
  for (const cluster::ListenerInfo& listener :
       open_listeners(settings_, *amqp_listeners_, *http_server_, registry_.get()))
    status.listeners.push_back({listener.interface, listener.port, listener.protocol, listener.purpose});
  status.connection_limit = settings_.session.connection_max;
  status.has_suspended_listeners = amqp_listeners_->is_suspended();
  status.target_cluster_size = settings_.cluster.target_size;
  for (const manage::Listener& listener : status.listeners)
    if (const TlsServer* tls = tls_of(listener)) status.certificates.push_back(tls->expiries(listener));
  if (start_.file_import != FileImportState::done) status.waits_for = "the import of " + settings_.definitions_file;
  status.setting_notices = settings_.notices;
  status.forces_boot = settings_.cluster.forces_boot;
  if (backup_scheduler_) status.backups = backup_scheduler_->status();
  status.time_s = std::time(nullptr);
  return status;
}

// ---- run ----

void run_node(const Settings& settings, const ReadSettings& read_settings) {
  bool is_restart = false;
  do {
    Server server(settings, read_settings, is_restart);
    is_restart = server.run() == Server::StopReason::restart;
  } while (is_restart);
}

Server::StopReason Server::run() {
  if (!settings_.backups.directory.empty())
    backup_scheduler_ = std::make_unique<BackupScheduler>(
        settings_.backups, identity_.generation,
        [this](const std::string& directory) { return backups_->back_up(directory); });
  // A shard that polls must leave a core to the clients and the disk.
  const std::chrono::microseconds poll_time(threads_.size() < cores() ? settings_.poll_time_us : 0);
  for (const std::unique_ptr<ShardThread>& thread : threads_) thread->start(poll_time, [this] { on_thread_ended(); });
  resources_->start();
  if (registry_) registry_->start();
  publish_listeners();
  context_.run();
  if (registry_) registry_->join();
  for (const std::unique_ptr<ShardThread>& thread : threads_) thread->join();
  peer_driver_->stop_heartbeats();
  backup_scheduler_.reset();
  backups_.reset();
  // Finishes the work of the disk threads while the objects that wait for it exist.
  disk_.reset();
  unregister_node(run_dir_, settings_.name);
  if (!stop_.fatal_error.empty()) throw std::runtime_error(stop_.fatal_error);
  if (stop_.reason == StopReason::stopped) return StopReason::stopped;
  control_socket_->keep_pid_file();
  // The next Server begins with the settings that the process had at its start, so it must repeat the reload.
  if (has_had_sighup_) ::kill(::getpid(), SIGHUP);
  return StopReason::restart;
}

void Server::set_serving(bool on) {
  if (stop_.reason) return;
  start_.is_serving = on;
  if (on) disk_->finish_restore();
  if (on && start_.file_import != FileImportState::done) return import_files();
  if (registry_) registry_->set_serving(on);
  // A witness votes, but serves no clients.
  if (identity_.kind != broker::NodeKind::witness) {
    if (on)
      amqp_listeners_->open();
    else
      amqp_listeners_->close();
  }
  if (on && identity_.kind == broker::NodeKind::witness) notify_service_manager("READY=1");
  if (on) log_startup();
}

// Tools wait for these lines, whose words are RabbitMQ's.
void Server::log_startup() const {
  log("Starting broker... completed with 0 plugins.");
  log("Server startup complete; 0 plugins started.");
  log(fmt::format("Time to start RabbitMQ: {} ms", read_instant() - started_ms_));
}

// Clients expect the definitions of the files from their first connection on.
void Server::import_files() {
  if (start_.file_import.exchange(FileImportState::running) == FileImportState::running) return;
  asio::post(threads_.front()->context(), [this] {
    import_definitions_files(settings_, admin_->catalog(), *gateway_, [this] {
      asio::post(context_, [this] {
        start_.file_import = FileImportState::done;
        set_serving(start_.is_serving);
      });
    });
  });
}

void Server::on_signal(int signal) {
  if (signal != SIGHUP) return stop(StopReason::stopped);
  has_had_sighup_ = true;
  if (!stop_.reason) reload();
}

// Only the memory watermark, the disk limit, the log, the certificates and the cluster secret take effect now; other
// settings need a restart.
void Server::reload() {
  // READY=1 would end the start of a node that does not serve yet.
  if (start_.is_serving) notify_service_manager("RELOADING=1");
  amqp_listeners_->reload_certificates();
  http_server_->reload_certificates();
  if (registry_) registry_->reload_certificates();
  if (cluster_tls_) cluster_tls_->reload();
  asio::post(threads_.front()->context(), [this] { reload_secrets(); });
  if (const auto settings = read_settings_(); !settings) {
    log({fmt::format("configuration not reloaded: {}", settings.error()), LogLevel::error});
  } else {
    resources_->set_limits(*settings);
    log_writer_.configure(settings->log);
    log_notices(*settings);
    log("configuration reloaded: the memory watermark, disk limit and log settings are in effect");
    if (const std::vector<std::string> names = settings_awaiting_restart(settings_, *settings); !names.empty())
      log({fmt::format("changed settings that require a restart: {}", fmt::join(names, ", ")), LogLevel::notice});
  }
  if (start_.is_serving) notify_service_manager("READY=1");
}

void Server::stop(StopReason reason) {
  if (stop_.reason == StopReason::stopped) return;
  if (reason == StopReason::stopped) notify_service_manager("STOPPING=1");
  const bool has_begun = std::exchange(stop_.reason, reason).has_value();
  if (has_begun) return;
  log("stopping: closing connections");
  // Operators that connect again must reach the restarted process, if there is one.
  control_socket_->close();
  http_server_->close();
  amqp_listeners_->close();
  resources_->stop();
  backups_->stop();
  for (const std::unique_ptr<ShardThread>& thread : threads_) thread->shut_down();
  // After the shards, so that the instances of its clients get the grace period.
  if (registry_) registry_->set_serving(false);
  shutdown_timer_.expires_after(kShutdownTimeout);
  shutdown_timer_.async_wait([this](error_code error) {
    if (error) return;
    for (const std::unique_ptr<ShardThread>& thread : threads_) thread->abort();
  });
}

void Server::on_thread_ended() {
  asio::post(context_, [this] {
    // The controller's shard is the first to end.
    if (++stop_.ended_threads == 1)
      for (const std::unique_ptr<ShardThread>& thread : threads_) thread->on_controller_shard_ended();
    if (stop_.ended_threads < threads_.size()) return;
    // Responses to operators are still sent. Idle connections are not waited for.
    shutdown_timer_.expires_after(kLastResponsesDelay);
    shutdown_timer_.async_wait([this](error_code) { context_.stop(); });
  });
}

}  // namespace warren::server
