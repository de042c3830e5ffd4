#include "server/membership/cluster_entry.hpp"

#include <fmt/core.h>
#include <unistd.h>

#include <boost/asio/ip/v6_only.hpp>
#include <chrono>
#include <optional>
#include <stdexcept>
#include <utility>

#include "server/clocks.hpp"
#include "server/membership/cluster_search_driver.hpp"
#include "server/membership/identity_file.hpp"
#include "server/membership/local_discovery.hpp"
#include "server/resources/host_resources.hpp"

namespace warren::server {

using boost::system::error_code;

namespace {

void write_or_throw(const Settings& settings, const cluster::StoredIdentity& identity) {
  if (const Result<Done, std::string> written = write_identity(settings.data_dir, identity); !written)
    throw std::runtime_error(written.error());
}

}  // namespace

ClusterEntry::ClusterEntry(boost::asio::io_context& context, Settings& settings, std::string run_dir, PeerIdentity self,
                           bool is_restart)
    : settings_(settings), run_dir_(std::move(run_dir)), self_(std::move(self)), reserved_port_(context) {
  std::optional<IdentityOnDisk> stored = read_identity(settings_.data_dir);
  if (stored && stored->identity.cluster_port != 0 && !settings_.cluster.port_given)
    settings_.cluster.port = stored->identity.cluster_port;  // peers look for this node there
  // A broker that was stopped for a change of membership stays stopped only until its process ends.
  if (stored && !stored->identity.serves && !is_restart) {
    stored->identity.serves = true;
    write_or_throw(settings_, *stored);
  }
  choose_port();
}

// Chooses the port unless the operator did.
void ClusterEntry::choose_port() {
  if (settings_.cluster.port_given && !settings_.port_auto) return;
  error_code error;
  const boost::asio::ip::address any = boost::asio::ip::make_address(settings_.cluster.listen_address, error);
  boost::asio::ip::tcp::endpoint wanted(any, settings_.cluster.port);
  for (const std::uint16_t port : {settings_.cluster.port, std::uint16_t{0}}) {
    if (port != 0 && !port_claim_.claim(port)) continue;
    wanted.port(port);
    reserved_port_.close(error);
    reserved_port_.open(wanted.protocol(), error);
    reserved_port_.set_option(boost::asio::ip::tcp::acceptor::reuse_address(true), error);
    if (wanted.address().is_v6()) reserved_port_.set_option(boost::asio::ip::v6_only(false), error);
    reserved_port_.bind(wanted, error);
    if (!error) reserved_port_.listen(1, error);
    if (error) continue;
    settings_.cluster.port = reserved_port_.local_endpoint().port();
    return;
  }
}

void ClusterEntry::publish_address(StartupSocket& startup) const {
  const auto exit_lock = startup.defer_exit();
  register_node(run_dir_, {settings_.name, settings_.session.cluster_name, cluster::host_of_node(settings_.name),
                           settings_.cluster.port, ::getpid()});
}

PeerSettings ClusterEntry::peer_settings(std::uint64_t incarnation) {
  error_code ignored;
  reserved_port_.close(ignored);
  PeerSettings link;
  link.identity = self_;
  link.listen_address = settings_.cluster.listen_address;
  link.port = settings_.cluster.port;
  link.incarnation = incarnation;
  link.heartbeat = std::chrono::milliseconds(settings_.cluster.heartbeat_ms);
  return link;
}

cluster::NodeIdentity ClusterEntry::find_identity(bool is_new, StartupSocket& startup) {
  cluster::NodeIdentity identity;
  if (const std::optional<IdentityOnDisk> stored = read_identity(settings_.data_dir)) {
    identity = stored_identity(*stored);
  } else {
    const bool seeks =
        is_new && (settings_.cluster.name_given || seed_source(settings_.cluster) != cluster::SeedSource::local);
    identity = seeks ? find_cluster(startup) : cluster::founder_identity(settings_.name, random_identity());
    identity.cluster_port = settings_.cluster.port;
    write_or_throw(settings_, {identity});
  }
  identity.host = cluster::host_of_node(identity.name);
  identity.cluster_port = settings_.cluster.port;
  identity.incarnation = random_identity();
  identity.boot_id = boot_id();
  identity.started_at_ms = read_clocks().wall_ms();
  identity.zone = settings_.cluster.zone;
  return identity;
}

cluster::NodeIdentity ClusterEntry::stored_identity(const cluster::StoredIdentity& stored) const {
  if (stored.identity.name != settings_.name)
    throw std::runtime_error(
        fmt::format("the data directory {} belongs to node {}: use --name {}, or another --data-dir",
                    settings_.data_dir, stored.identity.name, stored.identity.name));
  return stored.identity;
}

// Chooses another port if another program has taken it meanwhile.
cluster::NodeIdentity ClusterEntry::find_cluster(StartupSocket& startup) {
  constexpr int kAttempts = 4;
  if (seed_source(settings_.cluster) == cluster::SeedSource::list && listed_seeds(settings_).empty())
    throw std::runtime_error(no_ordinal_text(settings_.name));
  publish_address(startup);
  std::optional<ClusterSearchDriver> search;
  for (int attempt = 1; !search; ++attempt) try {
      search.emplace(settings_, peer_settings(random_identity()), run_dir_, startup);
    } catch (const std::runtime_error&) {
      if (attempt == kAttempts || (settings_.cluster.port_given && !settings_.port_auto)) throw;
      choose_port();
      publish_address(startup);
    }
  cluster::NodeIdentity identity = search->run();
  identity.serves = startup.end_search();
  return identity;
}

}  // namespace warren::server
