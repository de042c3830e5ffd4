// Describes the HTTP API or the metrics endpoint to ApiHandler: its routes, settings, and callbacks for authentication
// and requests.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "manage/http/routes.hpp"
#include "server/http/http_auth.hpp"
#include "server/settings/listener_settings.hpp"

namespace warren::server {

// One part of a long response body that is produced incrementally.
struct TextPart {
  std::string text;
  bool is_last = false;
  bool is_broken = false;  // the rest of the body cannot be produced, so the response must not look complete
};
using TextPartHandler = std::function<void(TextPart)>;
// Produces a long response body in parts. Each call passes the next part to the handler once, on any thread. Callable
// from any thread, but not before the previous part has arrived. Destroying the reader frees the unread text.
using TextReader = std::function<void(TextPartHandler)>;

struct HttpResult {
  HttpAuth login = HttpAuth::authenticated;
  manage::AdminResult result = JsonValue();  // the response; used only if the client is authenticated
  TextReader rest = nullptr;                 // if set, produces the text that follows `result`
  std::vector<std::string> unanswered = {};  // nodes whose rows are missing from the result
};
// Receives the result of an HTTP request. Callable from any thread. Only the first call has an effect.
using HttpResultHandler = std::function<void(HttpResult)>;
using HttpRequestHandler = std::function<void(HttpCaller, std::shared_ptr<manage::ApiRequest>, HttpResultHandler)>;

// The steps of single sign-on, below the path /sign-on. They need no authentication.
enum class SignOnStep : std::uint8_t {
  describe,  // says which kinds of login the page offers
  start,     // says where to redirect the browser
  token,     // redeems a code or a refresh token
};
struct SignOnRequest {
  SignOnStep step;
  std::string address;  // the client's address
  Secret body = {};     // the request body, as JSON
};
// Receives the response to a single sign-on request. Callable from any thread.
using SignOnHandler = std::function<void(manage::HttpResponse)>;

struct HttpSite {
  // Handles a request, including its body, after `on_login` has accepted its header.
  HttpRequestHandler on_request;
  // Authenticates the client and checks the user's tags before the body is read. Sets ApiRequest::user and
  // ApiRequest::caller. Only HttpResult::login is used. If null, requests need no authentication.
  HttpRequestHandler on_login = nullptr;
  // Handles single sign-on requests; null if the site has no management UI.
  std::function<void(SignOnRequest, SignOnHandler)> on_sign_on = nullptr;
  std::span<const manage::Route> routes = manage::routes();
  HttpListenerSettings settings = {};
  std::string node_host = {};  // the host part of this node's name
  // The content type of the responses. Clients that do not accept it get status 406. If empty, nothing is checked.
  std::string_view accepts = "application/json";
  bool starts_on_loopback = false;  // listens only on loopback until HttpServer::leave_loopback()
  std::string rabbitmqadmin = {};   // the content of settings.rabbitmqadmin_file
};

}  // namespace warren::server
