// A request of the HTTP API, and its translation to the arguments of an operation.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "base/time.hpp"
#include "manage/core/request_user.hpp"
#include "manage/http/http_response.hpp"
#include "manage/protocol/operation.hpp"

namespace warren::manage {

using QueryParameters = std::map<std::string, std::string, std::less<>>;

// The sender of the request, and what that user may see. Set by authorize() (access.hpp).
struct ApiCaller {
  std::string user;
  bool sees_all_clients = false;  // if false, the user sees only their own connections
  // The vhosts that the user may see, or nullopt for all. If the path names a vhost, the set contains no other vhost.
  std::optional<std::set<std::string>> vhosts = {};
  // The backend that authenticated the user; users of two backends may share a name.
  std::string_view auth_backend = {};
};

struct ApiRequest {
  const Route* route = nullptr;
  JsonMap path = {};            // the arguments in the path
  QueryParameters query = {};   // the parameters after '?'
  std::string query_text = {};  // the raw query string, for parameters that occur several times
  JsonMap body = {};
  std::string text = {};     // the raw body, for routes that take text instead of a JSON object
  std::string vhost = {};    // from the x-vhost header: if not empty, lists show only this vhost
  RequestUserPtr user = {};  // null before authentication
  ApiCaller caller = {};
  WallSeconds now_s = 0;                     // when the request arrived
  bool existed = false;                      // the object of a PUT exists already
  bool creates_only = false;                 // "If-None-Match: *" was sent: a PUT must not replace an object
  std::optional<HttpResponse> refusal = {};  // the error response, if the user may not make this request
  std::string login_token = {};  // the token to issue for Route::issues_token, if the request carries a password
  WallSeconds login_end_s = 0;   // when the request's login cookie expires; 0 if the request used a password
};

// Parses a query string such as "a=1&b=x%20y". Invalid escapes are kept as they are.
QueryParameters parse_query(std::string_view text);

// Parses a JSON request body, which may be empty or null. The error is a response with status 400.
Result<JsonMap, HttpResponse> parse_body(std::string_view text);

// Parses a request's body in the format that its route expects. A route that takes text also accepts a form: the field
// `file` becomes the text, and the other fields the body. Returns an error response if the body is invalid.
std::optional<HttpResponse> read_body(ApiRequest& request, std::string_view content_type, std::string body);

// Returns the typed arguments of the route's operation. They are taken from Route::preset, the path, the body and, for
// booleans, the query, in this order. Names may use '-' instead of '_'. Null counts as absent. Other values in the body
// are ignored, as in RabbitMQ. The error says which argument is missing or has the wrong type.
Result<JsonMap, AdminError> arguments_of(const ApiRequest& request);

}  // namespace warren::manage
