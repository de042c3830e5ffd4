// The connections of this node to all peers.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "server/peers/acceptor.hpp"
#include "server/peers/remote_node.hpp"
#include "server/peers/rpc.hpp"
#include "server/peers/types.hpp"

namespace warren::server {

// Lives on one io_context, whose thread must make all calls. Events are called there, never from inside a call, and in
// order for each connection.
class PeerNetwork {
 public:
  using Events = PeerEvents;

  // Throws std::runtime_error with a message if the port cannot be opened.
  PeerNetwork(boost::asio::io_context& io, PeerSettings settings, Events events);
  PeerNetwork(const PeerNetwork&) = delete;
  PeerNetwork& operator=(const PeerNetwork&) = delete;
  ~PeerNetwork();

  // The port at which peers reach this node.
  std::uint16_t port() const { return acceptor_.port(); }

  // Called once this node is a member. Before that, only RPCs work. `cluster`: see cluster::StreamState.
  void set_self(NodeId self, std::uint64_t cluster);
  // Sets the members of the cluster. Connects to new ones, updates changed addresses, and drops removed members with
  // everything in flight.
  void set_peers(const std::vector<PeerAddress>& peers);

  // Drops the message if the peer is not connected.
  void send_control(NodeId to, std::string_view bytes);
  // Sends to every peer, for DiskCalls::run_meanwhile().
  void send_control_now(std::string_view bytes);
  // Delivers all batches in order while both processes run and neither resets the stream. Otherwise
  // PeerEvents::on_reset is called.
  void send_batch(NodeId to, ShardIndex to_shard, const shard::ShardBatch& batch);
  // The controller has marked the node as down: both sides drop all batches in flight.
  void reset(NodeId node);

  // Sends a request to a node that has the cluster secret, member or not. Calls `outcome` once, later.
  void call(std::string host, std::uint16_t port, std::string request, int timeout_ms, RpcHandler outcome);
  void reply(std::uint64_t rpc_id, std::string_view response) { rpc_.reply(rpc_id, response); }

  // Why this node and that member have lately refused to connect; empty: they have not.
  std::string refusal(const std::string& name);

  // Closes the connections whose peers have proven a secret that this node no longer accepts. Members connect again at
  // once, and their streams of batches continue. A request that has arrived still gets its response.
  void on_secrets_changed();

  // Simulates a network failure, for tests.
  void break_connections();
  // No event is called afterwards.
  void close();

 private:
  void on_accepted(std::shared_ptr<FrameSocket> socket, cluster::ConnectionPurpose purpose, const std::string& name);
  void on_refused(const std::string& name, const std::string& why);
  RemoteNode* find_peer(const std::string& name);
  void drop_peer(NodeId node);

  PeerContext context_;
  RpcEndpoint rpc_;
  std::map<NodeId, std::shared_ptr<RemoteNode>> peers_;
  Refusal nameless_refusal_;
  PeerAcceptor acceptor_;
};

}  // namespace warren::server
