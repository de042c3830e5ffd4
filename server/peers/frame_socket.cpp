#include "server/peers/frame_socket.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <boost/asio/buffer.hpp>
#include <boost/asio/post.hpp>
#include <chrono>
#include <utility>

#include "server/clocks.hpp"

namespace warren::server {

namespace asio = boost::asio;
using boost::system::error_code;
using cluster::PeerFrame;

namespace {

// Bytes per read. Much more would not fit the CPU's cache together with the messages that are made of them.
constexpr std::size_t kReadBytes = 128 << 10;
// A connection carries the traffic of many clients. With the turn of only one, it would fall behind them, and its input
// would leave the CPU's cache while it waits. So after its first bytes it may read on for a limited CPU time.
constexpr std::size_t kShortTurnBytes = 512 << 10;
constexpr std::chrono::milliseconds kLongTurn{4};
constexpr std::size_t kWrittenBytesPerTurn = 2 << 20;
// Capacity that an empty input buffer keeps.
constexpr std::size_t kInputCapacityKept = 1 << 20;

constexpr std::chrono::seconds kLingerTime{1};

std::string address_of(const ByteStream& stream) {
  error_code error;
  const ByteStream::Endpoint peer = stream.peer(error);
  return error ? "an unknown address" : fmt::format("{}:{}", peer.address().to_string(), peer.port());
}

FrameBytes shared_bytes(std::string_view bytes) {
  auto output = std::make_shared<broker::session::Output>();
  output->bytes().append(bytes);
  return output;
}

}  // namespace

FrameBytes make_frame(PeerFrame kind, std::string_view payload) {
  std::string header;
  cluster::append_frame_header(header, kind, payload.size());
  auto frame = std::make_shared<broker::session::Output>();
  frame->bytes().append(header);
  frame->bytes().append(payload);
  return frame;
}

FrameSocket::FrameSocket(ByteStream stream)
    : stream_(std::move(stream)), linger_timer_(stream_.get_executor()), peer_address_(address_of(stream_)) {
  stream_.detect_dead_peer();
}

void FrameSocket::start(FrameHandler handler) {
  handler_ = std::make_shared<const FrameHandler>(std::move(handler));
  wait_readable();
}

void FrameSocket::set_handler(FrameHandler handler, std::size_t payload_bytes_max) {
  handler_ = std::make_shared<const FrameHandler>(std::move(handler));
  payload_bytes_max_ = payload_bytes_max;
}

std::shared_ptr<FrameSocket> FrameSocket::move_to(asio::io_context& context) {
  auto moved = std::make_shared<FrameSocket>(stream_.move_to(context));
  moved->proven_secret_ = proven_secret_;
  moved->has_preamble_ = true;
  moved->input_.append(input_.view().substr(consumed_));
  moved->output_ = std::move(output_);
  moved->front_bytes_sent_ = front_bytes_sent_;
  moved->unsent_bytes_ = unsent_bytes_;
  close();
  return moved;
}

std::string FrameSocket::peer_host() const {
  error_code error;
  const ByteStream::Endpoint peer = stream_.peer(error);
  return error ? "" : peer.address().to_string();
}

void FrameSocket::resume() {
  wait_readable();
  flush_soon();
}

void FrameSocket::wait_readable() {
  if (closed_) return;
  stream_.wait_readable([self = shared_from_this()](error_code error) {
    if (!error) self->on_readable();
  });
}

void FrameSocket::on_readable() {
  std::size_t bytes = 0;
  bool has_more = true;
  while (has_more && bytes < kShortTurnBytes) has_more = read_some(bytes);
  if (has_more && handler_->allows_long_turn && handler_->allows_long_turn()) {
    const std::chrono::nanoseconds end = thread_cpu_time() + kLongTurn;
    while (read_some(bytes) && thread_cpu_time() < end) {}
  }
  wait_readable();
}

bool FrameSocket::read_some(std::size_t& total_bytes) {
  if (closed_) return false;
  error_code error;
  // Before the handshake the limit is small.
  const std::size_t wanted = std::min(kReadBytes, payload_bytes_max_);
  const std::size_t before = input_.size();
  const std::size_t bytes = stream_.read_some(asio::buffer(input_.extend(wanted), wanted), error);
  input_.truncate(before + bytes);
  if (error && error != asio::error::would_block) on_error(error);
  total_bytes += bytes;
  has_received_ |= bytes != 0;
  return !error && process_input() && bytes == wanted;
}

bool FrameSocket::process_input() {
  if (!close_when_written_) return process_preamble() && process_frames();
  input_.clear();
  consumed_ = 0;
  return true;
}

bool FrameSocket::process_preamble() {
  if (has_preamble_ || input_.size() < cluster::kPreambleBytes) return true;
  has_preamble_ = true;
  consumed_ = cluster::kPreambleBytes;
  const std::shared_ptr<const FrameHandler> handler = handler_;
  handler->on_preamble(input_.view().substr(0, cluster::kPreambleBytes));
  return !closed_;
}

bool FrameSocket::process_frames() {
  while (has_preamble_ && !close_when_written_) {
    const cluster::FrameView frame = cluster::next_frame(input_.view().substr(consumed_), payload_bytes_max_);
    if (frame.state == cluster::FrameView::State::too_long) {
      fail(fmt::format("a frame of {} bytes exceeds the limit of {} bytes", frame.size_bytes, payload_bytes_max_));
      return false;
    }
    if (frame.state == cluster::FrameView::State::incomplete) break;
    consumed_ += frame.size_bytes;
    // The handler may pass the socket to another one.
    const std::shared_ptr<const FrameHandler> handler = handler_;
    handler->on_frame(frame.kind, frame.payload);
    if (closed_) return false;
  }
  // A long incomplete frame must not be moved after every read.
  if (consumed_ >= input_.size() / 2) {
    input_.drop_front(consumed_);
    consumed_ = 0;
  }
  if (input_.empty() && input_.capacity() > kInputCapacityKept) input_.release();
  const std::shared_ptr<const FrameHandler> handler = handler_;
  if (handler->on_read_end && !close_when_written_) handler->on_read_end();
  return !closed_;
}

void FrameSocket::send(std::string bytes) { send(shared_bytes(bytes)); }

void FrameSocket::send(FrameBytes bytes) {
  if (closed_ || close_when_written_ || bytes->empty()) return;
  unsent_bytes_ += bytes->size();
  output_.push_back(std::move(bytes));
  flush_soon();
}

// Writes later: more output may follow in the same turn.
void FrameSocket::flush_soon() {
  if (std::exchange(writing_, true)) return;
  asio::post(stream_.get_executor(), [self = shared_from_this()] { self->flush(); });
}

void FrameSocket::flush() {
  for (std::size_t written = 0; written < kWrittenBytesPerTurn && !output_.empty();) {
    error_code error;
    written += write_some(error);
    if (error == asio::error::would_block)
      return stream_.wait_writable([self = shared_from_this()](error_code closed) {
        if (!closed) self->flush();
      });
    if (error) return on_error(error);
  }
  writing_ = false;
  if (closed_) return;
  if (!output_.empty()) return flush_soon();
  if (close_when_written_) linger();
}

std::size_t FrameSocket::write_some(error_code& error) {
  WriteBuffers buffers(front_bytes_sent_);
  for (std::size_t i = 0; i < output_.size() && !buffers.full(); ++i) buffers.add_pieces(*output_[i]);
  const std::size_t bytes = stream_.write_some(buffers, error);
  unsent_bytes_ -= bytes;
  for (front_bytes_sent_ += bytes; !output_.empty() && front_bytes_sent_ >= output_.front()->size();
       output_.pop_front())
    front_bytes_sent_ -= output_.front()->size();
  return bytes;
}

void FrameSocket::send_now(FrameBytes bytes) {
  if (closed_ || close_when_written_) return;
  unsent_bytes_ += bytes->size();
  output_.push_back(std::move(bytes));
  error_code error;
  while (!error && !output_.empty()) write_some(error);
  if (!output_.empty()) flush_soon();
}

bool FrameSocket::carry_out(const manage::PeerHandshake::Step& step, TlsSide side) {
  if (step.tls_key.empty()) {
    send(step.send);
    return true;
  }
  if (!step.send.empty()) send_now(shared_bytes(step.send));
  // Bytes that have arrived in plain text must not pass for encrypted ones.
  if (consumed_ != input_.size() || !output_.empty() || stream_.tls() != nullptr) return false;
  stream_.start_tls(step.tls_key, side);
  send(step.send_encrypted);
  return true;
}

void FrameSocket::on_error(const error_code& error) {
  if (stream_.tls() != nullptr && !stream_.tls()->failure().empty()) return on_tls_failure();
  closed_by_peer_ =
      error == asio::error::eof || error == asio::error::connection_reset || error == asio::error::broken_pipe;
  fail(error == asio::error::eof ? "the peer closed the connection" : error.message());
}

// The peer has been sent a TLS alert with the reason. One without TLS gets it in plain text.
void FrameSocket::on_tls_failure() {
  const bool peer_is_plaintext = stream_.tls()->peer_is_plaintext();
  const std::string why = stream_.tls()->failure() + (peer_is_plaintext ? " (cluster.ssl_options)" : "");
  has_tls_failure_ = true;
  stream_.drop_tls();
  drop_output();
  if (peer_is_plaintext) {
    std::string refusal = cluster::preamble();
    append_frame(refusal, PeerFrame::rejection, cluster::rejection_of(cluster::PeerError::Kind::tls_required).text);
    send(std::move(refusal));
  }
  const std::shared_ptr<const FrameHandler> handler = handler_;
  const bool leaving = close_when_written_;
  close_when_written();
  if (!leaving) handler->on_closed(why);
}

void FrameSocket::fail(const std::string& why) {
  const std::shared_ptr<const FrameHandler> handler = handler_;
  const bool leaving = close_when_written_;
  close();
  if (handler && !leaving) handler->on_closed(why);
}

void FrameSocket::close_when_written() {
  if (closed_ || std::exchange(close_when_written_, true)) return;
  // Output that waits for the TLS handshake would delay the close.
  if (!stream_.is_ready()) drop_output();
  flush_soon();
}

void FrameSocket::drop_output() {
  output_.clear();
  front_bytes_sent_ = 0;
  unsent_bytes_ = 0;
  writing_ = false;
}

// Reads and discards input for a while: closing a connection with unread input resets it, and the peer would lose the
// last output.
void FrameSocket::linger() {
  stream_.shut_down_output();
  linger_timer_.expires_after(kLingerTime);
  linger_timer_.async_wait([self = shared_from_this()](error_code error) {
    if (!error) self->close();
  });
}

void FrameSocket::close() {
  if (std::exchange(closed_, true)) return;
  stream_.close();
  linger_timer_.cancel();
  drop_output();
  // One of its functions may be running.
  asio::post(stream_.get_executor(), [handler = std::move(handler_)] {});
}

}  // namespace warren::server
