#include "server/peers/lane.hpp"

#include <boost/asio/post.hpp>
#include <chrono>
#include <cstring>
#include <utility>
#include <vector>

#include "base/bytes.hpp"
#include "shard/wire/batch_codec.hpp"
#include "shard/wire/body_parts.hpp"

namespace warren::server {

using boost::system::error_code;
using cluster::PeerFrame;
using cluster::StreamState;

namespace {

constexpr std::size_t kAckEveryBytes = 64 << 10;
constexpr std::chrono::milliseconds kAckDelay{10};

// `append_payload` takes the frame's Output.
template <class AppendPayload>
FrameBytes build_frame(PeerFrame kind, const AppendPayload& append_payload) {
  auto frame = std::make_shared<broker::session::Output>();
  frame->bytes().extend(cluster::kPeerFrameHeaderBytes);
  append_payload(*frame);
  std::string header;
  cluster::append_frame_header(header, kind, frame->size() - cluster::kPeerFrameHeaderBytes);
  std::memcpy(frame->bytes().data(), header.data(), header.size());
  return frame;
}

// A batch frame holds the receiver's shard and the batch.
FrameBytes batch_frame(ShardIndex to_shard, const shard::ShardBatch& batch, std::vector<broker::MessageRef>& detached) {
  return build_frame(PeerFrame::batch, [&](broker::session::Output& out) {
    store_big(out.bytes().extend(sizeof to_shard), to_shard);
    shard::encode(batch, out, &detached);
  });
}

FrameBytes body_part_frame(const broker::MessageRef& message, std::size_t part) {
  return build_frame(PeerFrame::body_part,
                     [&](broker::session::Output& out) { shard::append_body_part(message, part, out); });
}

}  // namespace

Lane::Lane(PeerContext& context, ShardIndex number, LaneHandler handler)
    : context_(context), number_(number), handler_(std::move(handler)), ack_timer_(context.io) {}

// ---- the connection ----

void Lane::open(const AgreedStream& stream) {
  if (is_closed_) return;
  drop_connection();
  stream_ = stream;
  connection_ = std::make_shared<PeerConnection>(
      context_, stream_.peer, number_,
      PeerConnection::ConnectionHandler{
          .make_stream_state = [this] { return stream_state(); },
          .on_established = [this](const StreamState& remote) { return on_connected(remote); },
          .on_frame = [this](PeerFrame kind, std::string_view payload) { on_frame(kind, payload); },
          .expects_input = [this] { return !buffer_.unacked_frames().empty(); },
          .on_read_end = [this] { pass_on_batches(); },
          .allows_long_turn = handler_.allows_long_turn});
  connection_->start();
}

void Lane::set_socket(std::shared_ptr<FrameSocket> socket) {
  if (connection_ == nullptr) return socket->close();
  connection_->set_socket(std::move(socket));
}

StreamState Lane::stream_state() const {
  StreamState state = stream_.own_state;
  state.received = buffer_.received();
  return state;
}

bool Lane::on_connected(const StreamState& remote) {
  // The other side may not know of a reset yet, or may be ahead. The connecting side tries again.
  const StreamState& own = stream_.own_state;
  if (remote.stream_id != own.stream_id || remote.incarnation != own.peer_incarnation ||
      remote.peer_incarnation != own.incarnation)
    return false;
  if (!buffer_.on_ack(remote.received)) {
    fail("it acknowledged a batch that was never sent");
    return false;
  }
  buffer_.on_ack_sent();
  for (const FrameBytes& frame : buffer_.unacked_frames()) ready_socket()->send(frame);
  return true;
}

void Lane::on_secrets_changed() {
  if (connection_ != nullptr) connection_->on_secrets_changed();
}

void Lane::reconnect() {
  if (connection_ != nullptr) connection_->reconnect();
}

void Lane::drop_connection() {
  if (connection_ == nullptr) return;
  connection_->close();
  // One of its functions may be running.
  boost::asio::post(context_.io, [dropped = std::exchange(connection_, nullptr)] {});
}

void Lane::close() {
  is_closed_ = true;
  ack_timer_.cancel();
  drop_connection();
}

void Lane::fail(const std::string& why) {
  close();
  handler_.on_broken(why);
}

// ---- sending ----

void Lane::send(ShardIndex to, const shard::ShardBatch& batch) {
  if (is_closed_) return;
  std::vector<broker::MessageRef> detached;
  FrameBytes frame = batch_frame(to, batch, detached);
  std::size_t bytes = frame->size() - cluster::kPeerFrameHeaderBytes;
  for (const broker::MessageRef& message : detached) bytes += message->body_bytes();
  bool fits = bytes <= cluster::kBatchBytesMax;
  for (const broker::MessageRef& message : detached)
    for (std::size_t part = 0; fits && part < shard::body_part_count(*message); ++part)
      fits = send_frame(body_part_frame(message, part));
  if (!fits || !send_frame(std::move(frame))) fail("send buffer full");
}

// False: the buffer is full.
bool Lane::send_frame(FrameBytes frame) {
  if (!buffer_.push(frame)) return false;
  if (FrameSocket* socket = ready_socket()) {
    if (buffer_.needs_ack()) send_ack();
    socket->send(std::move(frame));
  }
  return true;
}

// ---- receiving ----

void Lane::on_frame(PeerFrame kind, std::string_view payload) {
  if (kind == PeerFrame::batch) return on_batch(payload);
  if (kind == PeerFrame::body_part) return on_body_part(payload);
  const bool is_ack = kind == PeerFrame::acknowledgement && payload.size() == sizeof(std::uint64_t);
  if (!is_ack || !buffer_.on_ack(load_big<std::uint64_t>(payload.data()))) fail("it sent an invalid acknowledgement");
}

void Lane::on_batch(std::string_view payload) {
  if (payload.size() < sizeof(ShardIndex)) return fail("it sent an undecodable batch");
  const auto to = static_cast<ShardIndex>(load_big<ShardIndex>(payload.data()) % context_.shards);
  if (!received_.add(to, payload.substr(sizeof(ShardIndex)))) return fail("it sent an undecodable batch");
  buffer_.on_received(payload.size());
}

void Lane::on_body_part(std::string_view payload) {
  if (!received_.add_body_part(payload)) return fail("it sent an invalid message body fragment");
  buffer_.on_received(payload.size());
}

// If a connection breaks in the middle of a read, its batches wait here for the first read of the next one.
void Lane::pass_on_batches() {
  received_.take([this](ShardIndex to, shard::ShardBatch& batch) {
    if (!is_closed_) handler_.on_batch(to, batch);
  });
  // Often the shard has answered, and the acknowledgement has gone with that.
  if (buffer_.bytes_since_ack() >= kAckEveryBytes)
    send_ack();
  else if (buffer_.needs_ack() && !is_closed_)
    schedule_ack();
}

void Lane::send_ack() {
  FrameSocket* socket = ready_socket();
  if (socket == nullptr) return;
  char number[sizeof(std::uint64_t)];
  store_big(number, buffer_.received());
  socket->send(make_frame(PeerFrame::acknowledgement, {number, sizeof number}));
  buffer_.on_ack_sent();
}

void Lane::schedule_ack() {
  if (std::exchange(is_ack_scheduled_, true)) return;
  ack_timer_.expires_after(kAckDelay);
  ack_timer_.async_wait([weak = weak_from_this()](error_code error) {
    const std::shared_ptr<Lane> self = weak.lock();
    if (error || !self) return;
    self->is_ack_scheduled_ = false;
    if (self->buffer_.needs_ack()) self->send_ack();
  });
}

}  // namespace warren::server
