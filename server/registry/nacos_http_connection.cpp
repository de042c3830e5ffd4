#include "server/registry/nacos_http_connection.hpp"

#include <fmt/core.h>

#include <array>
#include <boost/asio/write.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/status.hpp>
#include <utility>

#include "server/clocks.hpp"
#include "server/http/request_checks.hpp"

namespace warren::server {

namespace asio = boost::asio;
namespace http = boost::beast::http;
namespace nacos = registry::nacos;

namespace {

// Some clients send long values in the query.
constexpr std::uint32_t kNacosHeaderBytesMax = 32 << 10;
constexpr std::size_t kNacosHeaderFieldsMax = 100;
// Longer than the pause between two beats or polls.
constexpr Instant kNextRequestWithin_ms = 60'000;
constexpr Instant kDiscardFor_ms = 2000;

bool is_http_error(const boost::system::error_code& error) {
  return error.category() == http::make_error_code(http::error::end_of_stream).category() &&
         error != http::error::end_of_stream && error != http::error::partial_message;
}

nacos::HttpReply too_many_long_requests() { return {503, {"too many long requests are in progress; try again"}}; }

nacos::HttpReply login_refusal(HttpAuth login) {
  if (login == HttpAuth::not_local) return {403, {"this user can only log in via localhost"}};
  if (login == HttpAuth::busy) return {503, {"too many passwords wait for their check; try again"}};
  return {403, {"user not found! The name or the password is wrong"}};
}

}  // namespace

NacosHttpConnection::NacosHttpConnection(registry::ClientId id, ByteStream stream, std::string address,
                                         RegistryContext& context)
    : id_(id),
      stream_(std::move(stream)),
      address_(std::move(address)),
      context_(context),
      share_(context.shared.budget),
      buffer_(2 * kNacosHeaderBytesMax) {}

// ---- reading ----

void NacosHttpConnection::read_header() {
  parser_.emplace();
  parser_->header_limit(kNacosHeaderBytesMax);
  parser_->body_limit(nacos::kMessageBytesMax);
  wait(Phase::client, kNextRequestWithin_ms);
  http::async_read_header(stream_, buffer_, *parser_, [self = shared_from_this()](Error error, std::size_t) {
    if (self->phase_ == Phase::closed) return;
    if (!error) return self->on_header();
    if (!is_http_error(error)) return self->close();
    self->reply({error == http::error::body_limit ? 413u : 400u, {error.message()}});
  });
}

void NacosHttpConnection::on_header() {
  auto& request = parser_->get();
  if (static_cast<std::size_t>(std::distance(request.begin(), request.end())) > kNacosHeaderFieldsMax) return close();
  if (const std::optional<std::string_view> ambiguity = find_ambiguity(request)) {
    request.keep_alive(false);
    return reply({400, {std::string(*ambiguity)}});
  }
  std::string_view query = request.target();
  const auto found = nacos::find_route(request.method_string(), nacos::take_until(query, '?'));
  if (!found) return reply(found.error());
  route_ = *found;
  if (route_->needs_serving_node && !context_.shared.is_serving)
    return reply({503, {"this node does not serve clients at present"}});
  if (route_->read == nullptr) return reply({200, {std::string(route_->text)}});
  if (is_forged_by_other_site(request, context_.http)) return reply({403, {"Origin not allowed"}});
  form_.parse(query);
  for (const std::string_view name : nacos::kParameterHeaders) form_.add(std::string(name), request[name]);
  if (const std::string_view given = request[http::field::authorization]; given.starts_with("Bearer "))
    form_.add("accessToken", std::string(given.substr(given.find(' ') + 1)));
  const bool has_credentials = !form_.text("accessToken").empty() || !form_.text("password").empty();
  const bool is_long = !parser_->is_done() &&
                       parser_->content_length().value_or(nacos::kMessageBytesMax) > nacos::InputShare::kFreeBytes;
  (is_long && has_credentials) ? log_in(false) : accept_body();
}

void NacosHttpConnection::accept_body() {
  wait(Phase::client, context_.shared.idle_timeout_ms);
  if (parser_->is_done() || parser_->get()[http::field::expect] != "100-continue") return read_body();
  asio::async_write(
      stream_, asio::buffer(std::string_view("HTTP/1.1 100 Continue\r\n\r\n")),
      [self = shared_from_this()](Error error, std::size_t) { error ? self->close() : self->read_body(); });
}

void NacosHttpConnection::read_body() {
  if (phase_ == Phase::closed) return;
  if (!share_.resize(parser_->get().body().size())) return reply(too_many_long_requests());
  if (parser_->is_done()) return on_body();
  http::async_read_some(stream_, buffer_, *parser_, [self = shared_from_this()](Error error, std::size_t) {
    if (!error) return self->read_body();
    is_http_error(error) && self->phase_ != Phase::closed ? self->reply({400, {error.message()}}) : self->close();
  });
}

void NacosHttpConnection::on_body() {
  const boost::beast::flat_buffer body = std::move(parser_->get().body());
  form_.parse({static_cast<const char*>(body.data().data()), body.size()});
  call_ = route_->read(form_);
  if (form_.error()) return reply(nacos::error_reply(*form_.error()));
  share_.resize(share_.size() + nacos::record_bytes(call_.call)) ? log_in(false) : reply(too_many_long_requests());
}

// ---- the call ----

void NacosHttpConnection::log_in(bool was_delayed) {
  wait(Phase::node, kNever);
  if (form_.text("username").empty()) return submit({std::string(form_.text("accessToken"))});
  Error unknown;
  const bool is_loopback = stream_.bytes().peer(unknown).address().is_loopback() && !unknown &&
                           names_own_host(parser_->get(), context_.http, context_.node_host);
  login_ = std::make_shared<const bool>(true);
  HttpCaller caller{{std::string(form_.text("username")), Secret(std::string(form_.text("password")))},
                    {address_, is_loopback},
                    was_delayed,
                    login_};
  context_.check_login(std::move(caller),
                       [weak = weak_from_this(), executor = stream_.get_executor()](RegistryLogin login) {
                         asio::post(executor, [weak, login = std::move(login)] {
                           if (const auto self = weak.lock(); self && self->phase_ != Phase::closed)
                             self->on_login(login);
                         });
                       });
}

void NacosHttpConnection::on_login(const RegistryLogin& login) {
  if (login.result == HttpAuth::delayed) return wait(Phase::delayed_login, broker::session::LoginThrottle::kDelay_ms);
  login.result == HttpAuth::authenticated ? submit({.user = login.user}) : reply(login_refusal(login.result));
}

void NacosHttpConnection::submit(registry::Credentials credentials) {
  context_.submit(
      registry::Request{id_, 0, std::move(credentials), address_, std::exchange(call_.call, registry::CheckLogin{})});
}

void NacosHttpConnection::on(registry::Response response) {
  if (!response.outcome) return reply(nacos::error_reply(response.outcome.error()));
  share_.on_login();
  if (!call_.reply) return accept_body();
  HttpReply answer = call_.reply(*response.outcome);
  call_.hold_ms != 0 && answer.body.size() == 0 && context_.shared.is_serving ? hold() : reply(std::move(answer));
}

void NacosHttpConnection::hold() {
  call_.reply = nullptr;
  form_ = {};
  (void)share_.resize(0);
  wait(Phase::held, call_.hold_ms);
  if (std::exchange(watches_socket_, true)) return;
  // A client sends nothing before it has the reply, so this is its end.
  stream_.bytes().wait_readable([self = shared_from_this()](Error) {
    self->watches_socket_ = false;
    if (self->phase_ != Phase::held || self->buffer_.size() == self->buffer_.max_size()) return;
    Error error;
    self->buffer_.commit(self->stream_.bytes().read_some(self->buffer_.prepare(1), error));
    if (error && error != asio::error::would_block) self->close();
  });
}

void NacosHttpConnection::on_changed(const registry::Name& value) {
  if (phase_ == Phase::held) reply(call_.reply_to_change(value));
}

// ---- writing ----

void NacosHttpConnection::reply(HttpReply reply) {
  if (call_.reply_to_change) context_.submit(registry::ClientGone{id_});  // ends the listeners
  call_ = {};
  form_ = {};
  login_.reset();
  parser_->get().body() = {};
  (void)share_.resize(0);
  const bool is_last = !parser_->is_done() || !parser_->get().keep_alive();
  std::string header = fmt::format(
      "HTTP/1.1 {} {}\r\nContent-Type: {}\r\nContent-Length: {}\r\nConnection: {}\r\n"
      "X-Content-Type-Options: nosniff\r\n",
      reply.status, std::string_view(http::obsolete_reason(http::int_to_status(reply.status))), reply.content_type,
      reply.body.size(), is_last ? "close" : "keep-alive");
  for (const auto& [name, value] : reply.headers) header += fmt::format("{}: {}\r\n", name, value);
  if (parser_->get().method() != http::verb::head) output_ = std::move(reply.body);
  output_.head.insert(0, header + "\r\n");
  set_held_bytes(output_.held_bytes());
  wait(Phase::client, context_.shared.idle_timeout_ms);
  const std::array<asio::const_buffer, 3> pieces{asio::buffer(output_.head), asio::buffer(output_.middle()),
                                                 asio::buffer(output_.tail)};
  asio::async_write(stream_, pieces, [self = shared_from_this(), is_last](Error error, std::size_t) {
    if (error || self->phase_ == Phase::closed) return self->close();
    std::exchange(self->output_, {});
    self->set_held_bytes(0);
    if (!is_last) return self->read_header();
    if (self->parser_->is_done()) return self->close();
    self->stream_.bytes().shut_down_output();
    self->wait(Phase::client, kDiscardFor_ms);
    self->discard_input();
  });
}

void NacosHttpConnection::set_held_bytes(std::size_t bytes) {
  const std::size_t former = std::exchange(held_bytes_, bytes);
  context_.on_output_held(static_cast<std::ptrdiff_t>(bytes - former));
}

// ---- time, and the end ----

void NacosHttpConnection::wait(Phase phase, Instant time_ms) {
  phase_ = phase;
  deadline_ = time_ms == kNever ? kNever : read_clocks().instant_ms + time_ms;
}

bool NacosHttpConnection::tick(Instant now) {
  // Early rather than late, because the client's own timeout is only a little longer.
  constexpr Instant kHeldEarlier_ms = 1000;
  if (phase_ == Phase::held && now + kHeldEarlier_ms >= deadline_) reply({});
  if (phase_ == Phase::delayed_login && now >= deadline_) log_in(true);
  set_held_bytes(output_.held_bytes());
  return now < deadline_ && !share_.is_overdue(now);
}

void NacosHttpConnection::end() {
  if (phase_ == Phase::held) reply({503, {"this node does not serve clients at present"}});
}

void NacosHttpConnection::discard_input() {
  stream_.bytes().wait_readable([self = shared_from_this()](Error error) {
    std::array<char, 64 << 10> ignored;
    if (!error) self->stream_.bytes().read_some(asio::buffer(ignored), error);
    !error || error == asio::error::would_block ? self->discard_input() : self->close();
  });
}

void NacosHttpConnection::close() {
  if (std::exchange(phase_, Phase::closed) == Phase::closed) return;
  login_.reset();
  stream_.bytes().close();
  set_held_bytes(0);
  context_.on_closed({id_});
}

}  // namespace warren::server
