// One client of the control socket.
#pragma once

#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "server/admin/control_socket.hpp"

namespace warren::server {

// A connection to the control socket. It lives until its socket closes and no request is pending.
class ControlConnection : public std::enable_shared_from_this<ControlConnection> {
 public:
  ControlConnection(boost::asio::local::stream_protocol::socket socket, RequestHandler on_request,
                    std::shared_ptr<std::size_t> clients);
  ~ControlConnection();

  void start() { read(); }

 private:
  static constexpr std::chrono::seconds kIdleTimeout{60};

  void read();
  void read_line(std::size_t bytes_max);
  void on_request_line(std::string_view line);
  void send_result(manage::AdminResult answer, bool last);
  void send_line(std::string line, bool last);
  void start_idle_timer();
  void close();

  boost::asio::local::stream_protocol::socket socket_;
  boost::asio::steady_timer idle_timer_;
  RequestHandler on_request_;
  std::shared_ptr<std::size_t> client_count_;
  std::string input_;   // bytes that were received but not yet parsed
  std::string output_;  // the line that is being sent
};

}  // namespace warren::server
