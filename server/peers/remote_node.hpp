// All communication with one peer.
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <memory>
#include <string>
#include <string_view>

#include "server/peers/batch_stream.hpp"
#include "server/peers/end_probe.hpp"
#include "server/peers/peer_connection.hpp"
#include "server/peers/types.hpp"

namespace warren::server {

// Two connections, and the stream of batches, which outlives them.
class RemoteNode : public std::enable_shared_from_this<RemoteNode> {
 public:
  // Requires: the context outlives it, and close() is called before its destruction.
  RemoteNode(PeerContext& context, PeerAddress address);

  const PeerAddress& address() const { return address_; }
  bool is_connected() const { return control_connection_->ready() != nullptr; }
  Refusal& refusal() { return control_connection_->refusal(); }
  void start();
  // Changes the address of the same node.
  void update(const PeerAddress& address) { address_ = address; }
  void set_connection(cluster::ConnectionPurpose purpose, std::shared_ptr<FrameSocket> socket);
  void send_control(std::string_view bytes);
  // See FrameSocket::send_now().
  void send_control_now(const FrameBytes& frame);
  void send_batch(ShardIndex to_shard, const shard::ShardBatch& batch);
  // Drops the stream. The peer learns it at the next connection.
  void reset();
  // See PeerNetwork::on_secrets_changed().
  void on_secrets_changed();
  // Simulates a network failure, for tests.
  void break_connections();
  void close();

 private:
  cluster::StreamState stream_state() const;
  bool on_control_connected(const cluster::StreamState& remote);
  bool on_batch_connected(const cluster::StreamState& local, const cluster::StreamState& remote);
  void on_control(cluster::PeerFrame kind, std::string_view payload);
  void on_batch_frame(cluster::PeerFrame kind, std::string_view payload);
  void on_batch(std::string_view payload);
  void send_ack();
  void schedule_ack();
  void reset_on_error(const char* why);
  void on_control_closed();
  // Reports the loss later: the caller may be the receiver.
  void report_reset();

  PeerContext& context_;
  PeerAddress address_;
  BatchStream batches_;
  std::shared_ptr<PeerConnection> control_connection_;
  std::shared_ptr<PeerConnection> batch_connection_;
  boost::asio::steady_timer ack_timer_;
  std::uint64_t incarnation_ = 0;  // of the last connected process
  std::shared_ptr<EndProbe> probe_;
  // The batch connection is older than a reset of the control connection. If it was reset too and this node has
  // nothing to send, only the peer knows, and its batches would wait for TCP's keepalive.
  bool may_be_half_open_ = false;
  bool ack_scheduled_ = false;  // the timer runs
  bool closed_ = false;
};

}  // namespace warren::server
