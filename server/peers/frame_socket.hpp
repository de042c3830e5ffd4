// Sends and receives frames on a connection between two nodes.
#pragma once

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.hpp"
#include "broker/session/output.hpp"
#include "cluster/peer_protocol.hpp"
#include "manage/secret/handshake.hpp"
#include "server/transport/byte_stream.hpp"

namespace warren::server {

// One or more whole frames to be sent. Reference-counted, because they may have to be sent again.
using FrameBytes = std::shared_ptr<const broker::session::Output>;

FrameBytes make_frame(cluster::PeerFrame kind, std::string_view payload);

// A connection to a peer that sends and receives frames on one io_context. The handler is never called from inside a
// call to this class, or after close(). Output that is sent during a write goes into the next write.
class FrameSocket : public std::enable_shared_from_this<FrameSocket> {
 public:
  struct FrameHandler {
    // Called once with the peer's protocol preamble, before any frame.
    std::function<void(std::string_view)> on_preamble = {};
    std::function<void(cluster::PeerFrame, std::string_view)> on_frame;
    // Called when the peer closes the connection, or after an error.
    std::function<void(const std::string& why)> on_closed;
    // Called after all complete frames of one read have been passed to on_frame.
    std::function<void()> on_read_end = {};
    // Returns whether the socket may keep reading for a few milliseconds while the thread's other work waits. If null,
    // it may not.
    std::function<bool()> allows_long_turn = {};
  };

  explicit FrameSocket(ByteStream stream);

  // Starts reading. Requires: handler.on_preamble is set.
  void start(FrameHandler handler);
  // Passes all further frames to another handler, and raises the payload limit to `payload_bytes_max`.
  void set_handler(FrameHandler handler, std::size_t payload_bytes_max);
  // Closes this object, and returns a new one for the same connection, including its unsent output. Only the thread of
  // `context` may use the new object, and it must call resume() and set_handler() first. Requires: the preamble has
  // been received.
  std::shared_ptr<FrameSocket> move_to(boost::asio::io_context& context);
  void resume();
  void send(FrameBytes bytes);
  void send(std::string bytes);
  // Writes immediately as much as the socket accepts. Calls no handler, and leaves errors to the next write, so another
  // thread may call it from DiskCalls::run_meanwhile().
  void send_now(FrameBytes bytes);
  // Sends the output of a handshake step, and begins TLS if the step says so. Returns false if that is impossible, as
  // when the peer has sent more than the handshake allows.
  [[nodiscard]] bool carry_out(const manage::PeerHandshake::Step& step, TlsSide side);
  std::size_t unsent_bytes() const { return unsent_bytes_; }
  // Returns whether any byte has arrived since the last call.
  bool take_has_received() { return std::exchange(has_received_, false); }
  // Closes the connection immediately. The handler is not called again.
  void close();
  // Closes the connection after the output is written and the peer has had a moment to read it. The handler is not
  // called again.
  void close_when_written();
  bool closed() const { return closed_; }
  // Whether the peer's host closed the connection, as opposed to a network failure.
  bool closed_by_peer() const { return closed_by_peer_; }
  // Whether the TLS handshake failed: one side rejected the other, or only one side uses TLS.
  bool has_tls_failure() const { return has_tls_failure_; }
  // Whether the peer has sent its preamble.
  bool has_preamble() const { return has_preamble_; }
  const std::string& peer_address() const { return peer_address_; }
  // Returns the peer's IP address without the port, or an empty string if the connection has ended.
  std::string peer_host() const;
  // Remembers the secret that the peer has proven in the handshake.
  void set_proven_secret(Secret secret) { proven_secret_ = std::move(secret); }
  bool has_proven_one_of(const manage::ClusterSecrets& secrets) const {
    return std::ranges::count(secrets, proven_secret_) != 0;
  }

 private:
  void wait_readable();
  void on_readable();
  // Reads once, and adds the byte count to `total_bytes`. Returns whether the socket is open and may have more input.
  bool read_some(std::size_t& total_bytes);
  bool process_input();
  bool process_preamble();
  bool process_frames();
  void flush_soon();
  void flush();
  std::size_t write_some(boost::system::error_code& error);
  void on_tls_failure();
  void drop_output();
  void linger();
  void on_error(const boost::system::error_code& error);
  void fail(const std::string& why);

  ByteStream stream_;
  boost::asio::steady_timer linger_timer_;
  std::string peer_address_;
  Secret proven_secret_;
  std::shared_ptr<const FrameHandler> handler_;
  std::size_t payload_bytes_max_ = cluster::kHandshakeBytesMax;
  ByteBuffer input_;
  std::size_t consumed_ = 0;  // the bytes of input_ already processed
  bool has_preamble_ = false;
  bool has_received_ = false;
  std::deque<FrameBytes> output_;
  std::size_t front_bytes_sent_ = 0;  // the bytes of output_.front() already sent
  std::size_t unsent_bytes_ = 0;
  bool writing_ = false;  // a write is running or scheduled
  bool close_when_written_ = false;
  bool closed_ = false;
  bool closed_by_peer_ = false;
  bool has_tls_failure_ = false;
};

}  // namespace warren::server
