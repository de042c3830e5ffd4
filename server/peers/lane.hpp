// One of the connections that carry the batches between two nodes (docs/internals/lanes.md).
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "server/peers/lane_buffer.hpp"
#include "server/peers/peer_connection.hpp"
#include "server/peers/types.hpp"
#include "shard/wire/received_batches.hpp"

namespace warren::server {

// Lane k carries the batches that shard k of either node sends to any shard of the other node, in order and without
// gaps. A lane reconnects by itself, and lasts until the batch stream is reset. It runs on the thread of its
// PeerContext.
class Lane : public std::enable_shared_from_this<Lane> {
 public:
  // The lane's callbacks. None is called after close().
  struct LaneHandler {
    std::function<void(ShardIndex to, shard::ShardBatch&)> on_batch;
    // Called when the lane has closed itself and lost batches. The stream must be reset.
    std::function<void(const std::string& why)> on_broken;
    // Returns whether the lane may keep reading for a few milliseconds while the thread's other work waits.
    std::function<bool()> allows_long_turn;
  };

  // Requires: the context outlives the lane, and close() is called before the lane is destroyed.
  Lane(PeerContext& context, ShardIndex number, LaneHandler handler);

  // Connects the lane for this batch stream, or waits for the peer to connect. Requires: the lane has exchanged nothing
  // in another stream.
  void open(const AgreedStream& stream);
  // Takes over an authenticated connection. Closes it if the lane is not open.
  void set_socket(std::shared_ptr<FrameSocket> socket);
  // Sends the batch to shard `to` of the peer, or queues it until the lane is open and connected. After close(),
  // batches are dropped.
  void send(ShardIndex to, const shard::ShardBatch& batch);
  // Reconnects if the peer authenticated with a cluster secret that this node no longer accepts.
  void on_secrets_changed();
  void reconnect();
  void close();

 private:
  cluster::StreamState stream_state() const;
  bool on_connected(const cluster::StreamState& remote);
  void on_frame(cluster::PeerFrame kind, std::string_view payload);
  bool send_frame(FrameBytes frame);
  void on_batch(std::string_view payload);
  void on_body_part(std::string_view payload);
  void pass_on_batches();
  void send_ack();
  void schedule_ack();
  void drop_connection();
  void fail(const std::string& why);
  FrameSocket* ready_socket() const { return connection_ == nullptr ? nullptr : connection_->ready(); }

  PeerContext& context_;
  const ShardIndex number_;
  const LaneHandler handler_;
  AgreedStream stream_;                         // the lane's batch stream; valid once connection_ is set
  std::shared_ptr<PeerConnection> connection_;  // the connection to the peer; null before open() and after close()
  LaneBuffer buffer_;
  // Received batches that buffer_ has counted, but that have not been passed to the handler yet.
  shard::ReceivedBatches received_;
  boost::asio::steady_timer ack_timer_;
  bool is_ack_scheduled_ = false;  // ack_timer_ is running
  bool is_closed_ = false;
};

}  // namespace warren::server
