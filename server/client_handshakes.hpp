// Handles the PROXY header and the TLS handshake of new clients, before AMQP begins.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/crowd.hpp"
#include "broker/session/client_address.hpp"
#include "server/settings/listener_settings.hpp"
#include "server/transport/networks.hpp"
#include "server/transport/tls_server.hpp"
#include "server/transport/tls_session.hpp"

namespace warren::server {

// A client that is ready to begin the AMQP handshake.
struct AcceptedClient {
  boost::asio::ip::tcp::socket socket;
  std::unique_ptr<TlsSession> tls;  // the socket's TLS session; null for plain text
  broker::session::ClientAddress address;
};

// Runs the PROXY and TLS handshakes on the listeners' thread, so that many new clients do not delay the messages of
// others. Unfinished handshakes are limited in number and duration; at the limit, a new one evicts the oldest from the
// busiest address.
class ClientHandshakes {
 public:
  using ReadyHandler = std::function<void(AcceptedClient)>;

  // `proxies`: the networks whose PROXY headers are trusted. Requires: the references outlive this object.
  ClientHandshakes(boost::asio::io_context& context, const AmqpListenerSettings& settings, Networks proxies,
                   ReadyHandler on_ready);

  // Starts a new client's handshake. `tls`: the TLS server of the accepting listener, or null for plain text. A client
  // that violates the protocol is disconnected, and the reason is logged.
  void start(boost::asio::ip::tcp::socket socket, const TlsServer* tls);
  // Accepts a client that needs neither a PROXY header nor TLS. Returns nullopt if it has already disconnected.
  // Callable from any thread.
  static std::optional<AcceptedClient> without_handshake(boost::asio::ip::tcp::socket socket);
  // Disconnects all clients that are not ready.
  void close();

 private:
  struct PendingClient;
  using PendingClientRef = std::shared_ptr<PendingClient>;
  using Error = boost::system::error_code;

  static bool set_endpoints(PendingClient& client);
  static broker::session::ClientAddress address_of(const PendingClient& client);
  // Calls advance(), and drops the client if that throws.
  void continue_with(const PendingClientRef& client);
  void advance(const PendingClientRef& client);
  void wait(const PendingClientRef& client);
  bool read_proxy_header(PendingClient& client, Error& error);
  void on_error(const PendingClientRef& client, const Error& error);
  void on_done(const PendingClientRef& client);
  void refuse(const PendingClientRef& client, const std::string& why);
  void drop(const PendingClientRef& client);
  void log_refusal(const std::string& line);
  void check_deadlines();

  const AmqpListenerSettings& settings_;
  const Networks proxies_;
  const ReadyHandler on_ready_;
  const std::size_t pending_max_;
  Crowd crowd_;
  std::map<std::uint64_t, PendingClientRef> pending_;  // the unfinished handshakes, oldest first
  std::uint64_t last_number_ = 0;
  boost::asio::steady_timer timer_;  // runs while clients are pending
  std::chrono::steady_clock::time_point log_period_began_{};
  std::uint64_t period_refusals_ = 0;  // clients refused since log_period_began_
};

}  // namespace warren::server
