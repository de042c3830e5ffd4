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

// The buffers to write in one system call.
class WriteBuffers {
 public:
  // Skips the first `sent` bytes, which earlier calls have sent.
  explicit WriteBuffers(std::size_t sent = 0) : skip_(sent) {}

  // Appends a buffer without copying it, leaving out bytes that were already sent. Requires: !full().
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
  // The buffers to write. Asio passes at most 64 to one system call.
  boost::container::static_vector<boost::asio::const_buffer, 64> pieces_;
  std::size_t skip_;
};

// Converts an IPv4-mapped IPv6 endpoint, as a dual-stack socket reports it, to plain IPv4.
boost::asio::ip::tcp::endpoint without_mapping(const boost::asio::ip::tcp::endpoint& endpoint);

// Wraps the descriptor, which may be -1, in a socket that owns it. After an error, the socket is not open.
boost::asio::ip::tcp::socket adopt_socket(boost::asio::io_context& context, int descriptor);

// A TCP connection with optional TLS. It never blocks: a call that would have to wait sets would_block. For plain text,
// the only overhead is a null check.
class ByteStream {
 public:
  using Error = boost::system::error_code;
  using Endpoint = boost::asio::ip::tcp::endpoint;

  // Creates a plain-text stream.
  explicit ByteStream(boost::asio::ip::tcp::socket socket);
  // Creates a TLS stream, or a plain-text one if the context is null. The peer receives no output before both sides
  // have verified each other.
  ByteStream(boost::asio::ip::tcp::socket socket, const TlsContext* context, TlsSide side);
  // Creates a stream over an existing TLS session of the same socket, or in plain text if `tls` is null.
  ByteStream(boost::asio::ip::tcp::socket socket, std::unique_ptr<TlsSession> tls);

  // Reads available input, and returns the byte count. If the buffer is not filled, no more input is available for now.
  std::size_t read_some(boost::asio::mutable_buffer to, Error& error) {
    return tls_ ? tls_->read(to, error) : socket_.read_some(to, error);
  }
  // Reads available input into `first` and, once that is full, into `second`.
  std::size_t read_some(boost::asio::mutable_buffer first, boost::asio::mutable_buffer second, Error& error);
  // Writes as much as the socket accepts, and returns the byte count. After would_block, the next call must begin with
  // the same bytes.
  std::size_t write_some(const WriteBuffers& buffers, Error& error) {
    return tls_ ? tls_->write(buffers.pieces(), error) : socket_.write_some(buffers.pieces(), error);
  }
  // wait_readable() and wait_writable() call `handler` with an error code once another read or write may succeed, or
  // the stream is closed.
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
  // Cancels all waits and returns the descriptor, which the caller must close, or -1 if the stream is closed. Requires:
  // plain text.
  int release();
  // Cancels all waits, closes this stream, and returns one for the same connection on another context. After an error,
  // the returned stream is closed too.
  ByteStream move_to(boost::asio::io_context& context);
  // Configures the socket so that the connection closes within seconds if the peer's host crashes.
  void detect_dead_peer();
  // Whether the peer has closed or reset the connection, even if its last input is still unread.
  bool has_hung_up();

  // Returns the peer's endpoint. IPv4-mapped addresses are converted to IPv4.
  Endpoint peer(Error& error) const;
  Endpoint local(Error& error) const;
  auto get_executor() { return socket_.get_executor(); }

  // Whether the TLS handshake is done. Always true for plain text.
  bool is_ready() const { return !tls_ || tls_->is_ready(); }
  // The TLS session, or null. If TLS has failed, the session stores the reason.
  const TlsSession* tls() const { return tls_.get(); }
  // Switches to TLS with this pre-shared key. Requires: the stream is in plain text.
  void start_tls(const Secret& key, TlsSide side) {
    tls_ = std::make_unique<TlsSession>(key, side, socket_.native_handle());
  }
  // Reverts to plain text after TLS has failed.
  void drop_tls() { tls_.reset(); }

 private:
  boost::asio::ip::tcp::socket socket_;
  std::unique_ptr<TlsSession> tls_;
};

}  // namespace warren::server
