// The HTTP client for the `http` authentication backend and the OAuth 2 provider.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "base/result.hpp"
#include "base/secret.hpp"
#include "server/auth/backend_tls.hpp"

namespace warren::server {

class HttpStream;

// An HTTP client that keeps connections open for later requests. Follows no redirects, and uses no proxy. Lives on the
// context's thread. Requires: the context outlives it, and its loop has ended before this is destroyed.
class HttpClient {
 public:
  struct Limits {
    Instant timeout_ms = kBackendTimeout_ms;  // the time limit for a whole request
    Instant connection_timeout_ms = kBackendTimeout_ms;
    std::size_t body_bytes = 0;  // the maximum size of a response body
  };
  struct Response {
    unsigned status = 0;
    std::string body;
  };
  // Receives the response, or an error that says why there is none. The error contains neither the URL's query nor its
  // credentials.
  using ResponseHandler = std::function<void(Result<Response, std::string>)>;
  static constexpr std::size_t kIdleConnectionsMax = 64;

  // `tls_section`: the common prefix of the TLS setting names. Throws std::runtime_error if a TLS file cannot be used.
  HttpClient(boost::asio::io_context& context, Limits limits, BackendTlsSettings tls, std::string tls_section);
  ~HttpClient();

  // Sends a GET, or a POST if there is a form. Calls `done` once, after this call returns. Credentials in the URL
  // become the Authorization header. `page_origin`: the Origin header, if not empty. Requires: auth::is_http_url().
  void send(const Secret& url, const std::optional<Secret>& form, ResponseHandler done,
            std::string_view page_origin = {});

 private:
  class Exchange;
  struct IdleConnection {
    std::string origin;  // scheme, host and port
    std::unique_ptr<HttpStream> stream;
    Instant since;
  };

  // Returns an idle connection to the origin, or null if there is none.
  std::unique_ptr<HttpStream> take_idle(const std::string& origin);
  void keep_idle(const std::string& origin, std::unique_ptr<HttpStream> stream);

  boost::asio::io_context& context_;
  const Limits limits_;
  BackendTls tls_;
  std::deque<IdleConnection> idle_;  // the connections kept for reuse, oldest first
  std::set<std::shared_ptr<Exchange>> running_;
};

}  // namespace warren::server
