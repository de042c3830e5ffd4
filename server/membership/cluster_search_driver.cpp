#include "server/membership/cluster_search_driver.hpp"

#include <fmt/core.h>

#include <chrono>
#include <stdexcept>
#include <utility>

#include "server/clocks.hpp"
#include "server/log.hpp"
#include "server/membership/identity_file.hpp"
#include "server/membership/local_discovery.hpp"
#include "server/service_manager.hpp"

namespace warren::server {
namespace {

constexpr Instant kNotifyInterval_ms = 10'000;
constexpr Instant kLookupInterval_ms = 500;
constexpr Instant kSlowAfter_ms = 5000;
constexpr Instant kSlowInterval_ms = 100;

Instant clock_ms() { return read_clocks().instant_ms; }

std::uint64_t wall_us() {
  using namespace std::chrono;
  return static_cast<std::uint64_t>(duration_cast<microseconds>(system_clock::now().time_since_epoch()).count());
}

cluster::ClusterSearchSettings search_settings(const Settings& settings) {
  cluster::ClusterSearchSettings search;
  search.name = settings.name;
  search.kind = settings.cluster.kind;
  search.cluster_port = settings.cluster.port;
  search.source = seed_source(settings.cluster);
  search.seeds = listed_seeds(settings);
  search.incarnation = random_identity();
  search.started_at = wall_us();
  search.generation = random_identity();
  return search;
}

}  // namespace

void send_call(PeerNetwork& peers, const std::string& run_dir, const ClusterSettings& settings, cluster::RpcCall call,
               std::function<void(const cluster::RpcResult&)> on_result) {
  const cluster::SeedAddress to = resolve_seed(call.to, run_dir, default_seed_port(settings));
  peers.call(to.host, to.port, std::move(call.request), call.timeout_ms,
             [number = call.call, on_result = std::move(on_result)](RpcOutcome response) {
               if (response) return on_result({number, true, std::move(*response)});
               on_result({number, false, std::move(response.error().text), response.error().kind});
             });
}

ClusterSearchDriver::ClusterSearchDriver(const Settings& settings, const PeerSettings& link, std::string run_dir,
                                         StartupSocket& startup)
    : settings_(settings),
      run_dir_(std::move(run_dir)),
      startup_socket_(startup),
      search_(search_settings(settings), clock_ms()),
      dns_seeds_(context_.get_executor(), settings.cluster, kLookupInterval_ms,
                 [this](const std::vector<std::string>& seeds) { search_.set_seeds(seeds, clock_ms()); }),
      peers_({&context_}, link, events()),
      started_at_(clock_ms()) {}

ClusterSearchDriver::~ClusterSearchDriver() {
  peers_.close();
  context_.poll();
}

PeerEvents ClusterSearchDriver::events() {
  PeerEvents events;
  events.on_control = [](NodeId, std::string) {};
  events.on_batch = [](NodeId, ShardIndex, shard::ShardBatch) {};
  events.on_reset = [](NodeId, ShardIndex, bool) {};
  events.on_port_refused = [](NodeId, std::uint64_t) {};
  events.on_connected = [](NodeId, std::uint64_t) {};
  events.log = [](const LogLine& line) { log(line); };
  events.on_rpc = [this](std::uint64_t rpc_id, const std::string& request) {
    peers_.reply(rpc_id, search_.on_request(request));
  };
  return events;
}

void ClusterSearchDriver::update_seeds() {
  dns_seeds_.refresh(clock_ms());
  if (seed_source(settings_.cluster) != cluster::SeedSource::local) return;
  std::vector<std::string> names;
  for (const LocalNode& node : registered_nodes(run_dir_))
    if (node.cluster_name == settings_.session.cluster_name && node.name != settings_.name) names.push_back(node.name);
  search_.set_seeds(names, clock_ms());
}

cluster::NodeIdentity ClusterSearchDriver::run() {
  while (!has_ended()) {
    update_seeds();
    if (startup_socket_.is_forced()) search_.force_bootstrap();
    cluster::ClusterSearchEffects effects;
    search_.step(clock_ms(), effects);
    apply_effects(std::move(effects));
    if (has_ended()) break;
    report_status();
    const Instant interval_ms =
        clock_ms() < started_at_ + kSlowAfter_ms ? cluster::ClusterSearch::kInterval_ms : kSlowInterval_ms;
    context_.restart();
    context_.run_for(std::chrono::milliseconds(interval_ms));
  }
  if (!error_.empty()) throw std::runtime_error(error_);
  return *std::move(identity_);
}

void ClusterSearchDriver::apply_effects(cluster::ClusterSearchEffects effects) {
  for (const LogLine& line : effects.log) log(line);
  if (!effects.error.empty()) error_ = effects.error;
  if (!error_.empty()) return;
  for (cluster::RpcCall& call : effects.calls)
    send_call(peers_, run_dir_, settings_.cluster, std::move(call), [this](const cluster::RpcResult& result) {
      cluster::ClusterSearchEffects more;
      search_.on_result(result, clock_ms(), more);
      apply_effects(std::move(more));
    });
  if (effects.identity) identity_ = std::move(effects.identity);
}

void ClusterSearchDriver::report_status() {
  const Instant now = clock_ms();
  const std::string waits_for = search_.waits_for(now);
  startup_socket_.set_status(waits_for, search_.missing_seeds(now));
  if (now < notify_at_) return;
  notify_at_ = now + kNotifyInterval_ms;
  notify_service_manager(fmt::format("STATUS=Waiting for {}\nEXTEND_TIMEOUT_USEC=60000000", waits_for));
}

}  // namespace warren::server
