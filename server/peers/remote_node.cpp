#include "server/peers/remote_node.hpp"

#include <fmt/core.h>

#include <boost/asio/post.hpp>
#include <chrono>
#include <cstring>
#include <utility>

#include "base/bytes.hpp"
#include "shard/wire/batch_codec.hpp"

namespace warren::server {

using boost::system::error_code;
using cluster::ConnectionPurpose;
using cluster::PeerFrame;
using cluster::StreamState;

namespace {

constexpr std::size_t kControlBacklogBytesMax = 64 << 20;
// Unsent bytes above which a busy thread's heartbeats are dropped.
constexpr std::size_t kHeartbeatBacklogBytesMax = 64 << 10;
constexpr std::size_t kAckEveryBytes = 64 << 10;
constexpr std::chrono::milliseconds kAckDelay{10};

// A batch frame holds the receiver's shard and the batch.
FrameBytes batch_frame(ShardIndex to_shard, const shard::ShardBatch& batch) {
  ByteBuffer bytes;
  bytes.extend(cluster::kPeerFrameHeaderBytes);
  store_big(bytes.extend(sizeof to_shard), to_shard);
  shard::encode(batch, bytes);
  std::string header;
  cluster::append_frame_header(header, PeerFrame::batch, bytes.size() - cluster::kPeerFrameHeaderBytes);
  std::memcpy(bytes.data(), header.data(), header.size());
  return std::make_shared<const ByteBuffer>(std::move(bytes));
}

}  // namespace

RemoteNode::RemoteNode(PeerContext& context, PeerAddress address)
    : context_(context), address_(std::move(address)), batches_(context.shards), ack_timer_(context.io) {
  control_connection_ = std::make_shared<PeerConnection>(
      context_, address_, ConnectionPurpose::control,
      PeerConnection::ConnectionHandler{
          [this] { return stream_state(); },
          [this](const StreamState&, const StreamState& remote) { return on_control_connected(remote); },
          [this](PeerFrame kind, std::string_view payload) { on_control(kind, payload); },
          [this] { on_control_closed(); }});
  batch_connection_ = std::make_shared<PeerConnection>(
      context_, address_, ConnectionPurpose::batch,
      PeerConnection::ConnectionHandler{
          [this] { return stream_state(); },
          [this](const StreamState& local, const StreamState& remote) { return on_batch_connected(local, remote); },
          [this](PeerFrame kind, std::string_view payload) { on_batch_frame(kind, payload); }});
}

void RemoteNode::start() {
  control_connection_->start();
  batch_connection_->start();
}

void RemoteNode::set_connection(ConnectionPurpose purpose, std::shared_ptr<FrameSocket> socket) {
  (purpose == ConnectionPurpose::batch ? batch_connection_ : control_connection_)->set_socket(std::move(socket));
}

void RemoteNode::send_control(std::string_view bytes) {
  FrameSocket* socket = control_connection_->ready();
  if (socket == nullptr || bytes.size() > cluster::kControlBytesMax) return;
  if (socket->unsent_bytes() + bytes.size() > kControlBacklogBytesMax) return;
  socket->send(make_frame(PeerFrame::control, bytes));
}

void RemoteNode::send_control_now(const FrameBytes& frame) {
  FrameSocket* socket = control_connection_->ready();
  if (socket != nullptr && socket->unsent_bytes() < kHeartbeatBacklogBytesMax) socket->send_now(frame);
}

StreamState RemoteNode::stream_state() const {
  StreamState state = batches_.stream_state(context_.self, context_.incarnation);
  state.cluster = context_.cluster;
  return state;
}

bool RemoteNode::on_control_connected(const StreamState& remote) {
  // The port may refuse this node although the peer can connect to it.
  if (probe_) probe_->cancel();
  if (std::exchange(may_be_half_open_, false)) batch_connection_->reconnect();
  incarnation_ = remote.incarnation;
  context_.events.on_connected(address_.node, remote.incarnation);
  if (!batches_.check_incarnation(remote.incarnation)) return true;
  batch_connection_->reconnect();
  context_.events.on_reset(address_.node, true);
  return true;
}

void RemoteNode::on_control_closed() {
  may_be_half_open_ = true;
  if (probe_) probe_->cancel();
  probe_ = EndProbe::start(context_.io, address_.host, address_.port,
                           [this] { context_.events.on_port_refused(address_.node, incarnation_); });
}

void RemoteNode::on_control(PeerFrame kind, std::string_view payload) {
  if (kind == PeerFrame::control) return context_.events.on_control(address_.node, std::string(payload));
  context_.events.log(
      {fmt::format("peer: node {} sent an invalid control frame; reconnecting", address_.name), LogLevel::warning});
  control_connection_->reconnect();
}

void RemoteNode::send_batch(ShardIndex to_shard, const shard::ShardBatch& batch) {
  FrameBytes frame = batch_frame(to_shard, batch);
  const bool too_long = frame->size() - cluster::kPeerFrameHeaderBytes > cluster::kBatchBytesMax;
  if (too_long || !batches_.push(frame)) {
    context_.events.log(
        {fmt::format("peer: node {}: send buffer full; resetting the stream", address_.name), LogLevel::warning});
    batches_.reset();
    batch_connection_->reconnect();
    return report_reset();
  }
  FrameSocket* socket = batch_connection_->ready();
  if (socket == nullptr) return;
  if (batches_.needs_ack()) send_ack();
  socket->send(std::move(frame));
}

bool RemoteNode::on_batch_connected(const StreamState& local, const StreamState& remote) {
  may_be_half_open_ = false;
  const BatchStream::ResumeResult resumed = batches_.resume(local, remote);
  if (!resumed.is_valid) {
    context_.events.log(
        {fmt::format("peer: node {} acknowledged a batch that was never sent; resetting the stream", address_.name),
         LogLevel::warning});
    if (batches_.reset()) context_.events.on_reset(address_.node, false);
    return false;
  }
  // Resend before any event is reported: its handler may send new batches.
  for (const FrameBytes& frame : batches_.unacked_frames()) batch_connection_->ready()->send(frame);
  if (resumed.was_reset) context_.events.on_reset(address_.node, local.peer_incarnation != remote.incarnation);
  return true;
}

void RemoteNode::on_batch_frame(PeerFrame kind, std::string_view payload) {
  if (kind == PeerFrame::batch) return on_batch(payload);
  const bool valid = kind == PeerFrame::acknowledgement && payload.size() == sizeof(std::uint64_t);
  if (!valid || !batches_.on_ack(load_big<std::uint64_t>(payload.data()))) reset_on_error("an invalid acknowledgement");
}

void RemoteNode::on_batch(std::string_view payload) {
  shard::ShardBatch batch;
  if (payload.size() < sizeof(ShardIndex) || !shard::decode(payload.substr(sizeof(ShardIndex)), batch))
    return reset_on_error("an undecodable batch");
  batches_.received(payload.size());
  if (batches_.bytes_since_ack() >= kAckEveryBytes)
    send_ack();
  else
    schedule_ack();
  context_.events.on_batch(address_.node, load_big<ShardIndex>(payload.data()), std::move(batch));
}

void RemoteNode::send_ack() {
  FrameSocket* socket = batch_connection_->ready();
  if (socket == nullptr) return;
  char number[sizeof(std::uint64_t)];
  store_big(number, batches_.received());
  socket->send(make_frame(PeerFrame::acknowledgement, {number, sizeof number}));
  batches_.on_ack_sent();
}

void RemoteNode::schedule_ack() {
  if (std::exchange(ack_scheduled_, true)) return;
  ack_timer_.expires_after(kAckDelay);
  ack_timer_.async_wait([weak = weak_from_this()](error_code error) {
    const std::shared_ptr<RemoteNode> self = weak.lock();
    if (error || !self || self->closed_) return;
    self->ack_scheduled_ = false;
    if (self->batches_.needs_ack()) self->send_ack();
  });
}

void RemoteNode::reset_on_error(const char* why) {
  context_.events.log(
      {fmt::format("peer: node {} sent {}; resetting the stream", address_.name, why), LogLevel::warning});
  const bool lost = batches_.reset();
  batch_connection_->reconnect();
  if (lost) context_.events.on_reset(address_.node, false);
}

void RemoteNode::reset() {
  const bool lost = batches_.reset();
  batch_connection_->reconnect();
  if (lost) report_reset();
}

void RemoteNode::report_reset() {
  boost::asio::post(context_.io, [&context = context_, alive = std::weak_ptr(context_.alive), node = address_.node] {
    if (alive.lock()) context.events.on_reset(node, false);
  });
}

void RemoteNode::on_secrets_changed() {
  control_connection_->on_secrets_changed();
  batch_connection_->on_secrets_changed();
}

void RemoteNode::break_connections() {
  control_connection_->reconnect();
  batch_connection_->reconnect();
}

void RemoteNode::close() {
  closed_ = true;
  if (probe_) probe_->cancel();
  ack_timer_.cancel();
  control_connection_->close();
  batch_connection_->close();
}

}  // namespace warren::server
