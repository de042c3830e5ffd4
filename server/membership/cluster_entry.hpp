// Determines this process's node identity: the one stored in the data directory, or a new one after finding a cluster.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <cstdint>
#include <memory>
#include <string>

#include "cluster/membership/membership_io.hpp"
#include "server/admin/startup_socket.hpp"
#include "server/peers/types.hpp"
#include "server/settings/settings.hpp"
#include "server/transport/port_claim.hpp"

namespace warren::server {

// Finds the node's identity and cluster port at startup. Requires: the constructor's references outlive this object.
class ClusterEntry {
 public:
  // Chooses the cluster port, and sets it in `settings`. `is_restart`: this process has run a Server before. On
  // failure, the functions of this class throw std::runtime_error with a message for the operator.
  ClusterEntry(boost::asio::io_context& context, Settings& settings, std::string run_dir, PeerIdentity self,
               bool is_restart);

  // Returns the node's identity. `is_new`: the data directory is empty.
  cluster::NodeIdentity find_identity(bool is_new, StartupSocket& startup);
  // Returns the peer settings, and releases the reserved port so that the caller can listen on it.
  PeerSettings peer_settings(std::uint64_t incarnation);
  // Publishes this node's cluster address in the run directory, where other nodes on this machine find it.
  void publish_address(StartupSocket& startup) const;

 private:
  void choose_port();
  cluster::NodeIdentity stored_identity(const cluster::StoredIdentity& stored) const;
  cluster::NodeIdentity find_cluster(StartupSocket& startup);

  Settings& settings_;
  const std::string run_dir_;
  const PeerIdentity self_;
  // Keeps the cluster port bound, so that nodes that start at the same time choose different ports.
  boost::asio::ip::tcp::acceptor reserved_port_;
  PortClaim port_claim_;  // keeps the cluster port reserved while no socket is bound to it
};

}  // namespace warren::server
