// Finds the seeds of this node, by cluster_formation.peer_discovery_backend.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/time.hpp"
#include "cluster/membership/formation.hpp"
#include "server/settings/settings.hpp"
#include "server/transport/lookup.hpp"

namespace warren::server {

cluster::SeedSource seed_source(const ClusterSettings& settings);
// The seeds of a list or of a StatefulSet. Empty for the other sources, and for a pod whose name has no ordinal.
std::vector<std::string> listed_seeds(const Settings& settings);
// The port of a seed that names none and is no node of this host.
std::uint16_t default_seed_port(const ClusterSettings& settings);

// Resolves cluster_formation.dns.hostname again and again, without blocking.
class DnsSeeds {
 public:
  // Gets "ADDRESS:PORT" for each address, the lowest first. Not called when a lookup fails.
  using Handler = std::function<void(std::vector<std::string>)>;

  // Requires: the settings and the executor's context outlive this.
  DnsSeeds(boost::asio::any_io_executor executor, const ClusterSettings& settings, Instant interval_ms,
           Handler on_seeds);
  DnsSeeds(const DnsSeeds&) = delete;
  ~DnsSeeds();

  // Starts a lookup if DNS is the source of seeds and the last one is over and began an interval ago.
  void refresh(Instant now);

 private:
  const boost::asio::any_io_executor executor_;
  const ClusterSettings& settings_;
  const Instant interval_ms_;
  const Handler on_seeds_;
  std::shared_ptr<Lookup> lookup_;  // null: none runs
  Instant next_at_ = 0;
};

}  // namespace warren::server
