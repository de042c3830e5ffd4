// Finds out whether the process behind a closed connection seems to have ended. A running process listens on its port,
// so a host that closes the connection and then refuses a new one has probably lost it. A firewall that resets
// connections, or a proxy that restarts, looks the same: the result is a guess (cluster/controller/members/outages).
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

namespace warren::server {

class EndProbe : public std::enable_shared_from_this<EndProbe> {
 public:
  // Starts probing the port. Calls `ended` once if the port refuses connections. Any other outcome proves nothing and
  // is ignored.
  static std::shared_ptr<EndProbe> start(boost::asio::io_context& io, std::string host, std::uint16_t port,
                                         std::function<void()> ended);
  void cancel();

  EndProbe(boost::asio::io_context& io, std::string host, std::uint16_t port, std::function<void()> ended);

 private:
  void wait();
  void connect();
  void on_connected(const boost::system::error_code& error);

  std::string host_;
  std::uint16_t port_;
  std::function<void()> on_ended_;
  boost::asio::steady_timer timer_;
  boost::asio::ip::tcp::resolver resolver_;
  boost::asio::ip::tcp::socket socket_;
  std::size_t attempts_ = 0;
};

}  // namespace warren::server
