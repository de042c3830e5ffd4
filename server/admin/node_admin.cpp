#include "server/admin/node_admin.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <chrono>
#include <filesystem>
#include <variant>

#include "broker/catalog/cluster_name.hpp"
#include "cluster/controller/status/alarm_text.hpp"
#include "cluster/membership/restored_member.hpp"
#include "manage/core/errors.hpp"
#include "manage/local/boot_request.hpp"
#include "manage/nodes/cluster_status.hpp"
#include "persist/disk/backup.hpp"
#include "server/admin/offload.hpp"
#include "server/admin/request_failure.hpp"
#include "server/admin/task_connection.hpp"
#include "server/clocks.hpp"
#include "server/log.hpp"
#include "server/membership/cluster_search_driver.hpp"
#include "server/membership/identity_file.hpp"
#include "server/membership/local_discovery.hpp"
#include "server/shard_thread.hpp"

namespace warren::server {

using manage::admin_error;

namespace {

constexpr Instant kSeedLookupInterval_ms = 5000;
// Longer than a Refusal is remembered, so that a single one never ends the process.
constexpr Instant kSecondProcessEndsAfter_ms = 6000;

cluster::NodeIdentity with_port(cluster::NodeIdentity identity, std::uint16_t port) {
  identity.cluster_port = port;
  return identity;
}

void log_identity_error(const std::string& error) {
  if (!error.empty()) log({"controller: " + error, LogLevel::warning});
}

std::optional<cluster::ForcedBoot> requested_boot(const Settings& settings) {
  using cluster::ForcedBoot;
  const std::optional<manage::BootRequest> request = manage::read_boot_request(settings.data_dir);
  if (!request && !settings.cluster.forces_boot) return std::nullopt;
  if (!request) return ForcedBoot(ForcedBoot::kWaitAtEveryStart_ms, {});
  std::vector<broker::RemoveNode> removals;
  for (const manage::ForgottenNode& node : request->forgotten) removals.push_back({node.id, node.incarnation});
  return ForcedBoot(ForcedBoot::kWait_ms, std::move(removals));
}

manage::NodeReply import_reply(const manage::ImportRun& run, bool returns_counts) {
  if (!run.error().empty()) return manage::AdminError{run.error(), manage::kUnavailable, "import_failed", {}};
  if (returns_counts) return manage::JsonReply{run.report().to_map()};
  const std::vector<std::string> warnings = run.report().warnings();
  if (warnings.empty()) return Done{};
  return manage::JsonReply{JsonMap{{manage::kWarnings, JsonList(warnings.begin(), warnings.end())}}};
}

}  // namespace

NodeAdmin::NodeAdmin(const Settings& settings, std::string run_dir, const cluster::NodeIdentity& identity,
                     const std::vector<std::unique_ptr<ShardThread>>& threads, PeerDriver& peer_driver,
                     PasswordHasher& passwords, ProcessControl process)
    : settings_(settings),
      run_dir_(std::move(run_dir)),
      identity_(with_port(identity, peer_driver.port())),
      threads_(threads),
      peer_driver_(peer_driver),
      passwords_(passwords),
      process_(std::move(process)),
      forwarder_(peer_driver.peers(), threads_.front()->context()),
      registry_calls_([this](registry::Request request) {
        shard::RegistryInputs one;
        one.inputs.emplace_back(std::move(request));
        threads_.front()->post_input(std::move(one));
      }),
      links_(*threads.front(), identity, settings.session.cluster_name, settings.session.max_message_size,
             settings.link_tls),
      operations_(identity_, random_identity()),
      forced_boot_(requested_boot(settings)),
      membership_check_(identity_, listed_seeds(settings)),
      dns_seeds_(threads_.front()->context().get_executor(), settings.cluster, kSeedLookupInterval_ms,
                 [this](std::vector<std::string> seeds) { membership_check_.set_seeds(std::move(seeds)); }),
      formation_service_(identity_),
      check_timer_(threads_.front()->context()) {
  schedule_check();
}

const shard::Shard& NodeAdmin::shard() const { return threads_.front()->shard(); }

const broker::Catalog& NodeAdmin::catalog() const { return shard().catalog(); }

cluster::MembershipView NodeAdmin::view() const {
  return {identity_, catalog(), *shard().controller(), identity_.is_provisional && process_.is_untouched(),
          !node_registry().store().values().all().empty()};
}

manage::NodeCondition NodeAdmin::condition() const {
  const cluster::MembershipView cluster = view();
  return {cluster.waits_for(), cluster.no_majority(), cluster.unreachable_peers(), shard().blocking_alarms(),
          operations_.is_decommissioned()};
}

// ---- commands ----

void NodeAdmin::run(manage::NodeCommand request, access::PrincipalPtr user, ReplyHandler answer) {
  Requester from{std::move(user), std::move(answer)};
  std::visit([&](auto& any) { on(any, from); }, request);
}

void NodeAdmin::run(manage::AmqpTask task, const manage::RequestUser& user, std::string vhost,
                    std::function<void(manage::AmqpTaskResult)> done) {
  if (!app_running()) return done(manage::AmqpFailure{0, "the broker is not running"});
  run_task(*threads_.back(), threads_.front()->context(), std::move(task), user, std::move(vhost), std::move(done));
}

void NodeAdmin::forward(const manage::OperationRequest& request, ResultHandler answer) {
  const broker::NodeDefinition* member = catalog().find_node(request.node);
  forwarder_.forward(request,
                     member == nullptr ? resolve_seed(request.node, run_dir_, default_seed_port(settings_.cluster))
                                       : cluster::SeedAddress{member->host, member->cluster_port},
                     std::move(answer));
}

std::uint64_t NodeAdmin::hold(Requester from) {
  WARREN_CHECK(from.user != nullptr, "the node makes its own requests as the operator");
  pending_replies_[++last_id_] = std::move(from);
  return last_id_;
}

void NodeAdmin::reply(std::uint64_t request, manage::NodeReply reply) {
  const auto found = pending_replies_.find(request);
  if (found == pending_replies_.end()) return;
  const ReplyHandler answer = std::move(found->second.answer);
  pending_replies_.erase(found);
  answer(std::move(reply));
}

void NodeAdmin::propose(std::uint64_t request, broker::Command command) {
  if (settings_.has_slow_password_hashes && fast_hash_in(command) != nullptr)
    return propose_with_slow_hash(request, std::move(command));
  const auto held = pending_replies_.find(request);
  const bool has_user = held != pending_replies_.end() && !held->second.is_broker;
  std::string user(has_user ? held->second.user->name() : std::string_view());
  if (const std::string warning = manage::warning_about(command); !warning.empty())
    log({"admin: " + warning, LogLevel::warning});
  threads_.front()->run_input(shard::AdminProposal{request, std::move(user), std::move(command), has_user});
}

void NodeAdmin::on_replies(std::vector<cluster::AdminReply>& replies) {
  for (cluster::AdminReply& admin_reply : replies)
    reply(admin_reply.request_id,
          admin_reply.error ? manage::NodeReply(*std::move(admin_reply.error)) : manage::NodeReply(Done{}));
}

void NodeAdmin::on(manage::ChangeCatalog& request, Requester& from) {
  propose(hold(std::move(from)), std::move(request.command));
}

void NodeAdmin::on(manage::ChangeCatalogTogether& request, Requester& from) {
  // Null until the reply.
  const auto errors = std::make_shared<JsonList>(request.commands.size());
  if (errors->empty()) return from.answer(manage::JsonReply{*errors});
  for (std::size_t i = 0; i < request.commands.size(); ++i) {
    const auto on_reply = [errors, i, answer = from.answer](const manage::NodeReply& reply) {
      const auto* error = std::get_if<broker::ClientError>(&reply);
      (*errors)[i] = error == nullptr ? std::string() : error->text;
      if (std::ranges::none_of(*errors, &JsonValue::is_null)) answer(manage::JsonReply{*errors});
    };
    propose(hold({from.user, on_reply}), std::move(request.commands[i]));
  }
}

void NodeAdmin::on(manage::ImportDefinitions& request, Requester& from) {
  manage::ImportPlacement placement{identity_.self, static_cast<ShardIndex>(threads_.size()),
                                    settings_.session.queue_master_locator, settings_.session.queue_defaults};
  // Clients of the HTTP API and load_definitions do not see the report.
  for (const std::string& warning : request.report.warnings()) log({"admin: import: " + warning, LogLevel::warning});
  manage::ImportRun run(std::move(request.commands), std::move(placement), random_identity(),
                        std::move(request.report));
  continue_import(std::make_shared<Import>(
      Import{std::move(run), std::move(from), std::move(request.registry_calls), request.returns_counts}));
}

void NodeAdmin::on(manage::ImportFile& request, Requester& from) {
  from.is_broker = request.is_from_configuration;
  // Only a local user can get permissions in a vhost that it creates.
  const std::string_view creator = from.user->has_catalog_permissions() ? from.user->name() : std::string_view();
  const manage::ImportContext context{catalog(),        request.salt,        request.vhost, creator,
                                      &node_registry(), request.is_balanced, rules()};
  const auto reader = std::make_shared<manage::ImportReader>(std::move(request.json), context);
  offload(
      threads_.front()->context().get_executor(), [reader] { reader->parse(); },
      [this, reader, from, returns_counts = request.returns_counts] { continue_reading(reader, from, returns_counts); },
      [from](std::string_view description) { from.answer(failure_by_exception(description)); });
}

void NodeAdmin::continue_reading(std::shared_ptr<manage::ImportReader> reader, Requester from, bool returns_counts) {
  if (reader->step())
    return boost::asio::post(threads_.front()->context(),
                             [this, reader, from = std::move(from), returns_counts]() mutable {
                               continue_reading(std::move(reader), std::move(from), returns_counts);
                             });
  const auto import = std::make_shared<manage::ImportDefinitions>();
  import->report = reader->take_report();
  import->returns_counts = returns_counts;
  import->registry_calls = reader->take_registry_calls();
  offload_if(
      true, threads_.front()->context().get_executor(), [reader] { return reader->take_result(); },
      [this, import, from](Result<std::vector<manage::ImportCommand>, std::string> commands) mutable {
        if (!commands)
          return from.answer(manage::AdminError{commands.error(), manage::kDataError, "invalid_definitions", {}});
        import->commands = std::move(*commands);
        on(*import, from);
      },
      [from](std::string_view description) { from.answer(failure_by_exception(description)); });
}

void NodeAdmin::continue_import(const std::shared_ptr<Import>& import) {
  // Replies to commands that need no sync come at once, and this thread would do nothing else until the last one.
  constexpr std::size_t kCallsPerTurnMax = 64;
  if (import->calls_in_turn++ == 0)
    boost::asio::post(threads_.front()->context(), [this, import] {
      import->calls_in_turn = 0;
      if (import->from.answer && !import->run.is_waiting()) continue_import(import);
    });
  if (import->calls_in_turn > kCallsPerTurnMax) return;
  for (broker::Command& command : import->run.take(catalog()))
    propose(hold({import->from.user,
                  [this, import](const manage::NodeReply& reply) {
                    const auto* error = std::get_if<broker::ClientError>(&reply);
                    import->run.on_reply(error == nullptr ? std::nullopt : std::optional(*error));
                    continue_import(import);
                  },
                  import->from.is_broker}),
            std::move(command));
  if (!import->run.is_finished() || !import->from.answer) return;
  const ReplyHandler answer = std::exchange(import->from.answer, nullptr);
  if (import->run.has_stopped()) return answer(import_reply(import->run, import->returns_counts));
  registry_calls_.run_all(std::move(import->registry_calls), [import, answer](const registry::MaybeError& error) {
    if (error) import->run.fail(error->text);
    answer(import_reply(import->run, import->returns_counts));
  });
}

void NodeAdmin::on(manage::StopProcess&, Requester& from) {
  from.answer(Done{});
  process_.stop();
}

void NodeAdmin::on(manage::ForceBoot&, Requester& from) {
  if (app_running() && view().controller().is_majority_reachable()) return from.answer(manage::app_must_stop());
  if (std::string refusal = view().force_boot_refusal(); !refusal.empty())
    return from.answer(manage::AdminError{std::move(refusal), manage::kUnavailable, "no_definitions", {}});
  const bool is_disc = view().kind() == broker::NodeKind::disc;
  force_recovery();
  if (is_disc) return from.answer(Done{});
  conversion_ = hold(std::move(from));
}

void NodeAdmin::force_recovery() {
  restore_.is_forced = true;
  threads_.front()->run_input(shard::ForceRecovery{});
}

void NodeAdmin::continue_forced_boot() {
  cluster::ForcedBootEffects effects;
  forced_boot_->step(view(), read_clocks().instant_ms, effects);
  for (const LogLine& line : effects.log) log(line);
  if (effects.force_recovery) force_recovery();
  for (const broker::RemoveNode& removal : effects.removals)
    run(manage::ChangeCatalog{removal}, access::Principal::of_operator(), [](const manage::NodeReply& reply) {
      if (const auto* error = std::get_if<broker::ClientError>(&reply))
        log({"controller: forget_cluster_node --offline has failed: " + error->text, LogLevel::error});
    });
  if (!effects.is_finished) return;
  forced_boot_.reset();
  manage::remove_boot_request(settings_.data_dir);
}

void NodeAdmin::store_identity(std::function<Result<Done, std::string>()> write,
                               std::function<void(const std::string& error)> done) {
  process_.post_identity_write([this, write = std::move(write), done = std::move(done)] {
    const Result<Done, std::string> stored = write();
    boost::asio::post(threads_.front()->context(),
                      [done, error = stored ? std::string() : stored.error()] { done(error); });
  });
}

void NodeAdmin::on_first_peers(const std::vector<broker::NodeDefinition>& peers) {
  store_identity([this, peers] { return write_first_peers(settings_.data_dir, peers); }, log_identity_error);
}

// A node leads only after its log is durable, and with it the definitions.
void NodeAdmin::finish_conversion() {
  if (view().kind() != broker::NodeKind::disc || !view().controller().view().is_leader()) return;
  const std::uint64_t request = std::exchange(conversion_, 0);
  const auto on_stored = [this, request](const std::string& error) {
    if (!error.empty()) return reply(request, manage::AdminError{error, manage::kUnavailable, "failed", {}});
    const std::string text = fmt::format("node {} is now a disc node and has stored the definitions", identity_.name);
    log({"controller: " + text, LogLevel::warning});
    reply(request, text);
  };
  store_identity([this] { return write_disc_identity(settings_.data_dir); }, on_stored);
}

void NodeAdmin::on(manage::SetMaintenance& request, Requester& from) {
  if (!view().controller().serves()) return from.answer(manage::app_must_run());
  propose(hold(std::move(from)), broker::SetDraining{identity_.self, request.on, identity_.incarnation});
}

void NodeAdmin::on(manage::SetSetting& request, Requester& from) {
  const Result<Done, std::string> set = process_.apply_setting(request);
  if (set) return from.answer(Done{});
  from.answer(manage::AdminError{set.error(), manage::kDataError, "bad_argument", {}});
}

manage::ClusterStatus NodeAdmin::cluster_status() const {
  manage::ClusterStatus status =
      manage::cluster_status(view(), membership_check_.has_lost_majority(read_clocks().instant_ms));
  status.cluster_name = broker::cluster_name_of(view().catalog(), settings_.session.cluster_name);
  if (status.cluster_name.empty()) status.cluster_name = identity_.name;
  for (manage::MemberStatus& member : status.members) {
    if (const auto refusal = peer_driver_.peers().refusal(member.name)) member.refusal = refusal->text;
    // The controller learns it from the heartbeat thread, which a single node does not have.
    if (member.name == identity_.name) member.sync_latency_us = process_.sync_latency_us();
  }
  return status;
}

manage::ProcessStatus NodeAdmin::process_status() const {
  manage::ProcessStatus status = process_.process_status();
  const broker::NodeDefinition* self = catalog().node(identity_.self);
  if (!app_running()) status.waits_for = view().waits_for();
  if (is_restoring())
    status.waits_for =
        cluster::restored_member_waits_for(catalog(), cluster::hand_over_roles(catalog(), identity_.self));
  status.app_running = app_running() && status.waits_for.empty();
  status.is_joining = view().is_joining();
  status.paused = view().controller().is_paused();
  status.draining = self != nullptr && self->draining;
  status.health = manage::health_of(self);
  status.alarms = cluster::alarm_names(shard().own_alarms());
  status.queues = catalog().queue_count();
  catalog().for_each_vhost([&](const broker::VhostDefinition&) { ++status.vhosts; });
  return status;
}

// ---- membership ----

void NodeAdmin::step(const cluster::MembershipInput& input) {
  cluster::MembershipEffects effects;
  operations_.step(input, view(), effects);
  apply_effects(std::move(effects));
}

void NodeAdmin::apply_effects(cluster::MembershipEffects effects) {
  if (effects.may_have_left) {
    // Other nodes and operators may rely on the flag, so calls and replies wait until it is durable.
    auto on_stored = [this, calls = std::exchange(effects.calls, {}),
                      replies = std::exchange(effects.replies, {})](const std::string& error) {
      log_identity_error(error);
      send(calls, replies);
    };
    store_identity([this, flag = *effects.may_have_left] { return write_may_have_left(settings_.data_dir, flag); },
                   std::move(on_stored));
  }
  if (effects.store)
    store_identity([this, identity = *effects.store] { return write_identity(settings_.data_dir, identity); },
                   [this](const std::string& error) { step(cluster::IdentityStored{error}); });
  if (effects.restart) {
    forwarder_.on_restart();
    process_.restart();
  }
  if (!effects.removed_by.empty()) {
    const std::string directory = absolute_data_dir(settings_);
    // A node that has applied its own removal has deleted its queues.
    const bool has_queues = catalog().node(identity_.self) != nullptr;
    process_.stop_with_error(fmt::format(
        "node {} was removed from its cluster, according to node {}. To rejoin as a new node, move its "
        "data directory {} elsewhere and start the node{}",
        identity_.name, effects.removed_by, directory,
        has_queues ? ". If it held the only replica of a queue, the messages are still in that directory" : ""));
  }
  if (effects.has_left)
    log({fmt::format("controller: node {} has left its cluster, but the command that removed it did not complete; run "
                     "'join_cluster' again, or 'stop_app' and 'reset'",
                     identity_.name),
         LogLevel::error});
  if (effects.is_decommissioned)
    log({fmt::format("placement: node {} has been decommissioned and has stopped its broker. You can shut it "
                     "down or join it to a cluster",
                     identity_.name),
         LogLevel::notice});
  if (effects.set_serving) {
    threads_.front()->run_input(shard::SetServing{*effects.set_serving});
    step(cluster::ServingChanged{shard().serving()});
  }
  if (effects.find_empty_queues_of) find_empty_queues(effects.find_empty_queues_of);
  if (effects.force_recovery) force_recovery();
  for (cluster::OperatorProposal& proposal : effects.proposals) propose(proposal.request, std::move(proposal.command));
  send(std::move(effects.calls), std::move(effects.replies));
}

void NodeAdmin::send(std::vector<cluster::RpcCall> calls, std::vector<cluster::OperatorReply> replies) {
  for (cluster::RpcCall& call : calls)
    send_call(peer_driver_.peers(), run_dir_, settings_.cluster, std::move(call),
              [this](const cluster::RpcResult& result) { step(result); });
  for (cluster::OperatorReply& one : replies) reply_to_operator(std::move(one));
}

void NodeAdmin::reply_to_operator(cluster::OperatorReply one) {
  if (std::holds_alternative<Done>(one.reply)) return reply(one.request, Done{});
  if (auto* text = std::get_if<std::string>(&one.reply)) return reply(one.request, std::move(*text));
  const auto& failure = std::get<cluster::MembershipFailure>(one.reply);
  manage::AdminError error = manage::admin_error(failure);
  if (failure.queues.empty() || failure.node != identity_.name) return reply(one.request, std::move(error));
  // Only this node knows how many messages its queues have.
  run_local({manage::QueryKind::queues, "", {"vhost", "name", "messages"}},
            [this, request = one.request, error = std::move(error)](const manage::Rows& rows) mutable {
              manage::add_message_counts(error.details.get_array(), rows);
              reply(request, std::move(error));
            });
}

bool NodeAdmin::is_restoring() const {
  std::error_code ignored;
  return !view().controller().serves() &&
         std::filesystem::exists(std::filesystem::path(settings_.data_dir) / persist::kRestoredMarker, ignored);
}

void NodeAdmin::continue_restore() {
  const cluster::ClusterView cluster = view().controller().view();
  const bool is_admitted =
      cluster.is_voter() && cluster.raft.leader && cluster.raft.configuration == cluster.applied_configuration;
  if (!is_admitted || cluster.raft.applied != cluster.raft.commit || !pending_replies_.empty()) return;
  cluster::RoleHandover handover = cluster::hand_over_roles(catalog(), identity_.self);
  if (handover.is_complete || restore_.is_forced) return threads_.front()->run_input(shard::SetServing{true});
  if (handover.commands.empty() && !std::exchange(restore_.has_logged_wait, true))
    log({"recovery: this node is waiting for " + cluster::restored_member_waits_for(catalog(), handover),
         LogLevel::warning});
  for (broker::Command& command : handover.commands)
    run(manage::ChangeCatalog{std::move(command)}, access::Principal::of_operator(), [](const manage::NodeReply&) {});
}

// A clone that kept trying would replace the real node at that node's next pause, with outdated replicas of its queues.
void NodeAdmin::stop_if_second_process(Instant now) {
  const std::vector<broker::NodeDefinition> peers = view().controller().peers();
  const auto refusing = std::ranges::find_if(peers, [this](const broker::NodeDefinition& peer) {
    const std::optional<cluster::PeerError> refusal = peer_driver_.peers().refusal(peer.name);
    return refusal && refusal->kind == cluster::PeerError::Kind::second_process;
  });
  const bool is_refused = refusing != peers.end() && !view().controller().view().has_registered();
  refused_since_ = is_refused ? std::min(refused_since_, now) : kNever;
  if (!is_refused || now < refused_since_ + kSecondProcessEndsAfter_ms) return;
  process_.stop_with_error(
      fmt::format("node {} is already running on another host, according to node {}. If this machine is a clone, "
                  "give it a different node name and an empty data directory",
                  identity_.name, refusing->name));
}

void NodeAdmin::schedule_check() {
  check_timer_.expires_after(std::chrono::milliseconds(cluster::MembershipCheck::kInterval_ms));
  check_timer_.async_wait([this](boost::system::error_code error) {
    if (error) return;
    if (identity_.is_provisional && !view().is_clustered()) dns_seeds_.refresh(read_clocks().instant_ms);
    cluster::MembershipCheckEffects effects;
    membership_check_.step(view(), read_clocks().instant_ms, effects, forced_boot_ && !forced_boot_->is_refused());
    apply_effects(std::move(effects));
    step(cluster::CheckWaiting{read_clocks().instant_ms});
    stop_if_second_process(read_clocks().instant_ms);
    if (forced_boot_) continue_forced_boot();
    if (is_restoring()) continue_restore();
    if (conversion_ != 0) finish_conversion();
    schedule_check();
  });
}

void NodeAdmin::apply_effects(cluster::MembershipCheckEffects effects) {
  for (const LogLine& line : effects.log) log(line);
  for (cluster::RpcCall& call : effects.calls)
    send_call(peer_driver_.peers(), run_dir_, settings_.cluster, std::move(call),
              [this](const cluster::RpcResult& result) {
                cluster::MembershipCheckEffects more;
                membership_check_.on_result(result, view(), more);
                apply_effects(std::move(more));
              });
  for (std::string& node : effects.removed_by) step(cluster::RemovedFromCluster{std::move(node)});
  if (effects.has_found_cluster) step(cluster::ClusterFound{});
}

void NodeAdmin::apply_effects(cluster::FormationServiceEffects effects) {
  for (const LogLine& line : effects.log) log(line);
  for (const auto& reply : effects.replies) peer_driver_.peers().reply(reply.rpc_id, reply.response);
  for (auto& proposal : effects.proposals)
    propose(hold({access::Principal::of_operator(),
                  [this, rpc_id = proposal.rpc_id](const manage::NodeReply& reply) {
                    const auto* error = std::get_if<broker::ClientError>(&reply);
                    cluster::FormationServiceEffects more;
                    formation_service_.on_proposal_result(rpc_id, error == nullptr ? std::string() : error->text, more);
                    apply_effects(std::move(more));
                  }}),
            std::move(proposal.command));
}

bool NodeAdmin::on_rpc(std::uint64_t rpc_id, const std::string& request) {
  cluster::FormationServiceEffects effects;
  if (formation_service_.on_request(rpc_id, request, view(), effects)) {
    apply_effects(std::move(effects));
    return true;
  }
  return forwarder_.on_rpc(rpc_id, request) || process_.on_backup_rpc(rpc_id, request) || on_query(rpc_id, request);
}

}  // namespace warren::server
