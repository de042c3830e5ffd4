// Answers the requests of one connection to an HttpSite: the HTTP API or the metrics.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "server/http/gzip.hpp"
#include "server/http/http_connection.hpp"
#include "server/http/http_quota.hpp"
#include "server/http/http_site.hpp"

namespace warren::server {

// A request is authenticated and charged to its user's quota before its body is read. An unauthenticated client
// therefore holds no memory, and the listener may close its connection at any time to accept another one.
//
// Lives until its socket closes and no request is pending.
class ApiHandler final : public HttpHandler {
 public:
  using TimePoint = HttpConnection::TimePoint;

  // `quota`: shared by all connections of the site.
  ApiHandler(ByteStream stream, std::shared_ptr<const HttpSite> site, std::shared_ptr<HttpQuota> quota);
  ~ApiHandler() override { end_request(); }

  void start() { connection_.start(); }
  void close() { connection_.close(); }
  const std::string& client_address() const { return connection_.client_address(); }
  // Returns since when the connection has been waiting for its client, for authentication or for quota. Returns the
  // maximum while a request is in progress, so that the connection is not evicted.
  TimePoint idle_since() const { return has_quota_ ? TimePoint::max() : connection_.waiting_since(); }

 private:
  void on_header() override;
  void on_body(std::string body) override;
  void on_failure(HttpFailure failure, std::string_view reason) override;
  void on_part_sent() override;
  void on_response_sent() override;
  void on_closed() override;

  const RequestHeader& request() const { return connection_.request(); }
  std::shared_ptr<ApiHandler> shared() { return std::static_pointer_cast<ApiHandler>(shared_from_this()); }
  // Returns a callback for another thread. Its first call runs `method` on this connection's thread and releases the
  // reference, so that the connection is destroyed there.
  template <class Value>
  std::function<void(Value)> once(void (ApiHandler::*method)(Value));

  // Finds the route. Returns the response if the request needs no further check.
  std::optional<manage::HttpResponse> check_header();
  // Logs the reason, and returns the refusal.
  manage::HttpResponse logged(manage::HttpResponse refusal, std::string_view reason);
  // Handles a request outside the API. Sets `sign_on_` for a single sign-on step, or returns the response for the
  // redirect back from the provider.
  std::optional<manage::HttpResponse> check_sign_on(std::string_view target);
  // Responds to a request whose body is not wanted.
  void refuse(manage::HttpResponse response);

  void log_in();
  void check_login();
  void on_login(HttpResult found);
  manage::HttpResponse login_refusal(HttpAuth login);
  void claim_quota();
  void on_quota();
  void on_quota_timeout();
  void end_request();

  void on_sign_on_result(manage::HttpResponse response) { respond(std::move(response)); }
  void on_result(HttpResult found);
  // Answers with status 500 and closes the connection, after an exception on another thread.
  void fail_request(const manage::AdminError& error);
  void respond(manage::HttpResponse response, TextReader rest = nullptr);
  void on_part(TextPart part);
  // Compresses the next part of the response, if the response is compressed.
  std::string encode(std::string text, bool is_last);

  const std::shared_ptr<const HttpSite> site_;
  const std::shared_ptr<HttpQuota> quota_;
  HttpConnection connection_;
  HttpCaller caller_;
  int requests_ = 0;

  // The current request.
  std::shared_ptr<manage::ApiRequest> call_;     // the routed API request; null if there is no route
  std::optional<SignOnStep> sign_on_;            // set instead of `call_` for a single sign-on step
  std::shared_ptr<const bool> login_;            // set while authentication is delayed or in progress
  HttpQuota::ClaimId claim_ = 0;                 // the request's claim on the quota; 0 if there is none
  bool has_quota_ = false;                       // the claim is granted
  std::optional<manage::HttpResponse> refusal_;  // the refusal to send once the body has been skipped

  // The current response.
  std::string body_;  // the body of a response that is sent whole
  TextReader rest_;   // produces the remaining parts of a streamed response
  std::optional<GzipWriter> gzip_;
};

}  // namespace warren::server
