// Describes the HTTP API or the metrics to ApiHandler: routes, settings, and where logins and responses come from.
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

// A part of a long text.
struct TextPart {
  std::string text;
  bool is_last = false;
  bool is_broken = false;  // the rest cannot be produced: the response must not look complete
};
using TextPartHandler = std::function<void(TextPart)>;
// Produces the next part when it is called, and passes it on once, from any thread. Callable from any thread, but not
// before the previous part has come. A reader that is no longer called frees its text.
using TextReader = std::function<void(TextPartHandler)>;

struct HttpResult {
  HttpAuth login = HttpAuth::authenticated;
  manage::AdminResult result = JsonValue();  // used only if the client is authenticated
  TextReader rest = nullptr;                 // follows the text in `result`; null: nothing
  std::vector<std::string> unanswered = {};  // nodes whose rows are missing from the result
};
// Callable from any thread. Only the first call has an effect.
using HttpResultHandler = std::function<void(HttpResult)>;
using HttpRequestHandler = std::function<void(HttpCaller, std::shared_ptr<manage::ApiRequest>, HttpResultHandler)>;

// The steps of single sign-on, below the path /sign-on. They need no login.
enum class SignOnStep : std::uint8_t {
  describe,  // which kinds of login the page offers
  start,     // where the browser goes
  token,     // redeems a code or a refresh token
};
struct SignOnRequest {
  SignOnStep step;
  std::string address;  // of the client
  Secret body = {};     // JSON
};
// Callable from any thread.
using SignOnHandler = std::function<void(manage::HttpResponse)>;

struct HttpSite {
  // Gets a request with its body, after `on_login` has accepted its header.
  HttpRequestHandler on_request;
  // Checks the login and the user's tags before the body is read, and sets ApiRequest::user and ApiRequest::caller.
  // Only HttpResult::login counts. Null: requests need no login.
  HttpRequestHandler on_login = nullptr;
  std::function<void(SignOnRequest, SignOnHandler)> on_sign_on = nullptr;  // null: the site has no management UI
  std::span<const manage::Route> routes = manage::routes();
  HttpListenerSettings settings = {};
  std::string node_host = {};                     // the host in the name of this node
  std::string_view accepts = "application/json";  // clients that refuse this type get status 406; empty: not checked
  bool starts_on_loopback = false;                // until HttpServer::leave_loopback()
  std::string rabbitmqadmin = {};                 // the content of settings.rabbitmqadmin_file
};

}  // namespace warren::server
