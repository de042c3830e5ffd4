#include "server/http/http_connection.hpp"

#include <fmt/core.h>

#include <array>
#include <boost/asio/write.hpp>
#include <boost/beast/http/error.hpp>
#include <boost/beast/http/read.hpp>
#include <utility>

#include "server/admin/offload.hpp"
#include "server/http/http_headers.hpp"
#include "server/http/request_checks.hpp"

namespace warren::server {

namespace asio = boost::asio;
namespace http = boost::beast::http;

namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::seconds kDiscardTime{2};
constexpr std::uint32_t kHeaderBytesMax = 16 << 10;
// Bounds the lines between the chunks of a body, which the parser does not.
constexpr std::size_t kUnparsedBytesMax = 64 << 10;
// Shorter responses are not compressed.
constexpr std::size_t kCompressedBytesMin = 300;
// Why a connection of a client was closed, if the request does not say it.
constexpr std::string_view kClosedByOperator = "Closed via management plugin";

manage::HttpResponse too_long(std::size_t bytes_max) {
  return manage::bad_request(fmt::format("the request body has more than {} bytes (http.max_body_size)", bytes_max));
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

HttpConnection::HttpConnection(ByteStream stream, std::shared_ptr<const HttpSite> site,
                               std::shared_ptr<HttpQuota> quota)
    : stream_(std::move(stream)),
      timer_(stream_.get_executor()),
      site_(std::move(site)),
      quota_(std::move(quota)),
      buffer_(kUnparsedBytesMax) {
  Error error;
  const asio::ip::address address = stream_.bytes().peer(error).address();
  if (error) return;
  caller_.origin.address = address.to_string();
  is_loopback_ = address.is_loopback();
}

// ---- reading ----

void HttpConnection::read_header() {
  end_request();
  call_.reset();
  parser_.emplace();
  parser_->header_limit(kHeaderBytesMax);
  // Checked when the header has come.
  parser_->body_limit(boost::none);
  is_refusing_ = false;
  refusal_.reset();
  wait_for_client(idle_timeout(), &HttpConnection::close);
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
  close_after_response_ = !request().keep_alive() || ++requests_ >= site_->settings.requests_per_connection;
  if (const std::optional<std::string_view> ambiguity = find_ambiguity(request())) {
    close_after_response_ = true;
    return send_response(manage::bad_request(*ambiguity));
  }
  if (std::optional<manage::HttpResponse> response = check_header()) return refuse(*std::move(response));
  site_->on_login ? log_in() : accept_body();
}

std::uint64_t HttpConnection::body_bytes() const {
  return parser_->is_done() ? 0 : parser_->content_length().value_or(site_->settings.body_bytes_max);
}

// A short body is read first, so that the connection can be used again.
void HttpConnection::refuse(manage::HttpResponse response) {
  if (parser_->is_done()) return send_response(std::move(response));
  if (body_bytes() > HttpQuota::kShortBodyBytes || request().count(http::field::expect) != 0) {
    close_after_response_ = true;
    return send_response(std::move(response));
  }
  refusal_ = std::move(response);
  accept_body();
}

void HttpConnection::accept_body() {
  if (parser_->is_done()) return on_request();
  parser_->body_limit(site_->settings.body_bytes_max);
  if (request()[http::field::expect] != "100-continue") return read_body();
  wait_for_client(idle_timeout(), &HttpConnection::close);
  output_ = "HTTP/1.1 100 Continue\r\n\r\n";
  asio::async_write(stream_, asio::buffer(output_), [self = shared_from_this()](Error error, std::size_t) {
    self->output_.clear();
    error ? self->close() : self->read_body();
  });
}

// Returns the response if the request needs no further check.
std::optional<manage::HttpResponse> HttpConnection::check_header() {
  const bool is_own_host = names_own_host(request(), site_->settings, site_->node_host);
  if (!is_own_host && !site_->settings.allowed_hosts.empty())
    return manage::bad_request("the header Host names none of management.allowed_hosts");
  caller_.origin.loopback = is_loopback_ && is_own_host;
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
  if (site_->on_login && request()[http::field::authorization].empty() && login_cookie(request()).empty())
    return manage::HttpResponse{.status = 401, .asks_for_login = true};
  if (body_bytes() > site_->settings.body_bytes_max) return too_long(site_->settings.body_bytes_max);
  // Without a login there is no quota.
  if (!site_->on_login && body_bytes() > HttpQuota::kShortBodyBytes) return too_long(HttpQuota::kShortBodyBytes);
  if (!site_->accepts.empty() && !accepts_type(request(), site_->accepts)) return manage::HttpResponse{406};
  return std::nullopt;
}

void HttpConnection::read_body() {
  wait_for_client(idle_timeout(), &HttpConnection::on_slow_body);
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
  quota_->shrink(claim_, request().body().size());
  std::optional<manage::HttpResponse> invalid =
      manage::read_body(*call_, request()[http::field::content_type], std::move(parser_->get().body()));
  if (invalid) return send_response(*std::move(invalid));
  const std::string_view reason = request()["x-reason"];
  call_->body["reason"] = reason.empty() ? kClosedByOperator : reason;
  site_->on_request(caller_, call_, once(&HttpConnection::on_result));
}

void HttpConnection::on_result(HttpResult found) {
  if (found.login != HttpAuth::authenticated) return send_response(login_refusal(found.login));
  const bool takes_long = manage::takes_long_to_respond(*call_, found.result);
  TextReader rest = std::move(found.rest);
  offload_if(
      takes_long, stream_.get_executor(),
      [call = call_, found = std::move(found)] { return manage::respond(*call, found.result, found.unanswered); },
      [self = shared_from_this(), rest = std::move(rest)](manage::HttpResponse response) {
        TextReader text = response.long_list ? list_reader(std::move(response.long_list)) : rest;
        self->send_response(std::move(response), std::move(text));
      });
}

void HttpConnection::end_request() {
  login_.reset();
  has_quota_ = false;
  quota_->remove(std::exchange(claim_, 0));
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
  wait_for_client(idle_timeout(), &HttpConnection::close);
  asio::async_write(stream_, asio::buffer(output_), [self = shared_from_this()](Error error, std::size_t) {
    self->on_client_ready();
    std::string().swap(self->output_);
    if (error) return self->close();
    if (self->rest_) return self->read_part();
    self->close_after_response_ ? self->finish() : self->read_header();
  });
}

void HttpConnection::read_part() { rest_(once(&HttpConnection::on_part)); }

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
    constexpr int kReadsPerTurn = 64;
    for (int i = 0; i < kReadsPerTurn && !error; ++i) self->stream_.bytes().read_some(asio::buffer(ignored), error);
    !error || error == asio::error::would_block ? self->discard_input() : self->close();
  });
}

void HttpConnection::close() {
  // Also keeps a timer that has expired already from running its handler.
  on_client_ready();
  rest_ = nullptr;
  end_request();
  stream_.bytes().close();
}

void HttpConnection::wait_for_client(std::chrono::milliseconds time, void (HttpConnection::*on_timeout)()) {
  idle_since_ = Clock::now();
  timer_.expires_after(time);
  // While a login is delayed or waits for its quota, only this handler keeps the connection alive.
  timer_.async_wait([self = shared_from_this(), on_timeout](Error cancelled) {
    // The client may have become ready after the timer had expired.
    if (!cancelled && self->idle_since_ != TimePoint::max() && self->timer_.expiry() <= Clock::now())
      (self.get()->*on_timeout)();
  });
}

void HttpConnection::on_client_ready() {
  timer_.cancel();
  idle_since_ = Clock::time_point::max();
}

}  // namespace warren::server
