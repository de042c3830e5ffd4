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

// Used while the process starts. Requires: the constructor's references outlive it.
class ClusterEntry {
 public:
  // Chooses the cluster port, and sets it in `settings`. Functions throw std::runtime_error with a message for the
  // operator. `is_restart`: see Server.
  ClusterEntry(boost::asio::io_context& context, Settings& settings, std::string run_dir, PeerIdentity self,
               bool is_restart);

  // Returns the node's identity. `is_new`: the data directory is empty.
  cluster::NodeIdentity find_identity(bool is_new, StartupSocket& startup);
  // Returns the peer settings, and releases the reserved port so that the caller can listen on it.
  PeerSettings peer_settings(std::uint64_t incarnation);
  // Publishes the address for other nodes of this machine.
  void publish_address(StartupSocket& startup) const;

 private:
  void choose_port();
  cluster::NodeIdentity stored_identity(const cluster::StoredIdentity& stored) const;
  cluster::NodeIdentity find_cluster(StartupSocket& startup);

  Settings& settings_;
  const std::string run_dir_;
  const PeerIdentity self_;
  boost::asio::ip::tcp::acceptor reserved_port_;  // held so that nodes starting at the same time choose different ports
  PortClaim port_claim_;                          // covers the gaps between two listeners on that port
};

}  // namespace warren::server
