#include "server/registry/registry_server.hpp"

#include <fmt/core.h>
#include <pthread.h>

#include <algorithm>
#include <utility>

#include "base/exception_guard.hpp"
#include "base/text/utf8.hpp"
#include "registry/settings.hpp"
#include "server/admin/open_listeners.hpp"
#include "server/clocks.hpp"
#include "server/event_loop.hpp"
#include "server/log.hpp"
#include "server/registry/grpc_connection.hpp"
#include "server/registry/nacos_handler.hpp"
#include "server/registry/probe.hpp"
#include "server/transport/bind_acceptor.hpp"

namespace warren::server {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {

constexpr Instant kTickEach_ms = 1000;
// Connections without a login. A new one replaces the oldest.
constexpr std::size_t kStrangersMax = 2048;
// Output that clients have not read. Beyond it, the client with the most is closed, and first those without a login.
constexpr std::size_t kHeldOutputBytesMax = 64 << 20;

}  // namespace

RegistryServer::RegistryServer(const RegistryListenerSettings& settings, std::string node_host, Submit submit,
                               CheckRegistryLogin check_login, RunAdminTask run_admin_task)
    : connections_max_(settings.connections_max),
      submit_(std::move(submit)),
      shared_{settings.http, std::move(node_host), std::move(check_login), std::move(run_admin_task)},
      descriptors_(raise_descriptor_limit()),
      strangers_max_(std::min(kStrangersMax, strangers_max() / 4 + 1)) {
  shared_.submit = [this](registry::Input input) { this->submit(std::move(input)); };
  shared_.on_closed = [this](registry::ClientGone gone) { on_closed(gone); };
  shared_.on_output_held = [this](std::ptrdiff_t bytes) { on_output_held(bytes); };
  shared_.shared.idle_timeout_ms = settings.idle_timeout_ms;
}

RegistryServer::~RegistryServer() { join(); }

std::string RegistryServer::open() {
  for (const ListenerSettings& where : shared_.http.listeners) {
    std::string why = open(where, false);
    if (why.empty()) why = open({where.address, static_cast<std::uint16_t>(where.port + kGrpcOffset), where.tls}, true);
    if (!why.empty()) return why;
  }
  return {};
}

std::string RegistryServer::open(ListenerSettings where, bool is_grpc) {
  Listener& listener = listeners_.emplace_back(Listener{where, is_grpc, tcp::acceptor(context_)});
  if (where.tls) {
    TlsSettings settings = shared_.http.tls;
    settings.offers_http2 = is_grpc;
    auto opened = TlsServer::open(context_, settings, "registry.ssl");
    if (!opened) return opened.error();
    listener.tls = *std::move(opened);
  }
  std::string why = bind_acceptor(listener.acceptor, {.address = where.address, .port = where.port});
  error_code error;
  if (why.empty()) listener.acceptor.listen(asio::socket_base::max_listen_connections, error);
  if (error) why = error.message();
  if (!why.empty())
    return fmt::format("cannot open port {} on {} for the registry's {}: {}", where.port, where.address,
                       is_grpc ? "gRPC listener (the HTTP port + 1000)" : "HTTP listener", why);
  accept(listener);
  return {};
}

void RegistryServer::start() {
  for (const cluster::ListenerInfo& one : listeners())
    log(fmt::format("registry: listening on {}:{} for {}", one.interface, one.port, one.purpose));
  thread_ = std::thread([this] {
    pthread_setname_np(pthread_self(), "registry");
    tick();
    run_client_loop(context_, "registry connection");
  });
}

void RegistryServer::join() {
  context_.stop();
  if (thread_.joinable()) thread_.join();
}

// ---- state ----

void RegistryServer::set_serving(bool on) {
  asio::post(context_, [this, on] {
    shared_.shared.is_serving = on;
    if (on) return;
    for (const auto& [id, client] : clients_) client->end();
  });
}

void RegistryServer::reload_certificates() {
  for (const Listener& listener : listeners_)
    if (listener.tls) asio::post(context_, [tls = listener.tls] { tls->reload(); });
}

std::vector<cluster::ListenerInfo> RegistryServer::listeners() const {
  std::vector<cluster::ListenerInfo> all;
  for (const Listener& one : listeners_)
    all.push_back({interface_of(one.where.address), one.where.port,
                   fmt::format("{}{}{}", one.is_grpc ? "grpc" : "http", one.tls ? "s" : "", registry::kListenerSuffix),
                   fmt::format("Nacos clients over {}{}", one.is_grpc ? "gRPC" : "HTTP", one.tls ? " and TLS" : "")});
  return all;
}

const TlsServer* RegistryServer::tls_at(std::uint16_t port) const {
  const auto found = std::ranges::find(listeners_, port, [](const Listener& one) { return one.where.port; });
  return found == listeners_.end() ? nullptr : found->tls.get();
}

// ---- connections ----

void RegistryServer::accept(Listener& listener) {
  listener.acceptor.async_accept([this, &listener](error_code error, tcp::socket socket) {
    listener.is_paused = error.failed();  // probably out of file descriptors
    if (error) return;
    accept(listener);  // first, so that the listener survives an exception
    add_client(listener, std::move(socket));
  });
}

void RegistryServer::add_client(const Listener& listener, tcp::socket socket) {
  const bool has_descriptor = descriptors_.admits(socket.native_handle());
  while (!strangers_.empty() && (strangers_.size() >= strangers_max_ || clients_.size() >= connections_max_)) {
    const registry::ClientId evicted = strangers_.first_to_evict();
    strangers_.remove(evicted);
    if (RegistryClient* stranger = find(evicted); !stranger->has_login()) stranger->close();
  }
  if (!has_descriptor || clients_.size() >= connections_max_)
    return log({fmt::format("registry: refused a connection: {}",
                            has_descriptor ? "the limit registry.connections_max has been reached"
                                           : "no file descriptors are left"),
                LogLevel::warning, LogCategory::connection});
  const std::shared_ptr<const TlsContext> tls = listener.tls ? listener.tls->context() : nullptr;
  ByteStream stream(std::move(socket), tls.get(), TlsSide::accepting);
  error_code error;
  std::string address = stream.peer(error).address().to_string();
  if (error) return;
  const registry::ClientId id = ++last_client_;
  strangers_.add(id, address);
  std::shared_ptr<RegistryClient>& client = clients_[id];
  if (listener.is_grpc)
    client = std::make_shared<GrpcConnection>(id, std::move(stream), std::move(address), shared_);
  else
    client = std::make_shared<NacosHandler>(id, std::move(stream), shared_);
  connection_count_ = clients_.size();
  client->start();
}

void RegistryServer::on_closed(registry::ClientGone gone) {
  const registry::ClientId id = gone.client;
  // The client is in the middle of a call.
  asio::post(context_, [closed = clients_.at(id)] {});
  clients_.erase(id);
  strangers_.remove(id);
  connection_count_ = clients_.size();
  submit(gone);
}

RegistryClient* RegistryServer::find(registry::ClientId id) const {
  const auto found = clients_.find(id);
  return found == clients_.end() ? nullptr : found->second.get();
}

template <class Work>
void RegistryServer::serve(registry::ClientId id, Work&& work) {
  RegistryClient* client = find(id);
  if (client == nullptr) return;
  guard_exceptions([&] { work(*client); },
                   [&](std::string_view description) {
                     log(closed_after_exception("registry connection", description));
                     if (RegistryClient* still_open = find(id)) still_open->close();
                   });
}

void RegistryServer::on_output_held(std::ptrdiff_t bytes) {
  held_output_bytes_ += static_cast<std::size_t>(bytes);
  if (bytes <= 0 || held_output_bytes_ <= kHeldOutputBytesMax) return;
  asio::post(context_, [this] {
    const auto rank = [](const auto& one) {
      const std::size_t held = one.second->held_output_bytes();
      return std::pair(held != 0 && !one.second->has_login(), held);
    };
    while (held_output_bytes_ > kHeldOutputBytesMax) {
      log({"registry: output buffers are full; disconnected the client with the most unread data", LogLevel::warning,
           LogCategory::connection});
      std::ranges::max_element(clients_, {}, rank)->second->close();
    }
  });
}

void RegistryServer::tick() {
  const Instant now = read_clocks().instant_ms;
  const Instant each_ms = std::min(kTickEach_ms, shared_.shared.idle_timeout_ms / 8);
  // After a pause of this process, what clients have sent meanwhile must be read first.
  const bool has_paused = now - std::exchange(ticked_at_, now) > 2 * each_ms;
  std::vector<registry::ClientId> ended;
  for (const auto& [id, client] : clients_)
    if (!client->tick(now) && !has_paused) ended.push_back(id);
  for (const registry::ClientId id : ended) find(id)->close();
  for (Listener& listener : listeners_)
    if (std::exchange(listener.is_paused, false)) accept(listener);
  timer_.expires_after(std::chrono::milliseconds(each_ms));
  timer_.async_wait([this](error_code) { tick(); });
}

// ---- the registry ----

void RegistryServer::submit(registry::Input input) {
  if (inputs_.empty()) asio::post(context_, [this] { submit_(std::exchange(inputs_, {})); });
  inputs_.push_back(std::move(input));
}

void RegistryServer::deliver(std::vector<registry::Output> outputs) {
  asio::post(context_, [this, outputs = std::move(outputs)]() mutable {
    const bool is_delivering = !undelivered_.empty();
    for (registry::Output& output : outputs) undelivered_.push_back(std::move(output));
    if (!is_delivering) deliver_some();
  });
}

// An output shares the registry's values, but its text is a copy. So the rest waits until on_output_held() has made
// room.
void RegistryServer::deliver_some() {
  for (; !undelivered_.empty(); undelivered_.pop_front()) {
    if (held_output_bytes_ > kHeldOutputBytesMax) return asio::post(context_, [this] { deliver_some(); });
    std::visit([this](auto& any) { on(any); }, undelivered_.front());
  }
}

void RegistryServer::on(registry::Response& response) {
  // Many clients show their users only that they have failed.
  if (!response.outcome && response.outcome.error().status == registry::Status::forbidden)
    log({"registry: access denied: " + printable_text(response.outcome.error().text), LogLevel::warning,
         LogCategory::connection});
  serve(response.client, [&](RegistryClient& client) { client.on(std::move(response)); });
}

void RegistryServer::on(const registry::ListPush& push) {
  for (const registry::ClientId id : push.clients)
    serve(id, [&](RegistryClient& client) { client.on_changed(push.list); });
}

void RegistryServer::on(const registry::ValuePush& push) {
  for (const registry::ClientId id : push.clients)
    serve(id, [&](RegistryClient& client) { client.on_changed(push.name); });
}

void RegistryServer::on(const registry::Evict& evict) {
  serve(evict.client, [](RegistryClient& client) { client.end(); });
}

void RegistryServer::on(const registry::Probe& probe) {
  start_probe(context_, probe, [this, id = probe.registration](bool is_reachable) {
    submit(registry::ProbeResult{id, is_reachable});
  });
}

}  // namespace warren::server
