#include "server/http/http_listener.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <tuple>
#include <utility>

#include "server/http/api_handler.hpp"
#include "server/transport/bind_acceptor.hpp"

namespace warren::server {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {

constexpr std::chrono::milliseconds kHttpAcceptRetry{100};
// A site with authentication allows this many connections in addition to the requests in progress.
constexpr std::size_t kHttpConnectionsMax = 64;
constexpr std::size_t kGrantedRequestsMax =
    HttpQuota::kOfAllTenants.requests + HttpQuota::kOfAllAdministrators.requests;

}  // namespace

HttpListener::HttpListener(asio::io_context& context, std::shared_ptr<const HttpSite> site,
                           std::shared_ptr<HttpQuota> quota, std::shared_ptr<const TlsServer> tls)
    : context_(context),
      site_(std::move(site)),
      tls_(std::move(tls)),
      quota_(quota ? std::move(quota) : std::make_shared<HttpQuota>(site_->settings.body_bytes_max)),
      acceptor_(context),
      retry_timer_(std::make_shared<asio::steady_timer>(context)) {}

std::string HttpListener::open(const std::string& address, std::uint16_t port, bool is_shared) {
  std::string why = bind_acceptor(acceptor_, {.address = address, .port = port, .is_shared = is_shared});
  error_code error;
  if (why.empty()) acceptor_.listen(asio::socket_base::max_listen_connections, error);
  if (error) why = error.message();
  if (!why.empty()) {
    close();
    return fmt::format("cannot open port {} on {} for HTTP: {}", port, address, why);
  }
  port_ = acceptor_.local_endpoint().port();
  accept();
  return {};
}

void HttpListener::share_port() { server::share_port(acceptor_); }

void HttpListener::close() {
  error_code ignored;
  acceptor_.close(ignored);
  retry_timer_->cancel();
}

void HttpListener::accept() {
  acceptor_.async_accept([this, alive = std::weak_ptr(retry_timer_)](error_code error, tcp::socket socket) {
    if (alive.expired() || error == asio::error::operation_aborted || !acceptor_.is_open()) return;
    if (!error) {
      accept();  // first, so that the listener survives an exception
      if (close_longest_idle()) add_connection(std::move(socket));
      return;
    }
    // Probably out of file descriptors.
    retry_timer_->expires_after(kHttpAcceptRetry);
    retry_timer_->async_wait([this, alive](error_code cancelled) {
      if (!cancelled && !alive.expired()) accept();
    });
  });
}

void HttpListener::add_connection(tcp::socket socket) {
  const std::shared_ptr<const TlsContext> tls = tls_ == nullptr ? nullptr : tls_->context();
  const auto client =
      std::make_shared<ApiHandler>(ByteStream(std::move(socket), tls.get(), TlsSide::accepting), site_, quota_);
  connections_.push_back(client);
  client->start();
}

bool HttpListener::close_longest_idle() {
  std::erase_if(connections_, [](const std::weak_ptr<ApiHandler>& client) { return client.expired(); });
  if (connections_.size() < kHttpConnectionsMax + (site_->on_login ? kGrantedRequestsMax : 0)) return true;
  // The address with the most connections gives way first, so that one client cannot push the others out.
  std::map<std::string, std::ptrdiff_t> counts;
  for (const std::weak_ptr<ApiHandler>& client : connections_) ++counts[client.lock()->client_address()];
  const auto rank = [&](const std::weak_ptr<ApiHandler>& weak) {
    const std::shared_ptr<ApiHandler> one = weak.lock();
    return std::tuple(one->idle_since() == ApiHandler::TimePoint::max(), -counts[one->client_address()],
                      one->idle_since());
  };
  const auto idlest = std::ranges::min_element(connections_, {}, rank);
  const std::shared_ptr<ApiHandler> client = idlest->lock();
  if (client->idle_since() == ApiHandler::TimePoint::max()) return false;
  connections_.erase(idlest);
  client->close();
  return true;
}

}  // namespace warren::server
