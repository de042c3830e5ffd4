#include "server/http/api_handler.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <atomic>
#include <boost/asio/post.hpp>
#include <chrono>
#include <utility>

#include "base/limits.hpp"
#include "server/admin/offload.hpp"
#include "server/admin/request_failure.hpp"
#include "server/http/request_checks.hpp"
#include "server/log.hpp"

namespace warren::server {

namespace asio = boost::asio;
namespace http = boost::beast::http;

namespace {

constexpr std::uint32_t kHeaderBytesMax = 16 << 10;
// As the password of the scheme Basic, a token is in Base64 once more.
constexpr std::uint32_t kTokenHeaderBytesMax = limits::kTokenBytesMax / 3 * 4;
// Sites have registered RabbitMQ's address at their providers.
constexpr std::string_view kSignOnReturnPath = "/js/oidc-oauth/login-callback.html";
// Shorter responses are not compressed.
constexpr std::size_t kCompressedBytesMin = 300;
// Why a connection of a client was closed, if the request does not say it.
constexpr std::string_view kClosedByOperator = "Closed via management plugin";
constexpr std::string_view kForeignOrigin =
    "its Origin is not listed in management.cors.allow_origins (* does not apply to requests with a login "
    "cookie, or to a POST without a JSON body or a bearer token)";
constexpr std::string_view kQuotaExhausted = "too many requests are in progress";

std::chrono::milliseconds idle_timeout_of(const HttpSite& site) {
  return std::chrono::milliseconds(site.settings.idle_timeout_ms);
}

HttpLimits http_limits_of(const HttpSite& site) {
  return {.header_bytes = kHeaderBytesMax + (site.settings.takes_tokens ? kTokenHeaderBytesMax : 0),
          .body_bytes = site.settings.body_bytes_max,
          .reserves_body = true,  // a long body is read only after the quota has granted its length
          .header_timeout = idle_timeout_of(site),
          .transfer_timeout = idle_timeout_of(site)};
}

manage::HttpResponse too_long(std::size_t bytes_max) {
  return manage::bad_request(fmt::format("the request body is larger than {} bytes (http.max_body_size)", bytes_max));
}

manage::HttpResponse echo_too_long() {
  return manage::bad_request(
      fmt::format("the response cannot be sent, because its redirect target or file name is longer than {} bytes",
                  limits::kEchoedBytesMax));
}

manage::HttpResponse try_again(std::string_view why) {
  return manage::error_response(503, "service_unavailable", std::string(why) + "; try again");
}

// Writes the list in parts, and frees what it has written.
TextReader list_reader(std::shared_ptr<JsonList> list) {
  return [list = std::move(list), next = std::make_shared<std::size_t>(0)](const TextPartHandler& on_part) {
    constexpr std::size_t kListPartBytes = 64 << 10;
    TextPart part;
    for (; *next < list->size() && part.text.size() < kListPartBytes; ++*next) {
      part.text += *next == 0 ? '[' : ',';
      write_json(std::exchange((*list)[*next], nullptr), part.text);
    }
    part.is_last = *next == list->size();
    if (part.is_last) part.text += ']';
    on_part(std::move(part));
  };
}

}  // namespace

ApiHandler::ApiHandler(ByteStream stream, std::shared_ptr<const HttpSite> site, std::shared_ptr<HttpQuota> quota)
    : site_(std::move(site)), quota_(std::move(quota)), connection_(std::move(stream), http_limits_of(*site_), *this) {
  caller_.origin.address = connection_.client_address();
}

template <class Value>
std::function<void(Value)> ApiHandler::once(void (ApiHandler::*method)(Value)) {
  struct Call {
    std::shared_ptr<ApiHandler> handler;
    std::atomic<bool> is_done = false;
  };
  const auto call = std::make_shared<Call>();
  call->handler = shared();
  return [executor = connection_.executor(), method, call](Value value) {
    if (call->is_done.exchange(true)) return;
    asio::post(executor, [self = std::move(call->handler), method, value = std::move(value)]() mutable {
      if (!self->connection_.is_closed()) self->connection_.run_guarded([&] { (*self.*method)(std::move(value)); });
    });
  };
}

// ---- the header ----

void ApiHandler::on_header() {
  if (++requests_ >= site_->settings.requests_per_connection) connection_.close_after_response();
  if (std::optional<manage::HttpResponse> response = check_header()) return refuse(*std::move(response));
  if (site_->on_login && !sign_on_) return log_in();
  connection_.read_body();
}

manage::HttpResponse ApiHandler::logged(manage::HttpResponse refusal, std::string_view reason) {
  log({fmt::format("HTTP access denied: request from {}: {}", connection_.client_address(), reason), LogLevel::warning,
       LogCategory::connection});
  return refusal;
}

std::optional<manage::HttpResponse> ApiHandler::check_header() {
  const bool is_own_host = names_own_host(request(), site_->settings, site_->node_host);
  if (!is_own_host && !site_->settings.allowed_hosts.empty())
    return logged(manage::bad_request("the Host header is not listed in management.allowed_hosts"),
                  "its Host header is not listed in management.allowed_hosts");
  caller_.origin.loopback = connection_.is_client_on_loopback() && is_own_host;
  caller_.origin.is_forwarded = is_forwarded(request());
  std::string_view target = request().target();
  const std::string& prefix = site_->settings.path_prefix;
  if (!target.starts_with(prefix)) return manage::not_found();
  target.remove_prefix(prefix.size());
  const bool is_read = request().method() == http::verb::get || request().method() == http::verb::head;
  if (is_read && target == manage::kRabbitmqadminPath && !site_->rabbitmqadmin.empty())
    return manage::HttpResponse{.body = site_->rabbitmqadmin, .content_type = "application/octet-stream"};
  if (std::optional<manage::HttpResponse> response = check_sign_on(target); response || sign_on_) return response;
  auto found = manage::find_route(site_->routes, request().method_string(), target);
  if (!found) {
    // A page outside the API has moved.
    if (!found.error().location.empty()) found.error().location.insert(0, prefix);
    return std::move(found.error());
  }
  if (is_forged_by_other_site(request(), site_->settings))
    return logged(manage::not_authorised("Origin not allowed"), kForeignOrigin);
  call_ = std::make_shared<manage::ApiRequest>(*std::move(found));
  call_->vhost = request()["x-vhost"];
  call_->creates_only = request().method() == http::verb::put && request()[http::field::if_none_match] == "*";
  if (site_->on_login && request()[http::field::authorization].empty() && login_cookie(request()).empty())
    return manage::HttpResponse{.status = 401, .asks_for_login = true};
  const std::uint64_t body_bytes = connection_.expected_body_bytes();
  if (body_bytes > site_->settings.body_bytes_max) return too_long(site_->settings.body_bytes_max);
  // Without a login there is no quota.
  if (!site_->on_login && body_bytes > HttpQuota::kShortBodyBytes) return too_long(HttpQuota::kShortBodyBytes);
  if (!site_->accepts.empty() && !accepts_type(request(), site_->accepts)) return manage::HttpResponse{406};
  return std::nullopt;
}

std::optional<manage::HttpResponse> ApiHandler::check_sign_on(std::string_view target) {
  if (!site_->on_sign_on) return std::nullopt;
  const std::string_view path = target.substr(0, target.find('?'));
  const bool is_post = request().method() == http::verb::post;
  // The page reads the code from the fragment, which the browser does not send on.
  if (path == kSignOnReturnPath)
    return manage::HttpResponse{.status = 303,
                                .location = fmt::format("../../#/sign-on{}", target.substr(path.size()))};
  const std::optional<SignOnStep> step = path == "/sign-on" && !is_post        ? std::optional(SignOnStep::describe)
                                         : path == "/sign-on/start" && is_post ? std::optional(SignOnStep::start)
                                         : path == "/sign-on/token" && is_post ? std::optional(SignOnStep::token)
                                                                               : std::nullopt;
  if (!step) return std::nullopt;
  if (is_forged_by_other_site(request(), site_->settings))
    return logged(manage::not_authorised("Origin not allowed"), kForeignOrigin);
  const std::uint64_t bytes_max = std::min<std::uint64_t>(HttpQuota::kShortBodyBytes, site_->settings.body_bytes_max);
  if (connection_.expected_body_bytes() > bytes_max) return too_long(bytes_max);
  sign_on_ = step;
  return std::nullopt;
}

// A short body is read first, so that the connection can be used again.
void ApiHandler::refuse(manage::HttpResponse response) {
  const std::uint64_t body_bytes = connection_.expected_body_bytes();
  const bool is_short = body_bytes <= HttpQuota::kShortBodyBytes && body_bytes <= site_->settings.body_bytes_max;
  if (!is_short || request().count(http::field::expect) != 0) return respond(std::move(response));
  refusal_ = std::move(response);
  connection_.read_body();
}

void ApiHandler::on_failure(HttpFailure failure, std::string_view reason) {
  switch (failure) {
    case HttpFailure::malformed: return respond(manage::bad_request(reason));
    case HttpFailure::header_too_long:
      return respond(manage::error_response(431, "bad_request", "the request headers are too large"));
    case HttpFailure::body_too_long: return respond(too_long(site_->settings.body_bytes_max));
    case HttpFailure::body_too_slow: return respond(manage::error_response(408, "request_timeout", reason));
  }
}

// ---- the login ----

void ApiHandler::log_in() {
  const std::string_view header = request()[http::field::authorization];
  std::optional<manage::BasicCredentials> credentials = manage::decode_bearer_token(header);
  if (!credentials && site_->settings.refuses_passwords) return refuse(login_refusal(HttpAuth::unknown));
  if (!credentials) credentials = manage::decode_basic_credentials(header);
  caller_.cookie = std::string(login_cookie(request()));
  if (!credentials && caller_.cookie.empty()) return refuse(login_refusal(HttpAuth::unknown));
  caller_.credentials = std::move(credentials).value_or(manage::BasicCredentials());
  caller_.was_delayed = false;
  check_login();
}

void ApiHandler::check_login() {
  caller_.waiting = login_ = std::make_shared<const bool>(true);
  connection_.wait(idle_timeout_of(*site_), [this] { close(); });
  site_->on_login(caller_, call_, once(&ApiHandler::on_login));
}

void ApiHandler::on_login(HttpResult found) {
  if (is_failure_by_exception(found.result)) return fail_request(found.result.error());
  if (found.login == HttpAuth::delayed) {
    // The password of a client that leaves meanwhile is not checked.
    const std::chrono::milliseconds delay(access::LoginThrottle::kDelay_ms);
    return connection_.wait_while_connected(delay, [this] {
      caller_.was_delayed = true;
      check_login();
    });
  }
  login_.reset();
  connection_.stop_waiting();
  if (found.login != HttpAuth::authenticated) return refuse(login_refusal(found.login));
  claim_quota();
}

manage::HttpResponse ApiHandler::login_refusal(HttpAuth login) {
  if (login == HttpAuth::refused) return *call_->refusal;
  if (login == HttpAuth::not_local)
    return logged(manage::not_authorised("User can only log in via localhost"),
                  caller_.origin.is_forwarded
                      ? "the user can only log in via localhost, and a proxy has forwarded this request"
                      : "the user can only log in via localhost (loopback_users)");
  if (login == HttpAuth::busy) return try_again("too many logins are waiting for authentication");
  if (login == HttpAuth::throttled) {
    connection_.close_after_response();
    return manage::error_response(429, "too_many_requests", "too many failed logins from this address");
  }
  manage::HttpResponse response = manage::error_response(401, "not_authorized", "Login failed");
  response.asks_for_login = true;
  return response;
}

// ---- the quota ----

void ApiHandler::claim_quota() {
  const auto on_granted = [weak = std::weak_ptr(shared()), executor = connection_.executor()] {
    asio::post(executor, [weak] {
      if (const auto self = weak.lock()) self->connection_.run_guarded([&] { self->on_quota(); });
    });
  };
  const bool is_administrator = !call_->caller.vhosts.has_value();
  claim_ = quota_->add(
      {call_->user->principal()->account(), is_administrator, connection_.expected_body_bytes(), on_granted});
  if (claim_ == 0) return refuse(try_again(kQuotaExhausted));
  connection_.wait(idle_timeout_of(*site_), [this] { on_quota_timeout(); });
}

void ApiHandler::on_quota() {
  if (claim_ == 0) return;  // the connection is closed, or the time is up
  has_quota_ = true;
  connection_.read_body();
}

void ApiHandler::on_quota_timeout() {
  end_request();
  connection_.close_after_response();
  refuse(try_again(kQuotaExhausted));
}

void ApiHandler::end_request() {
  login_.reset();
  has_quota_ = false;
  quota_->remove(std::exchange(claim_, 0));
}

// ---- the body and the result ----

void ApiHandler::on_body(std::string body) {
  if (refusal_) return respond(*std::exchange(refusal_, std::nullopt));
  if (const std::optional<SignOnStep> step = std::exchange(sign_on_, std::nullopt))
    return site_->on_sign_on({*step, caller_.origin.address, std::move(body)}, once(&ApiHandler::on_sign_on_result));
  quota_->shrink(claim_, body.size());
  std::optional<manage::HttpResponse> invalid =
      manage::read_body(*call_, request()[http::field::content_type], std::move(body));
  if (invalid) return respond(*std::move(invalid));
  const std::string_view reason = request()["x-reason"];
  call_->body["reason"] = reason.empty() ? kClosedByOperator : reason;
  site_->on_request(caller_, call_, once(&ApiHandler::on_result));
}

void ApiHandler::on_result(HttpResult found) {
  if (is_failure_by_exception(found.result)) return fail_request(found.result.error());
  if (found.login != HttpAuth::authenticated) return respond(login_refusal(found.login));
  const bool takes_long = manage::takes_long_to_respond(*call_, found.result);
  TextReader rest = std::move(found.rest);
  offload_if(
      takes_long, connection_.executor(),
      [call = call_, found = std::move(found)] { return manage::respond(*call, found.result, found.unanswered); },
      [self = shared(), rest = std::move(rest)](manage::HttpResponse response) {
        TextReader text = response.long_list ? list_reader(std::move(response.long_list)) : rest;
        self->connection_.run_guarded([&] { self->respond(std::move(response), std::move(text)); });
      },
      [self = shared()](std::string_view description) { self->fail_request(failure_by_exception(description)); });
}

void ApiHandler::fail_request(const manage::AdminError& error) {
  connection_.close_after_response();
  respond(manage::error_response(500, "internal_server_error", error.message));
}

// ---- the response ----

void ApiHandler::respond(manage::HttpResponse response, TextReader rest) {
  rest_ = std::move(rest);
  // These two headers repeat text from the request.
  if (std::max(response.location.size(), response.file_name.size()) > limits::kEchoedBytesMax) {
    response = echo_too_long();
    rest_ = nullptr;
  }
  if (response.body.empty() && !rest_) response.content_type = {};
  ResponseHeader header = response_header(response, request(), site_->settings);
  if (site_->settings.compress && (rest_ || response.body.size() >= kCompressedBytesMin) && accepts_gzip(request())) {
    gzip_.emplace();
    header.set(http::field::content_encoding, "gzip");
  }
  if (rest_) return connection_.respond_in_parts(std::move(header), encode(std::move(response.body), false));
  body_ = encode(std::move(response.body), true);
  connection_.respond(std::move(header), {body_});
}

std::string ApiHandler::encode(std::string text, bool is_last) {
  if (!gzip_) return text;
  std::string packed;
  gzip_->write(text, is_last, packed);
  return packed;
}

void ApiHandler::on_part_sent() { rest_(once(&ApiHandler::on_part)); }

void ApiHandler::on_part(TextPart part) {
  if (part.is_broken) return close();
  if (part.is_last) rest_ = nullptr;
  connection_.send_part(encode(std::move(part.text), part.is_last), part.is_last);
}

void ApiHandler::on_response_sent() {
  std::string().swap(body_);
  rest_ = nullptr;
  gzip_.reset();
  call_.reset();
  sign_on_.reset();
  end_request();
}

void ApiHandler::on_closed() {
  rest_ = nullptr;
  end_request();
}

}  // namespace warren::server
