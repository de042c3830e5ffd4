// Connects to a peer.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "server/peers/frame_socket.hpp"
#include "server/peers/peer_identity.hpp"
#include "server/transport/lookup.hpp"

namespace warren::server {

struct ConnectTarget {
  std::string host;
  std::uint16_t port = 0;
  std::string name = {};  // the expected node name; if empty, any name is accepted
  std::chrono::milliseconds timeout{};
  ShardIndex lane = 0;  // the lane number, if the connection is for a lane
};

// Makes one connection attempt: resolves the host, connects, and has the peer prove the cluster secret.
class Connector : public std::enable_shared_from_this<Connector> {
 public:
  // Receives the result of the attempt: the socket, or null and an error. Called once, and never after cancel().
  using ConnectHandler = std::function<void(std::shared_ptr<FrameSocket>, const cluster::PeerError& error)>;

  static std::shared_ptr<Connector> start(boost::asio::io_context& context, const PeerIdentity& self,
                                          cluster::ConnectionPurpose purpose, ConnectTarget to, ConnectHandler outcome);
  void cancel();
  // Whether the attempt failed although a process answered, because one side rejected the other.
  bool is_refused() const { return is_refused_; }

  Connector(boost::asio::io_context& context, const PeerIdentity& self, cluster::ConnectionPurpose purpose,
            ConnectTarget to, ConnectHandler outcome);
  ~Connector();

 private:
  void resolve();
  void connect(const boost::asio::ip::tcp::resolver::results_type& addresses);
  void start_handshake();
  void on_handshake_step(const manage::PeerHandshake::Step& step);
  void finish(std::shared_ptr<FrameSocket> socket, const cluster::PeerError& error);

  ConnectTarget target_;
  const std::shared_ptr<const TlsContext> tls_;
  manage::PeerHandshake handshake_;
  ConnectHandler handler_;
  std::shared_ptr<Lookup> lookup_;
  boost::asio::ip::tcp::socket socket_;
  boost::asio::steady_timer deadline_;
  std::shared_ptr<FrameSocket> frame_socket_;
  bool finished_ = false;
  bool is_refused_ = false;
};

}  // namespace warren::server
