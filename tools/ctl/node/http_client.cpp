#include "tools/ctl/node/http_client.hpp"

#include <fmt/core.h>

#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/string_body.hpp>
#include <boost/beast/http/write.hpp>
#include <chrono>
#include <thread>
#include <utility>

#include "manage/http/http_format.hpp"
#include "manage/protocol/limits.hpp"
#include "tools/ctl/node/blocking_connection.hpp"

namespace warren::ctl {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = beast::http;
using boost::system::error_code;

namespace {

// One request and one response, with one timeout for all steps.
class Exchange {
 public:
  Exchange(const NodeUrl& url, std::int64_t timeout_ms)
      : connection_(url.host, url.port, timeout_ms), error_(connection_.error()) {
    if (!error_ && url.has_tls) shake_hands(url);
  }

  error_code write(const http::request<http::string_body>& request) {
    return error_ = connection_.transfer([&](auto& stream, auto done) { http::async_write(stream, request, done); });
  }
  // Skips interim responses (RFC 9110, 15.2).
  error_code read(http::response<http::string_body>& response) {
    beast::flat_buffer buffer(manage::limits::kUnparsedHttpBytesMax);
    do {
      http::response_parser<http::string_body> parser;
      parser.body_limit(manage::limits::kResponseBytesMax);
      error_ = connection_.transfer([&](auto& stream, auto done) { http::async_read(stream, buffer, parser, done); });
      response = parser.release();
    } while (!error_ && http::to_status_class(response.result_int()) == http::status_class::informational);
    return error_;
  }
  error_code error() const { return error_; }

 private:
  void shake_hands(const NodeUrl& url) {
    asio::ssl::context authorities(asio::ssl::context::tls_client);
    if (url.ca_file.empty())
      authorities.set_default_verify_paths(error_);
    else
      authorities.load_verify_file(url.ca_file, error_);
    if (error_) return;
    connection_.start_tls(authorities, [&url](BlockingConnection::TlsStream& tls) {
      tls.set_verify_mode(asio::ssl::verify_peer);
      tls.set_verify_callback(asio::ssl::host_name_verification(url.host));
      SSL_set_tlsext_host_name(tls.native_handle(), url.host.c_str());
    });
    error_ = connection_.error();
  }

  BlockingConnection connection_;
  error_code error_;
};

http::verb http_verb(HttpMethod method) {
  switch (method) {
    case HttpMethod::get: return http::verb::get;
    case HttpMethod::put: return http::verb::put;
    case HttpMethod::post: return http::verb::post;
    case HttpMethod::remove: return http::verb::delete_;
  }
  return http::verb::unknown;
}

ConnectError connect_error(const error_code& error, bool sent) {
  if (error == beast::error::timeout) return {ConnectError::Kind::timed_out, {}};
  return {sent ? ConnectError::Kind::broken : ConnectError::Kind::unreachable, error.message()};
}

ConnectError about_node(const std::string& node, ConnectError error) {
  if (error.kind == ConnectError::Kind::broken)
    error.why = "the connection to the node was lost before it responded: " + error.why;
  if (error.kind == ConnectError::Kind::unreachable)
    error.why = fmt::format("Error: unable to perform an operation on the node at http://{}: {}\n", node, error.why);
  return error;
}

}  // namespace

std::optional<NodeUrl> node_at(const Url& url) {
  if (url.host.empty() || (url.user && url.user->empty())) return std::nullopt;
  NodeUrl node;
  node.host = url.host;
  if (url.port) node.port = *url.port;
  if (url.user) {
    node.user = *url.user;
    node.password = url.password.value_or("");
  }
  return node;
}

Result<NodeUrl, std::string> read_url(const std::string& text) {
  const Result<Url, UrlError> url = parse_url(text, /*not_in_login=*/"");
  if (url && url->scheme == "http" && !url->query) {
    if (std::optional<NodeUrl> node = node_at(*url)) {
      // The path is the node's management.path_prefix.
      node->prefix = url->path.substr(0, url->path.find_last_not_of('/') + 1);
      return *std::move(node);
    }
  }
  // Without what may be a password.
  const std::size_t login_end = text.rfind('@');
  return fmt::format("--url takes http://USER:PASSWORD@HOST:PORT, not '{}'",
                     login_end == std::string::npos ? text : "..." + text.substr(login_end));
}

std::string try_connection(const std::string& host, std::uint16_t port, std::int64_t timeout_ms) {
  NodeUrl url;
  url.host = host;
  url.port = port;
  const error_code error = Exchange(url, timeout_ms).error();
  return error ? error.message() : std::string();
}

Result<ReceivedResponse, ConnectError> send_http(const NodeUrl& url, std::string_view path, std::string body,
                                                 std::int64_t timeout_ms) {
  const HttpMethod method = body.empty() ? HttpMethod::get : HttpMethod::post;
  return send_http(url, method, path, std::move(body), timeout_ms);
}

Result<ReceivedResponse, ConnectError> send_http(const NodeUrl& url, HttpMethod method, std::string_view path,
                                                 std::string body, std::int64_t timeout_ms) {
  Exchange exchange(url, timeout_ms);
  if (exchange.error()) return connect_error(exchange.error(), false);
  http::request<http::string_body> message{http_verb(method), url.prefix + std::string(path), 11};
  message.set(
      http::field::host,
      fmt::format(fmt::runtime(url.host.find(':') == std::string::npos ? "{}:{}" : "[{}]:{}"), url.host, url.port));
  message.set(http::field::authorization, manage::encode_basic_credentials({url.user, url.password}));
  message.set(http::field::content_type, "application/json");
  message.keep_alive(false);
  message.body() = std::move(body);
  message.prepare_payload();
  if (const error_code error = exchange.write(message)) return connect_error(error, true);
  http::response<http::string_body> response;
  if (const error_code error = exchange.read(response)) return connect_error(error, true);
  return ReceivedResponse{response.result_int(), std::move(response.body())};
}

HttpNodeClient::HttpNodeClient(NodeUrl url) : url_(std::move(url)), name_(fmt::format("{}:{}", url_.host, url_.port)) {}

Result<manage::AdminResult, ConnectError> HttpNodeClient::send_request(const manage::OperationRequest& request,
                                                                       std::int64_t timeout_ms) {
  const auto response = send_http(url_, manage::kOperationsPath, manage::encode_request(request), timeout_ms);
  if (!response) return about_node(name_, response.error());
  if (response->status == static_cast<unsigned>(http::status::unauthorized))
    return ConnectError{ConnectError::Kind::unreachable,
                        fmt::format("Error: the node at http://{} rejected user '{}': {}\n", name_, url_.user,
                                    response->body.find("not_authorised") != std::string::npos
                                        ? "the user needs the administrator tag"
                                        : "wrong username or password, or the user may not log in from this address")};
  auto answer = manage::decode_result(response->body);
  // The HTTP server itself has refused the request, for example because of its size.
  if (answer && !*answer) {
    const JsonMap error = read_trusted_json(response->body)->as_object();
    if (error.contains("reason")) answer->error().message = text_of(error, "reason");
  }
  if (answer) return std::move(*answer);
  return ConnectError{ConnectError::Kind::broken,
                      fmt::format("the server at http://{} is not a Warren node: {}", name_, answer.error())};
}

std::int64_t HttpNodeClient::now_ms() {
  const auto now = std::chrono::steady_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
}

void HttpNodeClient::pause_ms(std::int64_t time_ms) { std::this_thread::sleep_for(std::chrono::milliseconds(time_ms)); }

}  // namespace warren::ctl
