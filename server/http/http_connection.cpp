#include "server/http/http_connection.hpp"

#include <fmt/core.h>

#include <array>
#include <atomic>
#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/http/error.hpp>
#include <boost/beast/http/read.hpp>
#include <utility>

#include "server/http/http_headers.hpp"

namespace warren::server {

namespace asio = boost::asio;
namespace http = boost::beast::http;

namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::seconds kThrottledDelay{1};
constexpr std::chrono::seconds kDiscardTime{2};
constexpr std::uint32_t kHeaderBytesMax = 16 << 10;
// Longer bodies are counted, and are not read if the request is refused anyway.
constexpr std::uint64_t kShortBodyBytes = 64 << 10;
// Shorter responses are not compressed.
constexpr std::size_t kCompressedBytesMin = 300;
// Bodies of the greatest length that may exist at the same time, so that their memory is bounded.
constexpr std::size_t kLongBodiesMax = 3;
// Why a connection of a client was closed, if the request does not say it.
constexpr std::string_view kClosedByOperator = "Closed via management plugin";

manage::HttpResponse login_failed() {
  manage::HttpResponse response = manage::error_response(401, "not_authorized", "Login failed");
  response.asks_for_login = true;
  return response;
}

// A browser adds its stored login to the forms of any site, and says where they come from.
bool is_forged_by_other_site(const RequestHeader& request, const HttpListenerSettings& settings) {
  const std::string_view site = request["sec-fetch-site"];
  const std::string_view origin = request[http::field::origin];
  if (request.method() != http::verb::post || (site != "cross-site" && site != "same-site")) return false;
  return std::ranges::none_of(settings.allowed_origins,
                              [&](const std::string& one) { return one == "*" || one == origin; });
}

manage::HttpResponse too_long(std::size_t bytes_max) {
  return manage::bad_request(fmt::format("the request body has more than {} bytes (http.max_body_size)", bytes_max));
}

// Returns a callback for another thread. Its first call runs `handler` on the executor and gives up the reference, so
// that the connection is destroyed on its own thread.
template <class Value>
auto once_on(asio::any_io_executor executor, std::shared_ptr<HttpConnection> connection,
             void (HttpConnection::*handler)(const Value&)) {
  struct Call {
    std::shared_ptr<HttpConnection> connection;
    std::atomic<bool> is_done = false;
  };
  return [executor, handler, call = std::make_shared<Call>(std::move(connection))](Value value) {
    if (call->is_done.exchange(true)) return;
    asio::post(executor,
               [self = std::move(call->connection), handler, value = std::move(value)] { (*self.*handler)(value); });
  };
}

}  // namespace

HttpConnection::HttpConnection(ByteStream stream, std::shared_ptr<const HttpSite> site,
                               std::shared_ptr<std::size_t> body_bytes)
    : stream_(std::move(stream)),
      timer_(stream_.get_executor()),
      site_(std::move(site)),
      body_bytes_(std::move(body_bytes)) {
  Error error;
  const asio::ip::address address = stream_.bytes().peer(error).address();
  if (!error) origin_ = {address.to_string(), address.is_loopback()};
}

// ---- reading ----

void HttpConnection::read_header() {
  release_body();
  parser_.emplace();
  parser_->header_limit(kHeaderBytesMax);
  // Checked when the header has come.
  parser_->body_limit(boost::none);
  is_refusing_ = false;
  refusal_.reset();
  wait_for_client(std::chrono::milliseconds(site_->settings.idle_timeout_ms), &HttpConnection::close);
  http::async_read_header(stream_, buffer_, *parser_, [self = shared_from_this()](Error error, std::size_t) {
    self->on_client_ready();
    error ? self->on_invalid_header(error) : self->on_header();
  });
}

void HttpConnection::on_invalid_header(const Error& error) {
  close_after_response_ = true;
  if (error == http::error::header_limit)
    return send_response(manage::error_response(431, "bad_request", "the header is too long"));
  const bool is_invalid = error.category() == http::make_error_code(http::error::end_of_stream).category() &&
                          error != http::error::end_of_stream && error != http::error::partial_message;
  is_invalid ? send_response(manage::bad_request(error.message())) : close();
}

void HttpConnection::on_header() {
  const std::size_t bytes_max = site_->settings.body_bytes_max;
  close_after_response_ = !request().keep_alive() || ++requests_ >= site_->settings.requests_per_connection;
  refusal_ = check_header();
  if (parser_->is_done()) return on_request();
  const std::uint64_t bytes = parser_->content_length().value_or(bytes_max);
  if (!refusal_ && bytes > bytes_max) refusal_ = too_long(bytes_max);
  if (!refusal_ && !reserve_body(bytes))
    refusal_ = manage::error_response(503, "service_unavailable", "too many long requests are in progress; try again");
  if (refusal_ && bytes > kShortBodyBytes) {
    close_after_response_ = true;
    return send_response(*std::move(refusal_));
  }
  parser_->body_limit(bytes_max);
  if (request()[http::field::expect] != "100-continue") return read_body();
  output_ = "HTTP/1.1 100 Continue\r\n\r\n";
  asio::async_write(stream_, asio::buffer(output_), [self = shared_from_this()](Error error, std::size_t) {
    self->output_.clear();
    error ? self->close() : self->read_body();
  });
}

// Returns the response if the request needs no further check.
std::optional<manage::HttpResponse> HttpConnection::check_header() {
  std::string_view target = request().target();
  const std::string& prefix = site_->settings.path_prefix;
  if (!target.starts_with(prefix)) return manage::not_found();
  target.remove_prefix(prefix.size());
  const bool is_read = request().method() == http::verb::get || request().method() == http::verb::head;
  if (is_read && target == manage::kRabbitmqadminPath && !site_->rabbitmqadmin.empty())
    return manage::HttpResponse{.body = site_->rabbitmqadmin, .content_type = "application/octet-stream"};
  auto found = manage::find_route(site_->routes, request().method_string(), target);
  if (!found) {
    // A page outside the API has moved.
    if (!found.error().location.empty()) found.error().location.insert(0, prefix);
    return std::move(found.error());
  }
  if (is_forged_by_other_site(request(), site_->settings)) return manage::not_authorised("Origin not allowed");
  call_ = std::make_shared<manage::ApiRequest>(*std::move(found));
  call_->vhost = request()["x-vhost"];
  const std::string_view login = request()[http::field::authorization];
  if (site_->needs_login && login.empty()) return manage::HttpResponse{.status = 401, .asks_for_login = true};
  if (site_->needs_login && !manage::decode_basic_credentials(login)) return login_failed();
  if (!site_->accepts.empty() && !accepts_type(request(), site_->accepts)) return manage::HttpResponse{406};
  return std::nullopt;
}

bool HttpConnection::reserve_body(std::uint64_t bytes) {
  if (bytes <= kShortBodyBytes) return true;
  if (*body_bytes_ + bytes > kLongBodiesMax * site_->settings.body_bytes_max) return false;
  reserved_bytes_ = bytes;
  *body_bytes_ += bytes;
  return true;
}

void HttpConnection::release_body() { *body_bytes_ -= std::exchange(reserved_bytes_, 0); }

void HttpConnection::read_body() {
  wait_for_client(std::chrono::milliseconds(site_->settings.idle_timeout_ms), &HttpConnection::on_slow_body);
  http::async_read(stream_, buffer_, *parser_, [self = shared_from_this()](Error error, std::size_t) {
    if (self->is_refusing_) return;
    self->on_client_ready();
    if (!error) return self->on_request();
    self->close_after_response_ = true;
    if (error == http::error::body_limit) return self->send_response(too_long(self->site_->settings.body_bytes_max));
    error == http::error::partial_message ||
            error.category() != http::make_error_code(http::error::bad_chunk).category()
        ? self->close()
        : self->send_response(manage::bad_request(error.message()));
  });
}

// The body still arrives while the client gets the reason.
void HttpConnection::on_slow_body() {
  is_refusing_ = true;
  close_after_response_ = true;
  send_response(manage::error_response(408, "request_timeout", "the request body did not arrive in time"));
}

// ---- results ----

void HttpConnection::on_request() {
  if (refusal_) return send_response(*std::exchange(refusal_, std::nullopt));
  std::optional<manage::HttpResponse> invalid =
      manage::read_body(*call_, request()[http::field::content_type], std::move(parser_->get().body()));
  if (invalid) return send_response(*std::move(invalid));
  const std::string_view reason = request()["x-reason"];
  call_->body["reason"] = reason.empty() ? kClosedByOperator : reason;
  run();
}

void HttpConnection::run() {
  auto credentials = manage::decode_basic_credentials(request()[http::field::authorization]);
  site_->on_request({credentials ? *std::move(credentials) : manage::Credentials{}, origin_}, call_,
                    once_on(stream_.get_executor(), shared_from_this(), &HttpConnection::on_result));
}

void HttpConnection::on_result(const HttpResult& found) {
  switch (found.login) {
    case HttpAuth::unknown: return send_response(login_failed());
    case HttpAuth::not_local: return send_response(manage::not_authorised("User can only log in via localhost"));
    case HttpAuth::throttled: return refuse_throttled();
    case HttpAuth::refused: return send_response(*call_->refusal);
    case HttpAuth::authenticated:
      return send_response(manage::respond(*call_, found.result, found.unanswered), found.rest);
  }
}

// The delay slows down a client that retries at once. The listener may close the connection meanwhile to accept another
// one.
void HttpConnection::refuse_throttled() {
  close_after_response_ = true;
  wait_for_client(kThrottledDelay, &HttpConnection::send_throttled);
}

void HttpConnection::send_throttled() {
  send_response(manage::error_response(429, "too_many_requests",
                                       "too many failed logins from this address; try again in some seconds"));
}

// ---- writing ----

void HttpConnection::send_response(manage::HttpResponse response, TextReader rest) {
  rest_ = std::move(rest);
  gzip_.reset();
  const bool is_compressed =
      site_->settings.compress && (rest_ || response.body.size() >= kCompressedBytesMin) && accepts_gzip(request());
  if (response.body.empty() && !rest_) response.content_type = {};
  ResponseHeader header = response_header(response, request(), site_->settings);
  if (is_compressed) {
    gzip_.emplace();
    header.set(http::field::content_encoding, "gzip");
  }
  is_chunked_ = rest_ != nullptr && request().version() >= 11;
  std::string body;
  if (rest_ == nullptr) {
    body = std::move(response.body);
    if (gzip_) gzip_->write(std::exchange(body, {}), true, body);
    if (response.status != 204) header.content_length(body.size());
  } else if (is_chunked_) {
    header.chunked(true);
  } else {
    close_after_response_ = true;
  }
  header.keep_alive(!close_after_response_);
  output_ = header_text(header);
  if (request().method() == http::verb::head)
    rest_ = nullptr;
  else if (rest_ == nullptr)
    output_ += body;
  else
    add_part(response.body, false);
  write();
}

void HttpConnection::add_part(std::string_view text, bool is_last) {
  std::string packed;
  if (gzip_) {
    gzip_->write(text, is_last, packed);
    text = packed;
  }
  if (!is_chunked_) {
    output_ += text;
    return;
  }
  // An empty chunk ends the body.
  if (!text.empty()) output_.append(fmt::format("{:x}\r\n", text.size())).append(text).append("\r\n");
  if (is_last) output_ += "0\r\n\r\n";
}

void HttpConnection::write() {
  wait_for_client(std::chrono::milliseconds(site_->settings.idle_timeout_ms), &HttpConnection::close);
  asio::async_write(stream_, asio::buffer(output_), [self = shared_from_this()](Error error, std::size_t) {
    self->on_client_ready();
    self->output_ = {};
    if (error) return self->close();
    if (self->rest_) return self->read_part();
    self->close_after_response_ ? self->finish() : self->read_header();
  });
}

void HttpConnection::read_part() {
  rest_(once_on(stream_.get_executor(), shared_from_this(), &HttpConnection::on_part));
}

void HttpConnection::on_part(const TextPart& part) {
  if (part.is_broken) return close();
  add_part(part.text, part.is_last);
  if (part.is_last) rest_ = nullptr;
  output_.empty() && rest_ ? read_part() : write();
}

// ---- the end ----

void HttpConnection::finish() {
  stream_.bytes().shut_down_output();
  if (parser_->is_done()) {
    stream_.bytes().discard_input();
    return close();
  }
  wait_for_client(kDiscardTime, &HttpConnection::close);
  discard_input();
}

void HttpConnection::discard_input() {
  stream_.bytes().wait_readable([self = shared_from_this()](Error error) {
    std::array<char, 16 << 10> ignored;
    while (!error) self->stream_.bytes().read_some(asio::buffer(ignored), error);
    error == asio::error::would_block ? self->discard_input() : self->close();
  });
}

void HttpConnection::close() {
  timer_.cancel();
  rest_ = nullptr;
  stream_.bytes().close();
}

void HttpConnection::wait_for_client(std::chrono::milliseconds time, void (HttpConnection::*on_timeout)()) {
  idle_since_ = Clock::now();
  timer_.expires_after(time);
  timer_.async_wait([weak = weak_from_this(), on_timeout](Error cancelled) {
    const auto self = weak.lock();
    // The client may have become ready after the timer had expired.
    if (self && !cancelled && !self->has_pending_request() && self->timer_.expiry() <= Clock::now())
      (self.get()->*on_timeout)();
  });
}

void HttpConnection::on_client_ready() {
  timer_.cancel();
  idle_since_ = Clock::time_point::max();
}

}  // namespace warren::server
