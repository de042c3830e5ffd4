// The byte stream of one connection: TCP, in plain text or over TLS.
#pragma once

#include <algorithm>
#include <boost/asio/buffer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/container/static_vector.hpp>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "server/transport/tls_session.hpp"

namespace warren::server {

// Output for one system call.
class WriteBuffers {
 public:
  // Leaves out the first bytes, because earlier calls have sent them.
  explicit WriteBuffers(std::size_t sent = 0) : skip_(sent) {}

  // Requires: !full().
  void add(const char* data, std::size_t bytes) {
    const std::size_t skipped = std::min(skip_, bytes);
    skip_ -= skipped;
    if (bytes > skipped) pieces_.emplace_back(data + skipped, bytes - skipped);
  }
  // Adds as many pieces of a broker::session::Output as fit. Requires: !full().
  void add_pieces(const auto& output) {
    output.for_each_piece([this](std::string_view piece) {
      add(piece.data(), piece.size());
      return !full();
    });
  }
  bool full() const { return pieces_.size() == pieces_.capacity(); }
  const auto& pieces() const { return pieces_; }

 private:
  // Asio passes no more buffers to one system call.
  boost::container::static_vector<boost::asio::const_buffer, 64> pieces_;
  std::size_t skip_;
};

// Returns an IPv4 address of a dual-stack socket as such.
boost::asio::ip::tcp::endpoint without_mapping(const boost::asio::ip::tcp::endpoint& endpoint);

// Returns a socket of the context, which is not open after an error. Takes the descriptor, which may be -1.
boost::asio::ip::tcp::socket adopt_socket(boost::asio::io_context& context, int descriptor);

// Never blocks: a call that would have to wait sets would_block. Adds nothing to a socket in plain text but a test for
// null.
class ByteStream {
 public:
  using Error = boost::system::error_code;
  using Endpoint = boost::asio::ip::tcp::endpoint;

  // In plain text.
  explicit ByteStream(boost::asio::ip::tcp::socket socket);
  // Over TLS, unless the context is null. The peer receives no output before both sides have verified each other.
  ByteStream(boost::asio::ip::tcp::socket socket, const TlsContext* context, TlsSide side);
  // Over a TLS session of the same socket, or in plain text if it is null.
  ByteStream(boost::asio::ip::tcp::socket socket, std::unique_ptr<TlsSession> tls);

  // If fewer bytes are read than the buffer holds, there are no more for now.
  std::size_t read_some(boost::asio::mutable_buffer to, Error& error) {
    return tls_ ? tls_->read(to, error) : socket_.read_some(to, error);
  }
  // Fills the first buffer, then the second one.
  std::size_t read_some(boost::asio::mutable_buffer first, boost::asio::mutable_buffer second, Error& error);
  // After would_block, the next call must begin with the same bytes.
  std::size_t write_some(const WriteBuffers& buffers, Error& error) {
    return tls_ ? tls_->write(buffers.pieces(), error) : socket_.write_some(buffers.pieces(), error);
  }
  // Call `handler` with an error code once another read or write is worthwhile, or the stream is closed.
  template <class Handler>
  void wait_readable(Handler handler) {
    if (tls_ && tls_->has_input())
      return boost::asio::post(socket_.get_executor(), [handler = std::move(handler)]() mutable { handler(Error()); });
    socket_.async_wait(tls_ ? tls_->read_waits_for() : socket_.wait_read, std::move(handler));
  }
  template <class Handler>
  void wait_writable(Handler handler) {
    socket_.async_wait(tls_ ? tls_->write_waits_for() : socket_.wait_write, std::move(handler));
  }

  // Tells the peer that no more output follows.
  void shut_down_output();
  // Discards input that has arrived. Closing a connection with unread input resets it, and the peer would lose the last
  // output.
  void discard_input();
  void close();
  // Cancels all waits and gives up the socket, which the caller must close; -1: it is closed. Requires: plain text.
  int release();
  // Cancels all waits, and returns a stream of another context for the same connection. This one is closed afterwards,
  // and after an error that one too.
  ByteStream move_to(boost::asio::io_context& context);
  // Closes the connection within seconds if the peer's host has crashed.
  void detect_dead_peer();
  // Whether the peer has closed or reset the connection, even if its last input is still unread.
  bool has_hung_up();

  // IPv4 addresses of a dual-stack socket are shown as such.
  Endpoint peer(Error& error) const;
  Endpoint local(Error& error) const;
  auto get_executor() { return socket_.get_executor(); }

  // The TLS handshake is done.
  bool is_ready() const { return !tls_ || tls_->is_ready(); }
  // The TLS session, or null. It has the reason if TLS has failed.
  const TlsSession* tls() const { return tls_.get(); }
  // What follows is encrypted with this pre-shared key. Requires: plain text.
  void start_tls(const Secret& key, TlsSide side) {
    tls_ = std::make_unique<TlsSession>(key, side, socket_.native_handle());
  }
  // After TLS has failed: what follows is in plain text.
  void drop_tls() { tls_.reset(); }

 private:
  boost::asio::ip::tcp::socket socket_;
  std::unique_ptr<TlsSession> tls_;
};

}  // namespace warren::server
