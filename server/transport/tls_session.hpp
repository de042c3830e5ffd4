// One side of a TLS connection over a socket that does not block.
#pragma once

#include <openssl/types.h>

#include <boost/asio/buffer.hpp>
#include <boost/asio/socket_base.hpp>
#include <boost/system/error_code.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "server/transport/tls_context.hpp"

namespace warren::server {

enum class TlsSide : std::uint8_t { connecting, accepting };

// Reading and writing first carry out the handshake. A peer that causes TLS messages but does not read them is not read
// either. After a failure, the peer has been sent a TLS alert with the reason.
class TlsSession {
 public:
  using Error = boost::system::error_code;
  using Wait = boost::asio::socket_base::wait_type;

  // Requires: the socket does not block, and outlives the session. The process ignores SIGPIPE.
  TlsSession(const TlsContext& context, TlsSide side, int socket);
  // With a pre-shared key in place of certificates.
  TlsSession(const Secret& key, TlsSide side, int socket);

  // Before the handshake: the certificate must have this name or address. Returns false if it is invalid.
  bool expect_server(const std::string& name);
  // Carries out the handshake alone, and leaves later input in the socket. Sets would_block until it is done.
  void shake_hands(Error& error);
  // Like a socket, these set would_block, eof or the socket's error; and protocol_error after a failure of TLS.
  std::size_t read(boost::asio::mutable_buffer to, Error& error);
  // Sends full TLS records, as many as the socket takes at once. After would_block, the next call must begin with the
  // same bytes.
  std::size_t write(std::span<const boost::asio::const_buffer> buffers, Error& error);

  // The event of the socket after which the next read() or write() is worthwhile. Reading may need a writable socket.
  Wait read_waits_for() const { return read_waits_for_; }
  Wait write_waits_for() const { return write_waits_for_; }
  // The next read() has a result, though the socket may have no input.
  bool has_input() const { return has_input_; }
  // Tells the peer that no more output follows.
  void shut_down_output();

  // The handshake is done: both certificates are verified, as far as this side can know.
  bool is_ready() const;
  // Why TLS failed; empty: it has not.
  const std::string& failure() const { return failure_; }
  // TLS failed because the peer does not use it.
  bool peer_is_plaintext() const { return peer_is_plaintext_; }
  // For queries about the connection.
  const SSL* get() const { return tls_.get(); }

 private:
  struct Free {
    void operator()(SSL* tls) const;
  };

  std::size_t write_record(boost::asio::const_buffer bytes, Error& error);
  Error on_failure(int result, Wait& waits_for);
  void on_tls_failure();

  std::unique_ptr<SSL, Free> tls_;
  Wait read_waits_for_ = Wait::wait_read;
  Wait write_waits_for_ = Wait::wait_write;
  bool has_input_ = false;
  bool peer_is_plaintext_ = false;
  Error error_;  // every further call sets it
  std::string failure_;
};

}  // namespace warren::server
