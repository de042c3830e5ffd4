#include "server/client_handshakes.hpp"

#include <fmt/core.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/error.hpp>
#include <utility>

#include "base/exception_guard.hpp"
#include "server/descriptor_limit.hpp"
#include "server/log.hpp"
#include "server/transport/byte_stream.hpp"
#include "server/transport/proxy_header.hpp"
#include "server/transport/tls_names.hpp"

namespace warren::server {

namespace asio = boost::asio;
using asio::ip::tcp;

namespace {

constexpr std::size_t kPendingClientsMax = 2048;
constexpr std::chrono::seconds kClientHandshakeTimeout{10};
constexpr std::chrono::milliseconds kDeadlineInterval{250};
constexpr std::uint64_t kLinesPerPeriod = 20;
constexpr std::chrono::seconds kLogPeriod{1};

std::string endpoint_text(const tcp::endpoint& endpoint) {
  return fmt::format("{}:{}", endpoint.address().to_string(), endpoint.port());
}

}  // namespace

struct ClientHandshakes::PendingClient {
  std::uint64_t number;
  tcp::socket socket;
  std::shared_ptr<const TlsContext> tls_context;  // null: in plain text
  std::chrono::steady_clock::time_point began_at = std::chrono::steady_clock::now();
  tcp::endpoint connected_from = {};  // the client or its proxy
  tcp::endpoint client = {};
  tcp::endpoint server = {};
  ProxyHeader proxy = {};
  std::unique_ptr<TlsSession> tls = {};
};

ClientHandshakes::ClientHandshakes(asio::io_context& context, const AmqpListenerSettings& settings, Networks proxies,
                                   ReadyHandler on_ready)
    : settings_(settings),
      proxies_(std::move(proxies)),
      on_ready_(std::move(on_ready)),
      pending_max_(std::min(kPendingClientsMax, strangers_max())),
      timer_(context) {}

void ClientHandshakes::start(tcp::socket socket, const TlsServer* tls) {
  const auto client = std::make_shared<PendingClient>(
      PendingClient{++last_number_, std::move(socket), tls != nullptr ? tls->context() : nullptr});
  Error error;
  client->socket.non_blocking(true, error);
  if (error || !set_endpoints(*client)) return;
  if (pending_.empty()) check_deadlines();
  if (pending_.size() >= pending_max_)
    refuse(PendingClientRef(pending_.at(crowd_.first_to_evict())), "too many connections have not logged in yet");
  pending_.emplace(client->number, client);
  crowd_.add(client->number, client->connected_from.address().to_string());
  if (settings_.proxy_protocol && !proxies_.contains(client->connected_from.address()))
    return refuse(client, "the client is not a trusted proxy (see proxy_protocol.networks)");
  continue_with(client);
}

std::optional<AcceptedClient> ClientHandshakes::without_handshake(tcp::socket socket) {
  PendingClient client{0, std::move(socket), nullptr};
  if (!set_endpoints(client)) return std::nullopt;
  return AcceptedClient{std::move(client.socket), nullptr, address_of(client)};
}

broker::session::ClientAddress ClientHandshakes::address_of(const PendingClient& client) {
  // A remote client must not pass for a local one by what its proxy reports.
  const bool loopback = client.client.address().is_loopback() && client.connected_from.address().is_loopback();
  return {fmt::format("{} -> {}", endpoint_text(client.client), endpoint_text(client.server)), loopback,
          client.client.address().to_string()};
}

// False: the client has already disconnected.
bool ClientHandshakes::set_endpoints(PendingClient& client) {
  Error error;
  client.connected_from = without_mapping(client.socket.remote_endpoint(error));
  if (!error) client.server = without_mapping(client.socket.local_endpoint(error));
  client.client = client.connected_from;
  return !error;
}

void ClientHandshakes::continue_with(const PendingClientRef& client) {
  guard_exceptions([&] { advance(client); },
                   [&](std::string_view description) {
                     log(closed_after_exception("AMQP connection from " + endpoint_text(client->client), description));
                     drop(client);
                   });
}

void ClientHandshakes::advance(const PendingClientRef& client) {
  Error error;
  if (settings_.proxy_protocol && !read_proxy_header(*client, error)) {
    if (client->proxy.state() == ProxyHeader::State::invalid) return refuse(client, client->proxy.error());
    return error == asio::error::would_block ? wait(client) : on_error(client, error);
  }
  if (client->tls_context) {
    if (!client->tls)
      client->tls =
          std::make_unique<TlsSession>(*client->tls_context, TlsSide::accepting, client->socket.native_handle());
    client->tls->shake_hands(error);
    if (error) return error == asio::error::would_block ? wait(client) : on_error(client, error);
  }
  on_done(client);
}

void ClientHandshakes::wait(const PendingClientRef& client) {
  client->socket.async_wait(client->tls ? client->tls->read_waits_for() : tcp::socket::wait_read,
                            [this, weak = std::weak_ptr(client)](Error cancelled) {
                              const PendingClientRef ready = weak.lock();
                              if (ready && !cancelled) continue_with(ready);
                            });
}

// Returns whether the header is complete. Leaves the bytes after it in the socket.
bool ClientHandshakes::read_proxy_header(PendingClient& client, Error& error) {
  std::array<char, 2048> bytes;
  while (client.proxy.state() == ProxyHeader::State::incomplete) {
    const std::size_t arrived = client.socket.receive(asio::buffer(bytes), tcp::socket::message_peek, error);
    if (error) return false;
    const std::size_t taken = client.proxy.feed({bytes.data(), arrived});
    client.socket.receive(asio::buffer(bytes, taken), 0, error);
    if (error || client.proxy.state() == ProxyHeader::State::invalid) return false;
    if (const auto& endpoints = client.proxy.endpoints()) {
      client.client = without_mapping(endpoints->client);
      client.server = without_mapping(endpoints->server);
      crowd_.remove(client.number);
      crowd_.add(client.number, client.client.address().to_string());
    }
  }
  return true;
}

void ClientHandshakes::on_error(const PendingClientRef& client, const Error& error) {
  const TlsSession* const tls = client->tls.get();
  if (tls != nullptr && tls->peer_is_plaintext())
    return refuse(client, "the client does not use TLS, which this port requires");
  if (tls != nullptr && !tls->failure().empty()) return refuse(client, tls->failure());
  // A connection that closes without sending anything only probed the port.
  if (tls == nullptr || SSL_in_before(tls->get()) == 1) return drop(client);
  refuse(client,
         error == asio::error::eof ? "the client closed the connection during the TLS handshake" : error.message());
}

void ClientHandshakes::on_done(const PendingClientRef& client) {
  pending_.erase(client->number);
  crowd_.remove(client->number);
  broker::session::ClientAddress address = address_of(*client);
  if (client->tls)
    address.tls = std::make_shared<const broker::session::ClientTls>(describe_client(client->tls->get(), settings_));
  on_ready_({std::move(client->socket), std::move(client->tls), std::move(address)});
}

void ClientHandshakes::refuse(const PendingClientRef& client, const std::string& why) {
  log_refusal(fmt::format("amqp: rejected connection from {} to port {}: {}", endpoint_text(client->client),
                          client->server.port(), why));
  drop(client);
}

void ClientHandshakes::drop(const PendingClientRef& client) {
  pending_.erase(client->number);
  crowd_.remove(client->number);
  ByteStream stream(std::move(client->socket));
  stream.shut_down_output();
  stream.discard_input();
}

void ClientHandshakes::log_refusal(const std::string& line) {
  const auto now = std::chrono::steady_clock::now();
  if (now - log_period_began_ >= kLogPeriod) {
    if (period_refusals_ > kLinesPerPeriod)
      log(fmt::format("amqp: rejected {} more connections", period_refusals_ - kLinesPerPeriod));
    log_period_began_ = now;
    period_refusals_ = 0;
  }
  if (++period_refusals_ <= kLinesPerPeriod) log(line);
}

void ClientHandshakes::check_deadlines() {
  timer_.expires_after(kDeadlineInterval);
  timer_.async_wait([this](Error cancelled) {
    if (cancelled) return;
    const auto latest = std::chrono::steady_clock::now() - kClientHandshakeTimeout;
    while (!pending_.empty() && pending_.begin()->second->began_at < latest)
      refuse(PendingClientRef(pending_.begin()->second), "handshake timed out");
    if (!pending_.empty()) check_deadlines();
  });
}

void ClientHandshakes::close() {
  timer_.cancel();
  pending_.clear();
  crowd_ = {};
}

}  // namespace warren::server
