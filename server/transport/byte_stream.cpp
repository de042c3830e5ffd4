#include "server/transport/byte_stream.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

namespace warren::server {

namespace asio = boost::asio;
using asio::ip::tcp;

namespace {

constexpr std::size_t kDiscardedBytesMax = 256 << 10;

}  // namespace

tcp::endpoint without_mapping(const tcp::endpoint& endpoint) {
  const asio::ip::address address = endpoint.address();
  if (!address.is_v6() || !address.to_v6().is_v4_mapped()) return endpoint;
  return {asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6()), endpoint.port()};
}

tcp::socket adopt_socket(asio::io_context& context, int descriptor) {
  tcp::socket socket(context);
  boost::system::error_code error;
  // Reads and writes do not depend on the address family.
  if (descriptor >= 0) socket.assign(tcp::v4(), descriptor, error);
  if (error) ::close(descriptor);
  return socket;
}

ByteStream::ByteStream(tcp::socket socket) : socket_(std::move(socket)) {
  Error ignored;
  socket_.non_blocking(true, ignored);
  socket_.set_option(tcp::no_delay(true), ignored);
}

ByteStream::ByteStream(tcp::socket socket, const TlsContext* context, TlsSide side) : ByteStream(std::move(socket)) {
  if (context != nullptr) tls_ = std::make_unique<TlsSession>(*context, side, socket_.native_handle());
}

ByteStream::ByteStream(tcp::socket socket, std::unique_ptr<TlsSession> tls) : ByteStream(std::move(socket)) {
  tls_ = std::move(tls);
}

std::size_t ByteStream::read_some(asio::mutable_buffer first, asio::mutable_buffer second, Error& error) {
  if (first.size() == 0) return read_some(second, error);
  if (!tls_) return socket_.read_some(std::array{first, second}, error);
  const std::size_t bytes = tls_->read(first, error);
  Error repeated_by_next_read;
  return bytes < first.size() ? bytes : bytes + tls_->read(second, repeated_by_next_read);
}

void ByteStream::shut_down_output() {
  if (tls_) tls_->shut_down_output();
  Error ignored;
  socket_.shutdown(tcp::socket::shutdown_send, ignored);
}

void ByteStream::discard_input() {
  // With MSG_TRUNC, Linux copies nothing.
  ::recv(socket_.native_handle(), nullptr, kDiscardedBytesMax, MSG_TRUNC | MSG_DONTWAIT);
}

void ByteStream::close() {
  Error ignored;
  socket_.close(ignored);
}

int ByteStream::release() {
  Error ignored;
  return socket_.release(ignored);
}

ByteStream ByteStream::move_to(asio::io_context& context) {
  tcp::socket socket = adopt_socket(context, release());
  // The session knows only the number of the descriptor, which may be used again.
  if (!socket.is_open()) tls_.reset();
  return {std::move(socket), std::move(tls_)};
}

bool ByteStream::has_hung_up() {
  pollfd request{socket_.native_handle(), POLLRDHUP, 0};
  return ::poll(&request, 1, 0) > 0;
}

void ByteStream::detect_dead_peer() {
  const auto set = [this](int level, int option, int value) {
    ::setsockopt(socket_.native_handle(), level, option, &value, sizeof value);
  };
  constexpr int kIdle_s = 5;
  constexpr int kProbes = 3;
  constexpr int kUnanswered_ms = 10'000;
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, kIdle_s);
  set(IPPROTO_TCP, TCP_KEEPINTVL, kIdle_s);
  set(IPPROTO_TCP, TCP_KEEPCNT, kProbes);
  set(IPPROTO_TCP, TCP_USER_TIMEOUT, kUnanswered_ms);
}

tcp::endpoint ByteStream::peer(Error& error) const { return without_mapping(socket_.remote_endpoint(error)); }

tcp::endpoint ByteStream::local(Error& error) const { return without_mapping(socket_.local_endpoint(error)); }

}  // namespace warren::server
