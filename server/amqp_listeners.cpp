#include "server/amqp_listeners.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <boost/asio/ip/address.hpp>
#include <cstdio>
#include <stdexcept>
#include <utility>

#include "server/log.hpp"
#include "server/service_manager.hpp"
#include "server/shard_thread.hpp"

namespace warren::server {

namespace asio = boost::asio;
using asio::ip::tcp;

namespace {

constexpr const char* kTlsSection = "ssl_options";

std::vector<ListenerSettings> wanted_listeners(const Settings& settings) {
  if (!settings.amqp.listeners.empty()) return settings.amqp.listeners;
  return {{settings.listen_address, settings.amqp_port, false}};
}

std::shared_ptr<TlsServer> open_tls(asio::io_context& context, const Settings& settings) {
  if (std::ranges::none_of(settings.amqp.listeners, &ListenerSettings::tls)) return nullptr;
  auto server = TlsServer::open(context, settings.amqp.tls, kTlsSection);
  if (!server) throw std::runtime_error(server.error());
  return *std::move(server);
}

Networks read_proxy_networks(const Settings& settings) {
  auto networks = Networks::parse(settings.amqp.proxy_networks);
  if (!networks) throw std::runtime_error("invalid network in proxy_protocol.networks: " + networks.error());
  return *std::move(networks);
}

bool is_ipv4(const ListenerSettings& listener) {
  boost::system::error_code ignored;
  return asio::ip::make_address(listener.address, ignored).is_v4();
}

}  // namespace

AmqpListeners::AmqpListeners(asio::io_context& context, const Settings& settings,
                             const std::vector<std::unique_ptr<ShardThread>>& threads, std::function<void()> on_change)
    : settings_(settings),
      threads_(threads),
      on_change_(std::move(on_change)),
      tls_(open_tls(context, settings)),
      handshakes_(context, settings.amqp, read_proxy_networks(settings),
                  [this](AcceptedClient client) { pass_to_shard(std::move(client)); }) {
  const std::vector<ListenerSettings> wanted = wanted_listeners(settings);
  for (const ListenerSettings& where : wanted) {
    // Otherwise "::" would take the port of the other listener.
    const bool shares_port = std::ranges::any_of(
        wanted, [&](const ListenerSettings& other) { return other.port == where.port && is_ipv4(other); });
    add_listener(context, {where, settings.port_auto && !where.tls && where.port == settings.amqp_port, shares_port});
  }
}

void AmqpListeners::add_listener(asio::io_context& context, const AmqpListener::ListenerOptions& options) {
  const std::size_t index = listeners_.size();
  AmqpListener::ListenerHandler handler;
  handler.on_listening = [this, index] { on_listening(*listeners_[index]); };
  if (!has_handshake(options.where))
    handler.accepting_context = [this]() -> asio::io_context& { return threads_.front()->context(); };
  handler.on_accepted = [this, index](tcp::socket socket) { on_accepted(*listeners_[index], std::move(socket)); };
  listeners_.push_back(std::make_unique<AmqpListener>(context, options, std::move(handler)));
}

void AmqpListeners::open() {
  is_open_ = true;
  is_suspended_ = false;
  for (const std::unique_ptr<AmqpListener>& listener : listeners_) listener->open();
}

void AmqpListeners::close() {
  is_open_ = false;
  for (const std::unique_ptr<AmqpListener>& listener : listeners_) listener->close();
  handshakes_.close();
  on_change_();
}

void AmqpListeners::suspend() {
  is_suspended_ = true;
  for (const std::unique_ptr<AmqpListener>& listener : listeners_) listener->close();
  on_change_();
}

void AmqpListeners::resume() {
  if (is_open_) open();
}

std::string AmqpListeners::error() const {
  for (const std::unique_ptr<AmqpListener>& listener : listeners_)
    if (!listener->error().empty()) return listener->error();
  return {};
}

void AmqpListeners::reload_certificates() {
  if (tls_) tls_->reload();
}

void AmqpListeners::on_listening(const AmqpListener& listener) const {
  on_change_();
  std::string line = fmt::format(
      "warren {} listens for AMQP{} on port {} ({}), data in {}; stop it with Ctrl-C or SIGTERM", settings_.name,
      listener.settings().tls ? " over TLS" : "", listener.port(), listener.settings().address, settings_.data_dir);
  // A collector of JSON lines reads the console.
  if (settings_.log.console_format == LogFormat::json)
    log(std::move(line));
  else
    fmt::print("{}\n", line);
  std::fflush(stdout);
  // Test containers wait for this line, whose words are RabbitMQ's.
  const std::string& address = listener.settings().address;
  log(fmt::format("started {} listener on {}:{}", listener.settings().tls ? "TLS (SSL)" : "TCP",
                  is_ipv4(listener.settings()) ? address : '[' + address + ']', listener.port()));
  if (std::ranges::all_of(listeners_, [](const auto& one) { return one->is_listening(); }))
    notify_service_manager("READY=1");
}

void AmqpListeners::on_accepted(const AmqpListener& listener, tcp::socket socket) {
  // A rejected client can try another node at once.
  if (!descriptors_.admits(socket.native_handle())) return;
  // Otherwise a client without heartbeats keeps its unacked messages and exclusive queues when its host vanishes.
  boost::system::error_code ignored;
  if (settings_.amqp.has_keepalive) socket.set_option(tcp::socket::keep_alive(true), ignored);
  if (has_handshake(listener.settings()))
    handshakes_.start(std::move(socket), listener.settings().tls ? tls_.get() : nullptr);
  else if (std::optional<AcceptedClient> client = ClientHandshakes::without_handshake(std::move(socket)))
    pass_to_shard(*std::move(client));
}

void AmqpListeners::pass_to_shard(AcceptedClient client) {
  threads_[next_shard_++ % threads_.size()]->accept_client(std::move(client));
}

std::vector<ListenerSettings> AmqpListeners::addresses() const {
  std::vector<ListenerSettings> all;
  for (const std::unique_ptr<AmqpListener>& listener : listeners_)
    if (listener->is_listening())
      all.push_back({listener->settings().address, listener->port(), listener->settings().tls});
  return all;
}

}  // namespace warren::server
