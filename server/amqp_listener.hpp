// Accepts connections at one address.
#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "persist/disk/disk_file.hpp"
#include "server/settings/listener_settings.hpp"
#include "server/transport/port_claim.hpp"

namespace warren::server {

class AmqpListener {
 public:
  struct ListenerOptions {
    ListenerSettings where;
    bool choose_port = false;  // if the port is taken, use a free one
    bool only_ipv6 = false;    // "::" does not accept IPv4
  };
  struct ListenerHandler {
    std::function<void()> on_listening;
    std::function<void(boost::asio::ip::tcp::socket)> on_accepted;
    // Returns the context that accepts a socket and calls on_accepted. If null, the listener's own context is used.
    std::function<boost::asio::io_context&()> accepting_context = nullptr;
  };

  // Binds the port, but does not listen yet. Throws std::runtime_error with a message for the operator.
  AmqpListener(boost::asio::io_context& context, ListenerOptions options, ListenerHandler handler);
  ~AmqpListener() { close(); }

  // Start and stop accepting clients. If another process has taken the port meanwhile, open() keeps retrying.
  void open();
  void close();
  // Why the listener is not listening although it is open. Empty otherwise.
  const std::string& error() const { return error_; }
  // Callable from any thread.
  bool is_listening() const { return is_listening_; }
  // The bound port, which may differ from the configured port if `choose_port` is set. Callable from any thread.
  std::uint16_t port() const { return port_; }
  const ListenerSettings& settings() const { return options_.where; }

 private:
  class AcceptLoop;

  // Binds the port. Returns an error message, or an empty string on success.
  std::string bind();
  void listen();
  void listen_later(std::string_view why);

  const ListenerOptions options_;
  const ListenerHandler handler_;
  boost::asio::ip::tcp::acceptor acceptor_;  // holds the port until the listener listens
  std::optional<persist::FileDescriptor> listening_;
  boost::asio::steady_timer retry_timer_;
  PortClaim port_claim_;  // this node's claim on the port; used only if the node chooses the port
  std::atomic<std::uint16_t> port_;
  std::atomic<bool> is_listening_ = false;  // whether `listening_` is set
  bool is_open_ = false;
  std::string error_;  // why listening failed; while this is not empty, `retry_timer_` runs
};

}  // namespace warren::server
