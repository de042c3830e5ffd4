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
// Returns the seeds from a configured list or a StatefulSet. Empty for other discovery backends, and for a pod whose
// name has no ordinal.
std::vector<std::string> listed_seeds(const Settings& settings);
// Returns the port for a seed that specifies none and is not a node on this host.
std::uint16_t default_seed_port(const ClusterSettings& settings);

// Periodically resolves cluster_formation.dns.hostname, without blocking.
class DnsSeeds {
 public:
  // Receives "ADDRESS:PORT" for each resolved address, in ascending order. Not called when a lookup fails.
  using Handler = std::function<void(std::vector<std::string>)>;

  // Requires: the settings and the executor's context outlive this.
  DnsSeeds(boost::asio::any_io_executor executor, const ClusterSettings& settings, Instant interval_ms,
           Handler on_seeds);
  DnsSeeds(const DnsSeeds&) = delete;
  ~DnsSeeds();

  // Starts a lookup if seeds come from DNS, no lookup is running, and the last one began at least an interval ago.
  void refresh(Instant now);

 private:
  const boost::asio::any_io_executor executor_;
  const ClusterSettings& settings_;
  const Instant interval_ms_;
  const Handler on_seeds_;
  std::shared_ptr<Lookup> lookup_;  // the running DNS lookup, or null
  Instant next_at_ = 0;
};

}  // namespace warren::server
