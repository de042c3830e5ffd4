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

// Lane k carries what shard k of either node sends to any shard of the other one, in order and without gaps. It
// reconnects by itself, and serves until the batch stream is reset. Lives on the thread of its context.
class Lane : public std::enable_shared_from_this<Lane> {
 public:
  // No callback is called after close().
  struct LaneHandler {
    std::function<void(ShardIndex to, shard::ShardBatch&)> on_batch;
    // Called when the lane has closed itself and lost batches. The stream must be reset.
    std::function<void(const std::string& why)> on_broken;
    std::function<bool()> allows_long_turn;  // see FrameSocket::FrameHandler
  };

  // Requires: the context outlives it, and close() is called before its destruction.
  Lane(PeerContext& context, ShardIndex number, LaneHandler handler);

  // Makes a new connection for the stream, or waits for one. Requires: nothing was exchanged in another stream.
  void open(const AgreedStream& stream);
  // Takes over an authenticated connection. Closes it if the lane is not open.
  void set_socket(std::shared_ptr<FrameSocket> socket);
  // Queues the batch until the lane is open and connected. After close(), batches are dropped.
  void send(ShardIndex to, const shard::ShardBatch& batch);
  // See PeerNetwork::on_secrets_changed().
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
  AgreedStream stream_;                         // valid once there is a connection_
  std::shared_ptr<PeerConnection> connection_;  // null before open() and after close()
  LaneBuffer buffer_;
  shard::ReceivedBatches received_;  // counted in buffer_, but not passed on yet
  boost::asio::steady_timer ack_timer_;
  bool is_ack_scheduled_ = false;  // the timer runs
  bool is_closed_ = false;
};

}  // namespace warren::server
