// Types that the classes for connections between nodes share.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/ids.hpp"
#include "base/log_line.hpp"
#include "cluster/peer_error.hpp"
#include "server/peers/peer_identity.hpp"
#include "shard/shard_batch.hpp"

namespace warren::server {

struct PeerAddress {
  NodeId node;
  std::string name;
  std::string host;
  std::uint16_t port = 0;
};

struct PeerSettings {
  PeerIdentity identity;
  std::string listen_address;
  std::uint16_t port = 0;         // the cluster port; 0 chooses any free port
  std::uint64_t incarnation = 0;  // identifies this process; never 0
  std::chrono::milliseconds heartbeat{100};
};

// A batch stream on which this node and a peer have agreed.
struct AgreedStream {
  PeerAddress peer;
  cluster::StreamState own_state;
  ShardIndex lanes = 0;  // the larger of the two nodes' shard counts
};

// Why a connection was not accepted by one of its sides.
class Refusal {
 public:
  void set(cluster::PeerError reason) {
    reason_ = std::move(reason);
    time_ = std::chrono::steady_clock::now();
  }
  // Returns the reason for the last refusal, or nullopt if it is older than five seconds. A running peer retries much
  // sooner.
  std::optional<cluster::PeerError> reason() const {
    return std::chrono::steady_clock::now() - time_ < std::chrono::seconds(5) ? reason_ : std::nullopt;
  }

 private:
  std::optional<cluster::PeerError> reason_;
  std::chrono::steady_clock::time_point time_;
};

// Callbacks that run on the first shard's thread, unless they name another shard. `log` runs on any shard's thread.
struct PeerEvents {
  std::function<void(NodeId from, std::string bytes)> on_control;
  std::function<void(NodeId from, ShardIndex to, shard::ShardBatch)> on_batch;
  // The batch stream was reset, and everything in flight in either direction is lost. Called once for every shard.
  // `ended`: the peer's process has ended too.
  std::function<void(NodeId, ShardIndex shard, bool ended)> on_reset;
  // Called when the connection to this peer process has closed, and its port refuses a new connection.
  std::function<void(NodeId, std::uint64_t incarnation)> on_port_refused;
  // Called when a connection to the peer's process `incarnation` is established.
  std::function<void(NodeId, std::uint64_t incarnation)> on_connected;
  // Called with an RPC request from another node. PeerNetwork::reply() sends the answer.
  std::function<void(std::uint64_t rpc_id, std::string request)> on_rpc;
  std::function<void(LogLine line)> log;
  // Returns whether the shard's clients are waiting for individual responses. If so, its lanes must read only briefly
  // before they yield the thread.
  std::function<bool(ShardIndex)> has_urgent_clients = [](ShardIndex) { return false; };
};

// State that all connections of one thread use.
struct PeerContext {
  boost::asio::io_context& io;
  PeerIdentity identity;
  std::uint64_t incarnation = 0;
  PeerEvents events;
  ShardIndex shards = 1;      // this node's shard count
  NodeId self = {};           // this node's id; unset until the node is a member
  std::uint64_t cluster = 0;  // identifies this node's cluster, as in cluster::StreamState
  // A liveness token for callbacks. It is null after close(), when no event may be raised any more.
  std::shared_ptr<bool> alive = std::make_shared<bool>(true);
};

}  // namespace warren::server
