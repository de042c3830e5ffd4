// Accepts connections at the cluster port.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/crowd.hpp"
#include "base/log_line.hpp"
#include "server/peers/frame_socket.hpp"
#include "server/peers/peer_identity.hpp"

namespace warren::server {

// Admits peers that prove they know the cluster secret. An unauthenticated connection costs a few KiB for a few
// seconds. Their number is limited; at the limit, a new connection evicts the oldest one from the busiest address.
class PeerAcceptor {
 public:
  struct AcceptHandler {
    std::function<void(std::shared_ptr<FrameSocket>, const cluster::Hello&)> on_accepted;
    std::function<void(LogLine line)> log;
    // Called when a handshake fails. `name`: the name that the peer claimed; empty if TLS failed before that.
    std::function<void(const std::string& name, const cluster::PeerError& why)> on_refused;
  };

  // Opens the cluster port. Throws std::runtime_error with a message if the port cannot be opened.
  PeerAcceptor(boost::asio::io_context& context, PeerIdentity self, const std::string& address, std::uint16_t port,
               AcceptHandler handler);
  std::uint16_t port() const;
  void close();

 private:
  struct PendingPeer {
    std::uint64_t number;
    std::shared_ptr<FrameSocket> socket;
    manage::PeerHandshake handshake;
    boost::asio::steady_timer deadline;
    bool closing = false;
  };
  using PendingPeerRef = std::shared_ptr<PendingPeer>;

  void listen(const std::string& address, std::uint16_t port);
  void accept();
  void start_handshake(boost::asio::ip::tcp::socket socket);
  void on_handshake_step(const PendingPeerRef& peer, const manage::PeerHandshake::Step& step);
  void start_deadline(const PendingPeerRef& peer, std::chrono::seconds time);
  void refuse(const PendingPeerRef& peer, const std::string& why);
  void drop(PendingPeerRef peer);
  void forget(const PendingPeer& peer);
  void log_refusal(const std::string& line);

  boost::asio::io_context& context_;
  PeerIdentity self_;
  AcceptHandler handler_;
  boost::asio::ip::tcp::acceptor acceptor_;
  std::shared_ptr<boost::asio::steady_timer> retry_timer_;
  std::map<std::uint64_t, PendingPeerRef> pending_peers_;  // unfinished handshakes, by PendingPeer::number
  Crowd crowd_;
  std::uint64_t last_number_ = 0;
  std::chrono::steady_clock::time_point last_logged_at_{};
  std::uint64_t unlogged_refusals_ = 0;  // refusals not logged yet
};

}  // namespace warren::server
