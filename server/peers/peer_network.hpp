// The connections of this node to all peers.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "server/peers/acceptor.hpp"
#include "server/peers/remote_node.hpp"
#include "server/peers/rpc.hpp"
#include "server/peers/shard_lanes.hpp"
#include "server/peers/types.hpp"

namespace warren::server {

// Manages the connections to all peers. The first shard's thread owns the control connections, and must make all calls
// unless noted otherwise. Each shard's thread owns its lanes. Events are never raised from inside a call, and are in
// order for each connection.
class PeerNetwork {
 public:
  using Events = PeerEvents;

  // `threads`: the context of each shard; at least one. Throws std::runtime_error with a message if the port cannot be
  // opened.
  PeerNetwork(const std::vector<boost::asio::io_context*>& threads, PeerSettings settings, Events events);
  PeerNetwork(const PeerNetwork&) = delete;
  PeerNetwork& operator=(const PeerNetwork&) = delete;
  ~PeerNetwork();

  // The port at which peers reach this node.
  std::uint16_t port() const { return acceptor_.port(); }

  // Sets this node's id once it is a cluster member; before that, only RPCs work. `cluster` identifies the cluster, as
  // in cluster::StreamState.
  void set_self(NodeId self, std::uint64_t cluster);
  // Sets the members of the cluster. Connects to new members, updates changed addresses, and drops removed members
  // together with their messages in flight.
  void set_peers(const std::vector<PeerAddress>& peers);

  // Sends a control message to the peer, or drops it if the peer is not connected.
  void send_control(NodeId to, std::string_view bytes);
  // Writes a control message to every peer immediately. Another thread may call it from DiskCalls::run_meanwhile().
  void send_control_now(std::string_view bytes);
  // Sends a batch to a shard of a peer. Batches between two shards arrive in order, as long as both processes run and
  // neither resets the batch stream; otherwise PeerEvents::on_reset is called. Must be called on the thread of shard
  // `batch.from`.
  void send_batch(NodeId to, ShardIndex to_shard, const shard::ShardBatch& batch);
  // Resets the batch stream with a node, after the controller has marked the node as down. Both sides drop all batches
  // in flight, including those that a shard sends before it gets PeerEvents::on_reset.
  void reset(NodeId node);

  // Sends a request to a node that has the cluster secret, member or not. Calls `outcome` once, later.
  void call(std::string host, std::uint16_t port, std::string request, int timeout_ms, RpcHandler outcome);
  void reply(std::uint64_t rpc_id, std::string_view response) { rpc_.reply(rpc_id, response); }

  // Returns why this node and the named member recently refused to connect, or nullopt if they did not.
  std::optional<cluster::PeerError> refusal(const std::string& name);

  // Closes the connections whose peers authenticated with a cluster secret that this node no longer accepts. Members
  // connect again at once, and their batch streams continue. A request that has arrived still gets its response.
  void on_secrets_changed();

  // Simulates a network failure, for tests.
  void break_connections();
  // Closes the lanes of that shard. Must be called on the shard's thread, after the first shard's thread has ended.
  void disconnect_lanes(ShardIndex shard) { lanes_[shard]->disconnect(); }
  // Closes all connections. No PeerEvents callback runs afterwards. Requires: the threads of the other shards have
  // ended.
  void close();

 private:
  void on_accepted(std::shared_ptr<FrameSocket> socket, const cluster::Hello& hello);
  void on_refused(const std::string& name, const cluster::PeerError& why);
  RemoteNode* find_peer(const std::string& name);
  void add_peer(const PeerAddress& address);
  void drop_peer(NodeId node);
  // Calls `call` later on the thread of the first shard, unless the network is closed by then. Callable from any
  // thread.
  void run_later(std::function<void()> call);
  // Calls `call` at once for the first shard, and later for each other shard. All shards see such calls in the same
  // order.
  void for_all_shards(const std::function<void(ShardLanes&)>& call);
  void reset_lanes(NodeId node, bool has_ended);
  ShardLanes::Requests lane_requests();

  PeerContext context_;
  RpcEndpoint rpc_;
  // The batch stream agreement with each peer. Former peers are kept, because a forced recovery may bring one back, and
  // its stream ids must continue to grow.
  std::map<NodeId, StreamAgreement> agreements_;
  std::map<NodeId, std::shared_ptr<RemoteNode>> peers_;
  std::vector<std::unique_ptr<ShardLanes>> lanes_;  // the lanes of each shard, indexed by shard
  Refusal nameless_refusal_;
  PeerAcceptor acceptor_;
};

}  // namespace warren::server
