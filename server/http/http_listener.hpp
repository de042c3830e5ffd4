// Accepts HTTP clients at one address.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "server/http/http_quota.hpp"
#include "server/http/http_site.hpp"
#include "server/transport/tls_server.hpp"

namespace warren::server {

class ApiHandler;

// Accepts HTTP connections on the context's thread. The requests of one connection run one after another. The number of
// connections is limited; at the limit, a new connection evicts the longest-idle connection from the busiest client
// address.
class HttpListener {
 public:
  // Creates a listener for `site`. All listeners of a site share its `quota`; if that is null, the listener creates its
  // own. If `tls` is null, the listener serves plain HTTP.
  HttpListener(boost::asio::io_context& context, std::shared_ptr<const HttpSite> site,
               std::shared_ptr<HttpQuota> quota = nullptr, std::shared_ptr<const TlsServer> tls = nullptr);
  ~HttpListener() { close(); }

  // Starts listening. Returns an error message, or an empty string on success. Port 0 chooses a free port. If
  // `is_shared`, the port may already be in use by a listener that has called share_port().
  std::string open(const std::string& address, std::uint16_t port, bool is_shared = false);
  // Lets another listener open the same port by passing `is_shared` to open(). Requires: this listener is open.
  void share_port();
  std::uint16_t port() const { return port_; }
  // Stops accepting clients. Pending requests still get their responses.
  void close();

 private:
  void accept();
  void add_connection(boost::asio::ip::tcp::socket socket);
  // Closes the longest-idle connection if the limit is reached. Returns false if all connections await responses.
  bool close_longest_idle();

  boost::asio::io_context& context_;
  const std::shared_ptr<const HttpSite> site_;
  const std::shared_ptr<const TlsServer> tls_;
  const std::shared_ptr<HttpQuota> quota_;
  boost::asio::ip::tcp::acceptor acceptor_;
  // Delays accept() after an error. Handlers keep a weak pointer to it, to detect that the listener was destroyed.
  std::shared_ptr<boost::asio::steady_timer> retry_timer_;
  std::vector<std::weak_ptr<ApiHandler>> connections_;
  std::uint16_t port_ = 0;
};

}  // namespace warren::server
