#include "server/client_connection.hpp"

#include <boost/asio/error.hpp>
#include <utility>

#include "base/limits.hpp"
#include "server/clocks.hpp"

namespace warren::server {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

// Reads in a row before other connections get their turn.
constexpr int kReadsPerTurn = 2;
// The rest of a longer body is read into its message, together with enough bytes to begin the next message.
constexpr std::size_t kDirectReadBytesMin = 48 << 10;
constexpr std::size_t kAfterBodyBytes = 5 << 10;

// The input of all connections of a thread, one after another.
asio::mutable_buffer read_buffer() {
  thread_local const auto bytes = std::make_unique_for_overwrite<char[]>(limits::kReadBytesMax);
  return {bytes.get(), limits::kReadBytesMax};
}

}  // namespace

WriteBuffers next_buffers(const broker::session::Output& output, std::size_t sent) {
  WriteBuffers buffers(sent);
  buffers.add_pieces(output);
  return buffers;
}

ClientConnection::ClientConnection(SessionThread& thread, SessionId session, ByteStream stream)
    : thread_(thread), session_(session), stream_(std::move(stream)) {}

void ClientConnection::wait_readable() {
  if (waiting_readable_ || !reading_ || closed_) return;
  waiting_readable_ = true;
  stream_.wait_readable([self = shared_from_this()](error_code error) {
    self->waiting_readable_ = false;
    if (!error) self->on_readable();
  });
}

void ClientConnection::on_readable() {
  const Instant now = read_instant();
  int reads = thread_.pacing.has_short_turns(now) ? 1 : kReadsPerTurn;
  while (reads-- > 0 && reading_ && !closed_ && read_some(now)) {}
  wait_readable();
}

bool ClientConnection::read_some(Instant now) {
  std::span<char> body = thread_.body_space(session_);
  if (body.size() < kDirectReadBytesMin) body = {};
  body = body.first(std::min(body.size(), limits::kReadBytesMax));
  // A session keeps the input that follows a delayed login, so a stranger is read in small parts.
  has_login_ = has_login_ || thread_.has_login(session_);
  const std::size_t wanted = has_login_ ? thread_.pacing.read_bytes(pace_, now) : limits::kFrameBytesMin;
  const asio::mutable_buffer rest = asio::buffer(read_buffer(), body.empty() ? wanted : kAfterBodyBytes);
  error_code error;
  const std::size_t bytes = stream_.read_some({body.data(), body.size()}, rest, error);
  if (error && error != asio::error::would_block) finish();
  if (error) return false;
  if (!body.empty()) thread_.run_input(shard::ClientBytes{session_, {body.data(), std::min(bytes, body.size())}});
  if (bytes > body.size())
    thread_.run_input(shard::ClientBytes{session_, {static_cast<const char*>(rest.data()), bytes - body.size()}});
  thread_.pacing.on_read(pace_, bytes, thread_.last_work, now);
  return bytes == body.size() + rest.size();
}

void ClientConnection::set_reading(bool on) {
  reading_ = on;
  wait_readable();
}

void ClientConnection::check_hang_up() {
  if (!closed_ && stream_.has_hung_up()) thread_.run_input(shard::ClientHungUp{session_});
}

void ClientConnection::write(broker::session::Output output) {
  output_ = std::move(output);
  sent_bytes_ = 0;
  writing_ = true;
  write_some();
}

void ClientConnection::write_some(bool resumed) {
  bool progress = false;
  while (!closed_ && sent_bytes_ < output_.size()) {
    error_code error;
    const std::size_t bytes = stream_.write_some(next_buffers(output_, sent_bytes_), error);
    if (error == asio::error::would_block) {
      wait_writable();
      if (resumed && progress) thread_.run_input(shard::PartlySent{session_});
      return;
    }
    if (error) return finish();
    sent_bytes_ += bytes;
    progress = true;
  }
  const Instant now = read_instant();
  ClientPacing::on_write(pace_, sent_bytes_, now);
  if (sent_bytes_ < limits::kOutputHighWaterBytes / 2 || !thread_.pacing.has_short_turns(now)) return on_written();
  // A consumer of a backlog would get more output until its socket is full.
  asio::post(stream_.get_executor(), [self = shared_from_this()] { self->on_written(); });
}

void ClientConnection::on_written() {
  if (closed_) return;
  writing_ = false;
  thread_.run_input(shard::ClientBytesSent{session_, sent_bytes_, std::move(output_)});
  if (close_when_written_ && !writing_) finish();
}

void ClientConnection::wait_writable() {
  stream_.wait_writable([self = shared_from_this()](error_code error) {
    if (!error) self->write_some(true);
  });
}

void ClientConnection::close(bool at_once) {
  close_when_written_ = true;
  if (at_once || !writing_) finish();
}

void ClientConnection::finish() {
  if (std::exchange(closed_, true)) return;
  stream_.shut_down_output();
  stream_.discard_input();
  stream_.close();
  thread_.on_closed(session_);
}

}  // namespace warren::server
