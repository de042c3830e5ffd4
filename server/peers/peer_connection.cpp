#include "server/peers/peer_connection.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace warren::server {

using boost::system::error_code;
using cluster::ConnectionPurpose;
using cluster::PeerFrame;
using std::chrono::milliseconds;

namespace {

// Short, so that both nodes know of a reset of their stream before the catalog lists a returning one as running.
constexpr milliseconds kBackoffMin{5};
constexpr milliseconds kBackoffMax{500};
constexpr milliseconds kConnectTimeout{3000};
constexpr milliseconds kStreamStateTimeout{5000};
constexpr milliseconds kSilenceInterval{5000};

}  // namespace

PeerConnection::PeerConnection(PeerContext& context, const PeerAddress& address, std::optional<ShardIndex> lane,
                               ConnectionHandler handler)
    : context_(context),
      address_(address),
      lane_(lane),
      handler_(std::move(handler)),
      timer_(context.io),
      backoff_(kBackoffMin),
      silence_interval_(kSilenceInterval) {}

std::size_t PeerConnection::payload_bytes_max() const {
  return lane_ ? cluster::kBatchBytesMax : cluster::kControlBytesMax;
}

void PeerConnection::start() {
  if (is_connector() && context_.self && !closed_ && !socket_ && !connector_) connect();
}

void PeerConnection::connect() {
  if (closed_ || socket_ || connector_) return;
  connector_ =
      Connector::start(context_.io, context_.identity, lane_ ? ConnectionPurpose::lane : ConnectionPurpose::control,
                       {address_.host, address_.port, address_.name, kConnectTimeout, lane_.value_or(0)},
                       [this](std::shared_ptr<FrameSocket> socket, const cluster::PeerError& error) {
                         on_connected(std::move(socket), error);
                       });
}

void PeerConnection::on_connected(std::shared_ptr<FrameSocket> socket, const cluster::PeerError& error) {
  const bool is_refused = std::exchange(connector_, nullptr)->is_refused();
  if (socket) return set_socket(std::move(socket));
  if (is_refused)
    on_refused(error);
  else
    on_error(error.text);
}

void PeerConnection::connect_later() {
  if (closed_ || !is_connector()) return;
  start_timer(backoff_, &PeerConnection::connect);
  backoff_ = std::min(kBackoffMax, backoff_ * 2);
}

void PeerConnection::start_timer(milliseconds time, void (PeerConnection::*then)()) {
  timer_.expires_after(time);
  timer_.async_wait([weak = weak_from_this(), then](error_code error) {
    const std::shared_ptr<PeerConnection> self = weak.lock();
    if (!error && self && !self->closed_) (self.get()->*then)();
  });
}

void PeerConnection::set_socket(std::shared_ptr<FrameSocket> socket) {
  disconnect();
  socket_ = std::move(socket);
  socket_->set_handler({{},
                        [this](PeerFrame kind, std::string_view payload) { on_frame(kind, payload); },
                        [this](const std::string& why) { on_closed(why); },
                        handler_.on_read_end,
                        handler_.allows_long_turn},
                       payload_bytes_max());
  sent_state_ = handler_.make_stream_state();
  socket_->send(make_frame(PeerFrame::stream_state, encode(sent_state_)));
  start_timer(kStreamStateTimeout, &PeerConnection::on_stream_state_timeout);
}

void PeerConnection::on_frame(PeerFrame kind, std::string_view payload) {
  if (kind == PeerFrame::rejection) return on_refused(cluster::decode_rejection(payload));
  if (is_established_) return handler_.on_frame(kind, payload);
  if (kind != PeerFrame::stream_state) return on_error("the first frame was not a stream state");
  on_stream_state(payload);
}

void PeerConnection::on_stream_state(std::string_view payload) {
  cluster::StreamState remote;
  if (!decode(payload, remote)) return on_error("invalid stream state");
  // Each of two clusters may list a node of the other one: a node was reset by force, or has asked to join.
  if (remote.cluster != sent_state_.cluster) return on_refused({"it belongs to another cluster"});
  if (remote.node != address_.node)
    return on_refused({fmt::format("it has node id {}, not {}", remote.node.value, address_.node.value)});
  if (handler_.check_process)
    if (const std::optional<cluster::PeerError> why = handler_.check_process(remote)) return refuse(*why);
  is_established_ = true;
  was_unresponsive_ = false;
  start_timer(silence_interval_, &PeerConnection::check_silence);
  backoff_ = kBackoffMin;
  last_error_.clear();
  refusal_ = {};
  if (!lane_) context_.events.log(fmt::format("peer: connected to node {}", address_.name));
  if (!handler_.on_established(remote)) on_error("inconsistent stream state");
}

// One interval without input is not enough: this process may have been frozen, and the input may be waiting in its
// socket.
void PeerConnection::check_silence() {
  if (!is_established_) return;
  const bool is_unresponsive = !socket_->take_has_received() && (!handler_.expects_input || handler_.expects_input());
  if (!std::exchange(was_unresponsive_, is_unresponsive) || !is_unresponsive)
    return start_timer(silence_interval_, &PeerConnection::check_silence);
  // A long batch on a slow network gets no acknowledgement for a while either. The next attempt has more time for it.
  if (lane_) silence_interval_ *= 2;
  on_error("the connection is open, but nothing arrives");
}

void PeerConnection::on_closed(const std::string& why) {
  const bool by_peer = is_established_ && socket_->closed_by_peer();
  on_error(why);
  if (by_peer && handler_.on_closed_by_peer) handler_.on_closed_by_peer();
}

void PeerConnection::refuse(const cluster::PeerError& why) {
  socket_->send_now(make_frame(PeerFrame::rejection, why.text));
  on_refused(why);
}

void PeerConnection::on_refused(const cluster::PeerError& why) {
  refusal_.set(why);
  on_error(why.text);
}

void PeerConnection::on_error(const std::string& why) {
  disconnect();
  // A lane usually fails for the same reason as the control connection, so its error is logged only if it lasts.
  const bool is_worth_logging = !lane_ || backoff_ == kBackoffMax;
  if (is_worth_logging && std::exchange(last_error_, why) != why) {
    const std::string what = lane_ ? fmt::format("lane {} ", *lane_) : "";
    context_.events.log({fmt::format("peer: cannot connect {}to node {} ({}:{}): {}", what, address_.name,
                                     address_.host, address_.port, why),
                         LogLevel::warning});
  }
  connect_later();
}

void PeerConnection::reconnect() {
  if (!socket_) return;
  disconnect();
  connect_later();
}

void PeerConnection::on_secrets_changed() {
  if (socket_ && !socket_->has_proven_one_of(context_.identity.secrets())) reconnect();
}

void PeerConnection::disconnect() {
  timer_.cancel();
  is_established_ = false;
  if (connector_) std::exchange(connector_, nullptr)->cancel();
  if (socket_) std::exchange(socket_, nullptr)->close();
}

void PeerConnection::close() {
  closed_ = true;
  disconnect();
}

}  // namespace warren::server
