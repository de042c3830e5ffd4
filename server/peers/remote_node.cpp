#include "server/peers/remote_node.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "base/features.hpp"
#include "cluster/controller/control_messages.hpp"

namespace warren::server {

using cluster::PeerFrame;
using cluster::StreamState;

namespace {

constexpr std::size_t kControlBacklogBytesMax = 64 << 20;
// Unsent bytes above which a busy thread's heartbeats are dropped.
constexpr std::size_t kHeartbeatBacklogBytesMax = 64 << 10;
// A process that has been unresponsive for this long may have lost its machine, and its successor may have another
// address.
constexpr std::chrono::seconds kAliveFor{1};

}  // namespace

RemoteNode::RemoteNode(PeerContext& context, PeerAddress address, StreamAgreement& agreement, StreamHandler handler)
    : context_(context), address_(std::move(address)), handler_(std::move(handler)), agreement_(agreement) {
  PeerConnection::ConnectionHandler of_connection;
  of_connection.make_stream_state = [this] {
    agreement_.on_new_connection();
    return complete(agreement_.state());
  };
  of_connection.on_established = [this](const StreamState& remote) {
    on_connected(remote);
    return true;
  };
  of_connection.on_frame = [this](PeerFrame kind, std::string_view payload) { on_frame(kind, payload); };
  of_connection.check_process = [this](const StreamState& remote) -> std::optional<cluster::PeerError> {
    if (remote.incarnation != incarnation_ || is_version_supported_.value_or(true)) return std::nullopt;
    return cluster::PeerError{unsupported_peer_text(address_.name)};
  };
  of_connection.on_closed_by_peer = [this] { probe_port(); };
  connection_ = std::make_shared<PeerConnection>(context_, address_, std::nullopt, std::move(of_connection));
}

void RemoteNode::start() {
  connection_->start();
  probe_port();
}

void RemoteNode::close() {
  is_closed_ = true;
  if (probe_) probe_->cancel();
  connection_->close();
}

// Two processes on one host cannot have the same port. So a connection from the same address is the old process, which
// has found the former connection broken, or its successor.
bool RemoteNode::is_from_second_process(const FrameSocket& socket) const {
  const FrameSocket* present = connection_->ready();
  if (present == nullptr || std::chrono::steady_clock::now() >= last_received_at_ + kAliveFor) return false;
  const std::string host = present->peer_host();
  return !host.empty() && host != socket.peer_host();
}

// ---- control messages ----

void RemoteNode::send_control(std::string_view bytes) {
  FrameSocket* socket = connection_->ready();
  if (socket == nullptr || bytes.size() > cluster::kControlBytesMax) return;
  if (socket->unsent_bytes() + bytes.size() > kControlBacklogBytesMax) return;
  socket->send(make_frame(PeerFrame::control, bytes));
}

void RemoteNode::send_control_now(const FrameBytes& frame) {
  FrameSocket* socket = connection_->ready();
  if (socket != nullptr && socket->unsent_bytes() < kHeartbeatBacklogBytesMax) socket->send_now(frame);
}

void RemoteNode::on_connected(const StreamState& remote) {
  // The port may refuse this node although the peer can connect to it.
  if (probe_) probe_->cancel();
  if (std::exchange(incarnation_, remote.incarnation) != remote.incarnation) is_version_supported_.reset();
  last_received_at_ = std::chrono::steady_clock::now();
  shards_ = remote.shards;
  // The stream was reset after this node had sent its first state.
  if (agreement_.state().round != 0) send_state(agreement_.state());
  context_.events.on_connected(address_.node, remote.incarnation);
  if (!is_closed_) on_stream_state(remote);
}

void RemoteNode::on_frame(PeerFrame kind, std::string_view payload) {
  last_received_at_ = std::chrono::steady_clock::now();
  if (kind == PeerFrame::control && refuse_old_version(payload)) return;
  if (kind == PeerFrame::control) return context_.events.on_control(address_.node, std::string(payload));
  if (StreamState remote; kind == PeerFrame::stream_state && decode(payload, remote)) return on_stream_state(remote);
  context_.events.log(
      {fmt::format("peer: node {} sent an invalid control frame; reconnecting", address_.name), LogLevel::warning});
  connection_->reconnect();
}

bool RemoteNode::refuse_old_version(std::string_view control_message) {
  if (is_version_supported_.has_value()) return false;
  is_version_supported_ = cluster::is_from_supported_version(control_message);
  if (is_version_supported_.value_or(true)) return false;
  connection_->refuse({unsupported_peer_text(address_.name)});
  return true;
}

void RemoteNode::probe_port() {
  if (probe_) probe_->cancel();
  probe_ = EndProbe::start(context_.io, address_.host, address_.port,
                           [this] { context_.events.on_port_refused(address_.node, incarnation_); });
}

// ---- the batch stream ----

StreamState RemoteNode::complete(StreamState state) const {
  state.node = context_.self;
  state.cluster = context_.cluster;
  state.shards = context_.shards;
  return state;
}

void RemoteNode::send_state(const StreamState& state) {
  if (FrameSocket* socket = connection_->ready())
    socket->send(make_frame(PeerFrame::stream_state, encode(complete(state))));
}

void RemoteNode::reset_stream() {
  agreement_.reset();
  send_state(agreement_.state());
}

void RemoteNode::on_stream_state(const StreamState& remote) {
  const StreamAgreement::Outcome outcome = agreement_.on_state(remote);
  if (outcome.reply) send_state(*outcome.reply);
  if (outcome.was_reset) handler_.on_reset(outcome.has_peer_ended);
  // Also if the stream continues. The fault of the control connection may have broken the lanes too, and a lane with
  // nothing to send would not notice that before TCP's keepalive does.
  if (outcome.is_agreed) open_lanes();
}

void RemoteNode::open_lanes() {
  const FrameSocket* socket = connection_->ready();
  if (socket == nullptr || !agreement_.is_established()) return;
  AgreedStream stream{address_, complete(agreement_.state()), std::max(context_.shards, shards_)};
  // The lanes need no lookups of their own, which are limited, and could find another host.
  if (std::string host = socket->peer_host(); !host.empty()) stream.peer.host = std::move(host);
  handler_.on_agreed(stream);
}

}  // namespace warren::server
