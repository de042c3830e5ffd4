#include "server/registry/grpc_connection.hpp"

#include <array>
#include <utility>

#include "base/exception_guard.hpp"
#include "server/clocks.hpp"
#include "server/log.hpp"

namespace warren::server {
namespace {

// Limits of one turn. Other connections come between.
constexpr std::size_t kGrpcReadBytes = 32 << 10;
constexpr std::size_t kStrangerReadBytes = 1 << 10;  // before a login: there may be thousands of such connections
constexpr std::size_t kGrpcWriteBytes = 64 << 10;

}  // namespace

GrpcConnection::GrpcConnection(registry::ClientId id, ByteStream stream, std::string address, RegistryContext& context)
    : id_(id),
      stream_(std::move(stream)),
      context_(context),
      address_(address),
      session_(id, std::move(address), context.shared, read_clocks().instant_ms) {}

bool GrpcConnection::tick(Instant now) {
  const bool lives = session_.tick(now);
  if (session_.has_unsent() || held_bytes_ != 0) run_later();
  return lives;
}

void GrpcConnection::run_later() {
  if (std::exchange(is_scheduled_, true)) return;
  boost::asio::post(stream_.get_executor(), [self = shared_from_this()] {
    self->is_scheduled_ = false;
    self->run_guarded(&GrpcConnection::run);
  });
}

void GrpcConnection::run_guarded(void (GrpcConnection::*work)()) {
  guard_exceptions([&] { (this->*work)(); },
                   [this](std::string_view description) {
                     log(closed_after_exception("gRPC connection from " + address_, description));
                     close();
                   });
}

void GrpcConnection::run() {
  if (is_closed_) return;
  if (!write() || (session_.has_ended() && output_.empty())) return close();
  if (session_.wants_input() && !std::exchange(awaits_input_, true))
    stream_.wait_readable([self = shared_from_this()](ByteStream::Error) { self->run_guarded(&GrpcConnection::read); });
  set_held_bytes(session_.held_output_bytes() + output_.size());
}

void GrpcConnection::read() {
  awaits_input_ = false;
  if (is_closed_) return;
  std::array<char, kGrpcReadBytes> bytes;
  ByteStream::Error error;
  const std::size_t arrived =
      stream_.read_some(boost::asio::buffer(bytes, has_login() ? kGrpcReadBytes : kStrangerReadBytes), error);
  if (error && error != boost::asio::error::would_block) return close();
  std::vector<registry::Input> inputs;
  if (arrived != 0) session_.receive({bytes.data(), arrived}, read_clocks().instant_ms, inputs);
  for (registry::Input& input : inputs) context_.submit(std::move(input));
  run();
}

bool GrpcConnection::write() {
  session_.write(output_, awaits_output_ ? 0 : kGrpcWriteBytes, read_clocks().instant_ms);
  if (output_.empty() || awaits_output_) return true;
  const bool has_more = output_.size() >= kGrpcWriteBytes;
  WriteBuffers buffers;
  buffers.add(output_.data(), output_.size());
  ByteStream::Error error;
  output_.erase(0, stream_.write_some(buffers, error));
  if (error && error != boost::asio::error::would_block) return false;
  if (output_.empty()) {
    output_.shrink_to_fit();
    if (has_more) run_later();
    return true;
  }
  awaits_output_ = true;
  stream_.wait_writable([self = shared_from_this()](ByteStream::Error) {
    self->awaits_output_ = false;
    self->run_guarded(&GrpcConnection::run);
  });
  return true;
}

void GrpcConnection::set_held_bytes(std::size_t bytes) {
  const std::size_t former = std::exchange(held_bytes_, bytes);
  context_.on_output_held(static_cast<std::ptrdiff_t>(bytes - former));
}

void GrpcConnection::close() {
  if (std::exchange(is_closed_, true)) return;
  stream_.discard_input();
  stream_.close();
  set_held_bytes(0);
  context_.on_closed({id_, session_.was_sent_away()});
}

}  // namespace warren::server
