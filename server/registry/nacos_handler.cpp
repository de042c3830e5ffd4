#include "server/registry/nacos_handler.hpp"

#include <boost/asio/post.hpp>
#include <chrono>
#include <iterator>
#include <utility>

#include "manage/http/multipart.hpp"
#include "registry/nacos/newer_replies.hpp"
#include "server/http/request_checks.hpp"

namespace warren::server {

namespace asio = boost::asio;
namespace http = boost::beast::http;
namespace nacos = registry::nacos;

namespace {

constexpr std::ptrdiff_t kNacosHeaderFieldsMax = 100;
// A long poll ends early rather than late, because the client's own timeout is only a little longer.
constexpr Instant kHeldEarlier_ms = 500;

HttpLimits nacos_limits(const RegistryContext& context) {
  return {.header_bytes = 32 << 10,  // some clients send long values in the query
          .body_bytes = nacos::kMessageBytesMax,
          .reserves_body = false,
          .header_timeout = std::chrono::seconds(60),  // longer than the pause between two beats or polls
          .transfer_timeout = std::chrono::milliseconds(context.shared.idle_timeout_ms)};
}

nacos::HttpReply not_serving() { return {503, {"this node is not currently serving clients"}}; }

nacos::HttpReply too_many_long_requests() { return {503, {"too many large requests are in progress; try again"}}; }

nacos::HttpReply foreign_host() { return {403, {"the Host header is not listed in registry.allowed_hosts"}}; }

nacos::HttpReply login_refusal(HttpAuth login) {
  if (login == HttpAuth::not_local) return {403, {"this user can only log in via localhost"}};
  if (login == HttpAuth::busy) return {503, {"too many passwords are waiting to be verified; try again"}};
  if (login == HttpAuth::undecided)
    return {503, {"the login cannot be verified, because an authentication backend is unavailable; try again"}};
  return {403, {"user not found! The username or password is incorrect"}};
}

// For a body of the type multipart/form-data, in which a zip arrives.
void add_parts(std::string_view content_type, std::string_view body, nacos::Form& form) {
  Result<manage::FormFields, std::string> parts = manage::read_form(content_type, body);
  if (!parts) return form.fail(parts.error());
  for (auto& [name, content] : *parts) form.add(name, std::move(content));
}

ResponseHeader header_of(const nacos::HttpReply& reply) {
  ResponseHeader header{http::int_to_status(reply.status), 11};
  header.set(http::field::content_type, reply.content_type);
  // Clients of HTTP/1.0 need it. The connection replaces it in its last response.
  header.set(http::field::connection, "keep-alive");
  header.set("X-Content-Type-Options", "nosniff");
  for (const auto& [name, value] : reply.headers) header.set(name, value);
  return header;
}

}  // namespace

NacosHandler::NacosHandler(registry::ClientId id, ByteStream stream, RegistryContext& context)
    : id_(id),
      context_(context),
      connection_(std::move(stream), nacos_limits(context), *this),
      share_(context.shared.budget) {}

// ---- the request ----

void NacosHandler::on_header() {
  const RequestHeader& request = connection_.request();
  const std::uint64_t body_bytes = connection_.expected_body_bytes();
  if (body_bytes > nacos::kMessageBytesMax) return reply({413, {"body limit exceeded"}});
  if (std::distance(request.begin(), request.end()) > kNacosHeaderFieldsMax) return close();
  std::string_view query = request.target();
  const auto found = nacos::find_route(request.method_string(), nacos::take_until(query, '?'));
  if (!found) return reply(found.error());
  route_ = *found;
  if (route_->needs_serving_node && !context_.shared.is_serving) return reply(not_serving());
  if (route_->read == nullptr) return reply({200, {std::string(route_->text)}});
  if (is_forged_by_other_site(request, context_.http)) return reply({403, {"Origin not allowed"}});
  if (!context_.http.allowed_hosts.empty() && !names_own_host(request, context_.http, context_.node_host))
    return reply(foreign_host());
  form_.parse(query);
  for (const std::string_view name : nacos::kParameterHeaders) form_.add(std::string(name), request[name]);
  if (const std::string_view given = request[http::field::authorization]; given.starts_with("Bearer "))
    form_.add("accessToken", std::string(given.substr(given.find(' ') + 1)));
  const bool has_credentials = !form_.text("accessToken").empty() || !form_.text("password").empty();
  if (has_credentials && body_bytes > nacos::InputShare::kFreeBytes) return log_in(false);
  connection_.read_body();
}

void NacosHandler::on_body_growth(std::size_t bytes) {
  if (!share_.resize(bytes)) reply(too_many_long_requests());
}

void NacosHandler::on_body(std::string body) {
  if (const std::string_view type = connection_.request()[http::field::content_type]; manage::is_form(type))
    add_parts(type, body, form_);
  else
    form_.parse(body);
  call_ = route_->read(form_);
  if (form_.error()) return reply(nacos::error_reply(form_));
  if (!share_.resize(share_.size() + nacos::record_bytes(call_.call))) return reply(too_many_long_requests());
  log_in(false);
}

void NacosHandler::on_failure(HttpFailure failure, std::string_view reason) {
  if (failure == HttpFailure::body_too_slow) return close();
  reply({400, {std::string(reason)}});
}

// ---- the call ----

void NacosHandler::log_in(bool was_delayed) {
  const bool is_loopback =
      connection_.is_client_on_loopback() && names_own_host(connection_.request(), context_.http, context_.node_host);
  if (form_.text("username").empty()) {
    // A web page can point its own name at 127.0.0.1, and would then have the rights of the anonymous user.
    const bool may_be_web_page = connection_.is_client_on_loopback() && !is_loopback;
    if (may_be_web_page && form_.text("accessToken").empty()) return reply(foreign_host());
    return submit({std::string(form_.text("accessToken"))});
  }
  login_ = std::make_shared<const bool>(true);
  HttpCaller caller{{std::string(form_.text("username")), Secret(std::string(form_.text("password")))},
                    {connection_.client_address(), is_loopback, is_forwarded(connection_.request())},
                    was_delayed,
                    login_};
  const std::weak_ptr<NacosHandler> weak = std::static_pointer_cast<NacosHandler>(shared_from_this());
  context_.check_login(std::move(caller), [weak, executor = connection_.executor()](RegistryLogin login) {
    asio::post(executor, [weak, login = std::move(login)] {
      if (const auto self = weak.lock(); self && !self->connection_.is_closed())
        self->connection_.run_guarded([&] { self->on_login(login); });
    });
  });
}

void NacosHandler::on_login(const RegistryLogin& login) {
  if (login.result == HttpAuth::authenticated) return submit({.user = login.user});
  if (login.result != HttpAuth::delayed) return reply(login_refusal(login.result));
  connection_.wait(std::chrono::milliseconds(access::LoginThrottle::kDelay_ms), [this] { log_in(true); });
}

void NacosHandler::submit(registry::Credentials credentials) {
  context_.submit(registry::Request{id_, 0, std::move(credentials), connection_.client_address(),
                                    std::exchange(call_.call, registry::CheckLogin{})});
}

void NacosHandler::on(registry::Response response) {
  if (!response.outcome) return reply(nacos::error_reply(response.outcome.error()));
  share_.on_login();
  if (!call_.reply) return connection_.read_body();
  if (call_.admin_task) return run_admin_task(std::get<registry::Token>(*response.outcome));
  nacos::HttpReply answer = call_.reply(*response.outcome);
  if (call_.hold_ms != 0 && answer.body.size() == 0 && context_.shared.is_serving) return hold();
  reply(std::move(answer));
}

void NacosHandler::run_admin_task(const registry::Token& caller) {
  if (!caller.is_administrator) return reply({403, {"only an administrator may change namespaces, import or export"}});
  const std::weak_ptr<NacosHandler> weak = std::static_pointer_cast<NacosHandler>(shared_from_this());
  const auto on_done = [weak, executor = connection_.executor()](nacos::HttpReply result) {
    asio::post(executor, [weak, result = std::move(result)]() mutable {
      if (const auto self = weak.lock(); self && !self->connection_.is_closed())
        self->connection_.run_guarded([&] { self->reply(std::move(result)); });
    });
  };
  context_.run_admin_task(*std::move(call_.admin_task), caller.user, connection_.client_address(), on_done);
}

// ---- long polls ----

void NacosHandler::hold() {
  is_held_ = true;
  call_.reply = nullptr;
  form_ = {};
  (void)share_.resize(0);
  connection_.wait_while_connected(std::chrono::milliseconds(call_.hold_ms - kHeldEarlier_ms), [this] { reply({}); });
}

void NacosHandler::on_changed(const registry::Name& value) {
  if (is_held_) reply(call_.reply_to_change(value));
}

void NacosHandler::end() {
  if (is_held_) reply(not_serving());
}

// ---- the reply ----

void NacosHandler::reply(nacos::HttpReply reply) {
  if (call_.reply_to_change) context_.submit(registry::ClientGone{id_});  // ends the listeners
  if (const nacos::Reshape reshape = reply.status == 200 ? call_.reshape : call_.reshape_error) reshape(reply);
  if (route_ != nullptr && nacos::is_newer_route(*route_)) reply = nacos::wrap_result(std::move(reply));
  route_ = nullptr;
  is_held_ = false;
  call_ = {};
  form_ = {};
  login_.reset();
  (void)share_.resize(0);
  output_ = std::move(reply.body);
  set_held_bytes(output_.held_bytes());
  connection_.respond(header_of(reply), {output_.head, output_.middle(), output_.tail});
}

void NacosHandler::on_response_sent() {
  // An assignment would keep the memory of the strings.
  std::exchange(output_, {});
  set_held_bytes(0);
}

void NacosHandler::set_held_bytes(std::size_t bytes) {
  const std::size_t former = std::exchange(held_bytes_, bytes);
  context_.on_output_held(static_cast<std::ptrdiff_t>(bytes - former));
}

bool NacosHandler::tick(Instant now) {
  // This client's part of a shared body grows as other clients finish.
  set_held_bytes(output_.held_bytes());
  return !share_.is_overdue(now);
}

void NacosHandler::on_closed() {
  login_.reset();
  set_held_bytes(0);
  context_.on_closed({id_});
}

}  // namespace warren::server
