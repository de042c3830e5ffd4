// Maintains one connection to one peer: the control connection, or a lane.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "server/peers/connector.hpp"
#include "server/peers/types.hpp"

namespace warren::server {

// One connection to a peer. The node whose name sorts first connects, and the other node waits. A newer connection
// replaces an older one.
//
// Either side closes a connection on which it expects input but receives none. TCP does not notice a proxy that
// acknowledges everything and forwards nothing.
class PeerConnection : public std::enable_shared_from_this<PeerConnection> {
 public:
  struct ConnectionHandler {
    std::function<cluster::StreamState()> make_stream_state;
    // Called when both sides have sent their stream state. Returns false to close the connection.
    std::function<bool(const cluster::StreamState& remote)> on_established;
    std::function<void(cluster::PeerFrame, std::string_view)> on_frame;
    // Returns whether a frame is expected from the peer. If null, input is always expected, because the peer sends
    // heartbeats.
    std::function<bool()> expects_input = {};
    // Checks the peer process that sent this stream state. Returns the reason to refuse it, or nullopt to accept it.
    std::function<std::optional<cluster::PeerError>(const cluster::StreamState& remote)> check_process = {};
    // Called when the peer's host closes an established connection.
    std::function<void()> on_closed_by_peer = {};
    // Called after all complete frames of one read have been passed to on_frame.
    std::function<void()> on_read_end = {};
    // Returns whether the socket may keep reading for a few milliseconds while the thread's other work waits.
    std::function<bool()> allows_long_turn = {};
  };

  // `lane`: the lane number, or nullopt for the control connection. Requires: `context` and `address` outlive this
  // object, and close() is called before its destruction.
  PeerConnection(PeerContext& context, const PeerAddress& address, std::optional<ShardIndex> lane,
                 ConnectionHandler handler);

  // Connects if this node is the connecting side.
  void start();
  // Takes over an authenticated connection.
  void set_socket(std::shared_ptr<FrameSocket> socket);
  // Returns the socket, or null until both sides have sent their stream state.
  FrameSocket* ready() const { return is_established_ ? socket_.get() : nullptr; }
  // Why the last connection attempt was refused. Cleared when a connection is established.
  Refusal& refusal() { return refusal_; }
  // Closes the connection and makes a new one.
  void reconnect();
  // Tells the peer why it is refused, and closes the connection. Requires: there is a connection.
  void refuse(const cluster::PeerError& why);
  // Reconnects if the peer authenticated with a cluster secret that this node no longer accepts.
  void on_secrets_changed();
  void close();

 private:
  bool is_connector() const { return context_.identity.name < address_.name; }
  std::size_t payload_bytes_max() const;
  void connect();
  void connect_later();
  void start_timer(std::chrono::milliseconds time, void (PeerConnection::*then)());
  void on_connected(std::shared_ptr<FrameSocket> socket, const cluster::PeerError& error);
  void on_stream_state_timeout() { on_error("no stream state received in time"); }
  void on_frame(cluster::PeerFrame kind, std::string_view payload);
  void on_stream_state(std::string_view payload);
  void check_silence();
  void on_closed(const std::string& why);
  void on_refused(const cluster::PeerError& why);
  void on_error(const std::string& why);
  void disconnect();

  PeerContext& context_;
  const PeerAddress& address_;
  const std::optional<ShardIndex> lane_;
  const ConnectionHandler handler_;
  std::shared_ptr<Connector> connector_;
  std::shared_ptr<FrameSocket> socket_;
  cluster::StreamState sent_state_;
  bool is_established_ = false;
  bool closed_ = false;
  boost::asio::steady_timer timer_;  // times the next attempt, the wait for the peer's stream state, or check_silence()
  std::chrono::milliseconds backoff_;
  std::chrono::milliseconds silence_interval_;
  bool was_unresponsive_ = false;  // the peer had sent nothing at the last check
  Refusal refusal_;
  std::string last_error_;  // the last error logged; empty after a success
};

}  // namespace warren::server
