// One connection of an HTTP client.
#pragma once

#include <atomic>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "server/http/gzip.hpp"
#include "server/http/http_quota.hpp"
#include "server/http/http_site.hpp"
#include "server/http/http_stream.hpp"

namespace warren::server {

// Answers requests one after another. Lives until its socket closes and no request is pending.
class HttpConnection : public std::enable_shared_from_this<HttpConnection> {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  // `quota`: shared by all connections of the site.
  HttpConnection(ByteStream stream, std::shared_ptr<const HttpSite> site, std::shared_ptr<HttpQuota> quota);
  ~HttpConnection() { end_request(); }

  void start() { read_header(); }
  // The time since which the connection has waited for its client, its login or its quota. The maximum while a request
  // is in progress, so that the connection must not be closed for another one.
  TimePoint idle_since() const { return has_quota_ ? TimePoint::max() : idle_since_; }
  void close();

 private:
  using Error = boost::system::error_code;
  using RequestParser = boost::beast::http::request_parser<boost::beast::http::string_body>;

  const RequestParser::value_type& request() const { return parser_->get(); }

  void read_header();
  void on_invalid_header(const Error& error);
  void on_header();
  std::optional<manage::HttpResponse> check_header();
  // The declared length; without one, the greatest.
  std::uint64_t body_bytes() const;
  void refuse(manage::HttpResponse response);
  void accept_body();
  void read_body();
  void on_request();
  void on_result(HttpResult found);
  void end_request();

  // between header and body: http_admission.cpp
  void log_in();
  void check_login();
  void on_login(const HttpResult& found);
  void delay_login();
  void on_login_delay_over();
  manage::HttpResponse login_refusal(HttpAuth login);
  void claim_quota();
  void on_quota();
  void on_quota_timeout();

  void send_response(manage::HttpResponse response, TextReader rest = nullptr);
  void add_part(std::string_view text, bool is_last);
  void write();
  void read_part();
  void on_part(const TextPart& part);
  void finish();
  // Reads what the client still sends: closing the connection before would destroy the response.
  void discard_input();

  // Returns a callback for another thread. Its first call runs `handler` on this connection's thread and gives up the
  // reference, so that the connection is destroyed there.
  template <class Parameter>
  auto once(void (HttpConnection::*handler)(Parameter)) {
    using Value = std::remove_cvref_t<Parameter>;
    struct Call {
      std::shared_ptr<HttpConnection> connection;
      std::atomic<bool> is_done = false;
    };
    return
        [executor = stream_.get_executor(), handler, call = std::make_shared<Call>(shared_from_this())](Value value) {
          if (call->is_done.exchange(true)) return;
          boost::asio::post(executor, [self = std::move(call->connection), handler,
                                       value = std::move(value)]() mutable { (*self.*handler)(std::move(value)); });
        };
  }

  std::chrono::milliseconds idle_timeout() const { return std::chrono::milliseconds(site_->settings.idle_timeout_ms); }
  // Waits for the client; afterwards `on_timeout` is called.
  void wait_for_client(std::chrono::milliseconds time, void (HttpConnection::*on_timeout)());
  void on_client_ready();
  void on_slow_body();

  HttpStream stream_;
  boost::asio::steady_timer timer_;
  const std::shared_ptr<const HttpSite> site_;
  const std::shared_ptr<HttpQuota> quota_;
  HttpQuota::ClaimId claim_ = 0;  // of the present request; 0: none
  bool has_quota_ = false;        // the claim is granted
  bool is_loopback_ = false;      // the client's address
  HttpCaller caller_;
  std::shared_ptr<const bool> login_;  // set while the login is delayed or checked
  boost::beast::flat_buffer buffer_;
  std::optional<RequestParser> parser_;
  std::shared_ptr<manage::ApiRequest> call_;  // null: the request is refused
  std::optional<manage::HttpResponse> refusal_;
  std::string output_;
  TextReader rest_;  // of the response; null: output_ has its end
  std::optional<GzipWriter> gzip_;
  TimePoint idle_since_ = TimePoint::max();  // the maximum while the node works for the client
  int requests_ = 0;
  bool is_chunked_ = false;
  bool is_refusing_ = false;           // the response does not wait for the body
  bool close_after_response_ = false;  // the connection closes after this response
};

}  // namespace warren::server
