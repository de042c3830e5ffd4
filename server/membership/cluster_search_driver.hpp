// Runs cluster/membership/cluster_search when a new node starts.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <optional>
#include <string>

#include "cluster/membership/cluster_search.hpp"
#include "server/admin/startup_socket.hpp"
#include "server/membership/seed_discovery.hpp"
#include "server/peers/peer_network.hpp"
#include "server/settings/settings.hpp"

namespace warren::server {

// Resolves the call's address on this host, sends the request, and passes the result to `on_result`.
void send_call(PeerNetwork& peers, const std::string& run_dir, const ClusterSettings& settings, cluster::RpcCall call,
               std::function<void(const cluster::RpcResult&)> on_result);

// Performs the I/O with which a new node finds its cluster. Requires: the constructor's references outlive this object.
class ClusterSearchDriver {
 public:
  // Throws std::runtime_error with a message if the cluster port cannot be opened.
  ClusterSearchDriver(const Settings& settings, const PeerSettings& link, std::string run_dir, StartupSocket& startup);
  ~ClusterSearchDriver();

  // Blocks until this node has a cluster. Throws std::runtime_error with a message if the cluster rejects the node or
  // the configuration is wrong.
  cluster::NodeIdentity run();

 private:
  bool has_ended() const { return identity_ || !error_.empty(); }
  PeerEvents events();
  void update_seeds();
  void apply_effects(cluster::ClusterSearchEffects effects);
  void report_status();

  const Settings& settings_;
  const std::string run_dir_;
  StartupSocket& startup_socket_;
  boost::asio::io_context context_{1};
  cluster::ClusterSearch search_;
  DnsSeeds dns_seeds_;
  PeerNetwork peers_;
  const Instant started_at_;
  std::optional<cluster::NodeIdentity> identity_;  // the node's identity, once the search has succeeded
  std::string error_;                              // why the search has failed; empty if it has not
  Instant notify_at_ = 0;  // when to next notify the service manager, which would otherwise abort the start
};

}  // namespace warren::server
