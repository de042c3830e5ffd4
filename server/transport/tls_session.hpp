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

// One side of a TLS connection. read() and write() first complete the handshake. If a peer triggers TLS messages but
// does not read them, the session stops reading from that peer. On failure, the peer is sent a TLS alert with the
// reason.
class TlsSession {
 public:
  using Error = boost::system::error_code;
  using Wait = boost::asio::socket_base::wait_type;

  // Requires: the socket does not block, and outlives the session. The process ignores SIGPIPE.
  TlsSession(const TlsContext& context, TlsSide side, int socket);
  // Creates a session that authenticates with a pre-shared key instead of certificates.
  TlsSession(const Secret& key, TlsSide side, int socket);

  // Requires the server's certificate to match this name or address. Call it before the handshake. Returns false if the
  // name is invalid.
  bool expect_server(const std::string& name);
  // Performs only the handshake, and leaves later input in the socket. Sets would_block until the handshake is done.
  void shake_hands(Error& error);
  // Reads decrypted input, and returns the byte count. read() and write() set `error` to would_block, eof or the
  // socket's error, or to protocol_error after a TLS failure.
  std::size_t read(boost::asio::mutable_buffer to, Error& error);
  // Sends full TLS records, as many as the socket takes at once. After would_block, the next call must begin with the
  // same bytes.
  std::size_t write(std::span<const boost::asio::const_buffer> buffers, Error& error);

  // The socket event to wait for before the next read() or write(). Reading may need a writable socket.
  Wait read_waits_for() const { return read_waits_for_; }
  Wait write_waits_for() const { return write_waits_for_; }
  // Whether the next read() has a result even if the socket has no input.
  bool has_input() const { return has_input_; }
  // Tells the peer that no more output follows.
  void shut_down_output();

  // Whether the handshake is done: both certificates are verified, as far as this side can know.
  bool is_ready() const;
  // Why TLS failed; empty if it has not.
  const std::string& failure() const { return failure_; }
  // Whether TLS failed because the peer does not use it.
  bool peer_is_plaintext() const { return peer_is_plaintext_; }
  // The OpenSSL handle, for queries about the connection.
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
  Error error_;  // a permanent error, which every further call reports
  std::string failure_;
};

}  // namespace warren::server
