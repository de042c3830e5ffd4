// The lanes that the thread of one shard serves, to all peers (docs/internals/lanes.md).
#pragma once

#include <boost/asio/post.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "server/peers/lane.hpp"
#include "server/peers/types.hpp"

namespace warren::server {

// Shard k sends on lane k. If a peer has more shards than this node, the thread also receives on every lane whose
// number equals k modulo this node's shard count.
//
// Everything but run() must be called on the shard's thread.
class ShardLanes {
 public:
  // Callbacks that forward requests to the first shard's thread, which manages the batch streams. They are called on
  // this shard's thread.
  struct Requests {
    // Requests a reset of the batch stream, because a lane has lost batches.
    std::function<void(NodeId, const std::string& why)> reset;
    // Reports that batches are waiting for a stream to the node. If the node is not a peer, the stream must be reset.
    std::function<void(NodeId)> check_peer;
  };

  // `all`: the ShardLanes of every shard, including this one. Requires: they outlive this object, and close() is called
  // before its destruction.
  ShardLanes(PeerContext context, ShardIndex shard, const std::vector<std::unique_ptr<ShardLanes>>& all,
             Requests requests);
  ShardLanes(const ShardLanes&) = delete;
  ShardLanes& operator=(const ShardLanes&) = delete;

  // Calls call(ShardLanes&) later on the shard's thread, unless this object is closed by then. Calls from one thread
  // keep their order. Callable from any thread.
  template <class Call>
  void run(Call call) {
    boost::asio::post(context_.io, [this, alive = std::weak_ptr(context_.alive), call = std::move(call)]() mutable {
      if (!alive.expired()) call(*this);
    });
  }
  boost::asio::io_context& io() const { return context_.io; }

  void send(NodeId node, ShardIndex to, const shard::ShardBatch& batch);
  // Connects the lanes of a newly agreed batch stream. Requires: every earlier reset has been passed to all shards.
  void open(const AgreedStream& stream);
  // Takes over an authenticated connection that has moved to this thread.
  void set_socket(NodeId node, ShardIndex lane, std::shared_ptr<FrameSocket> socket);
  // Drops everything in flight with that node, and calls PeerEvents::on_reset. Requires: all shards get the same
  // resets.
  void reset(NodeId node, bool has_ended);
  // Replaces the cluster secrets, and reconnects the lanes whose peers authenticated with a secret that is no longer
  // accepted.
  void set_secrets(manage::ClusterSecrets secrets);
  void reconnect();
  // Closes the lanes without a reset. Requires: open() is not called again.
  void disconnect();
  // Closes all lanes. No PeerEvents callback runs afterwards. Requires: no other thread uses any ShardLanes.
  void close();

 private:
  struct Peer {
    // The lanes to this peer, by lane number. They belong to the current batch stream, or wait for the next.
    std::map<ShardIndex, std::shared_ptr<Lane>> lanes;
    std::uint64_t resets = 0;  // how often the batch stream with this peer has been reset
  };

  Lane& lane(NodeId node, ShardIndex number);
  void drop_lanes(Peer& peer);
  void on_batch(NodeId from, ShardIndex to, shard::ShardBatch& batch);

  manage::ClusterSecrets secrets_;  // this thread's copy of the cluster secrets
  PeerContext context_;
  const ShardIndex shard_;
  const std::vector<std::unique_ptr<ShardLanes>>& all_;
  const Requests requests_;
  std::map<NodeId, Peer> peers_;  // the lanes to each peer; former peers keep an entry without lanes
};

}  // namespace warren::server
