// The node's HTTP sites, on a thread of their own: long requests and responses delay no AMQP client.
#pragma once

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "manage/protocol/status.hpp"
#include "server/http/http_listener.hpp"

namespace warren::server {

// Serves the node's HTTP sites on a separate thread. Requires: the io_context outlives this object and everything that
// answers its requests.
class HttpServer {
 public:
  explicit HttpServer(boost::asio::io_context& context);
  // Connections whose responses have not been sent are closed.
  ~HttpServer();

  // Listens at the addresses in the site's settings. Returns an error message for each address that cannot be used.
  // `section`: the prefix of the site's TLS settings, such as "management.ssl". Requires: not started yet.
  std::vector<std::string> add(HttpSite site, const std::string& section);
  void start();

  // Stops accepting clients; pending requests still get their responses. This function and those below are callable
  // from any thread.
  void close();
  // Reads the certificates again, for new connections.
  void reload_certificates();
  // Returns the TLS server of the listener on this port, or null if it does not use TLS.
  const TlsServer* tls_at(std::uint16_t port) const;
  // Lets sites with `starts_on_loopback` listen at their configured addresses too. Their loopback listeners stay open,
  // because closing one would reset the clients that are connecting. Then calls `done`, on the server's thread.
  void leave_loopback(std::function<void()> done = [] {});
  // Returns the addresses on which a site currently listens. `section` identifies the site, as passed to add().
  std::vector<ListenerSettings> addresses(std::string_view section) const;
  // Adds the HttpQuota counters of all sites to `status`.
  void describe(manage::ProcessStatus& status) const;

 private:
  struct SiteListener {
    ListenerSettings where;
    std::shared_ptr<TlsServer> tls;          // null if the listener does not use TLS
    std::unique_ptr<HttpListener> listener;  // listens at the configured address
    std::vector<std::unique_ptr<HttpListener>> on_loopback;
    std::string section = {};
    // The address to report: the configured one if it is open, otherwise a loopback address, or empty if nothing is
    // open. Guarded by `mutex_`.
    std::string open_address = {};
    bool is_deferred = false;  // `listener` stays closed until leave_loopback() is called
  };

  // Opens a listener for the site at `where`. Returns an error message, or an empty string on success.
  std::string open(const std::shared_ptr<const HttpSite>& site, const std::shared_ptr<HttpQuota>& quota,
                   const ListenerSettings& where, const std::string& section);

  boost::asio::io_context& context_;
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_;
  std::vector<SiteListener> listeners_;
  std::vector<std::shared_ptr<const HttpQuota>> quotas_;
  mutable std::mutex mutex_;
  std::thread thread_;
};

}  // namespace warren::server
