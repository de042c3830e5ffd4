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
  bool sees_all_clients = false;                     // otherwise only the user's own connections
  std::optional<std::set<std::string>> vhosts = {};  // none: all. If the path has a vhost, at most that one
  std::string_view auth_backend = {};  // as in the column of that name: users of two backends may share a name
};

struct ApiRequest {
  const Route* route = nullptr;
  JsonMap path = {};            // the arguments in the path
  QueryParameters query = {};   // after '?'
  std::string query_text = {};  // the same, for parameters that occur several times
  JsonMap body = {};
  std::string text = {};     // instead, for routes that take a text
  std::string vhost = {};    // of the header x-vhost: lists show this vhost only; empty: all
  RequestUserPtr user = {};  // null before the login
  ApiCaller caller = {};
  WallSeconds now_s = 0;                     // when the request came
  bool existed = false;                      // the object of a PUT exists already
  bool creates_only = false;                 // of the header "If-None-Match: *": a PUT must not replace an object
  std::optional<HttpResponse> refusal = {};  // the user may not make this request
  std::string login_token = {};              // for Route::issues_token, if the request has a password
  WallSeconds login_end_s = 0;               // of the request's cookie; zero: it has a password
};

// `text`: "a=1&b=x%20y". Invalid escapes are kept.
QueryParameters parse_query(std::string_view text);

// Reads a body, which may be empty or null. The error is a response with status 400.
Result<JsonMap, HttpResponse> parse_body(std::string_view text);

// Reads the body of a request as its route wants it. A route that takes a text accepts forms too: then the text is that
// of the field `file`, and the body has the other fields. Returns the response to an invalid body.
std::optional<HttpResponse> read_body(ApiRequest& request, std::string_view content_type, std::string body);

// The typed arguments of the route's operation: from the route's preset, the path, the body and, for booleans, the
// query, in this order. Names may have '-' instead of '_'. Null counts as absent. Other values in the body are ignored,
// as in RabbitMQ. The error says which argument is missing or has the wrong type.
Result<JsonMap, AdminError> arguments_of(const ApiRequest& request);

}  // namespace warren::manage
