// Responses of the HTTP API.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/text/json.hpp"

namespace warren::manage {

struct HttpResponse {
  unsigned status = 200;
  std::string body = {};   // JSON, or empty
  std::string allow = {};  // the Allow header, for status 405 and OPTIONS
  // The URL of a created object or a redirect; relative to the request unless it starts with '/'.
  std::string location = {};
  std::string_view content_type = "application/json";
  bool asks_for_login = false;  // makes a browser prompt for a user name and password
  std::string file_name = {};   // if not empty, a browser saves the body under this name instead of showing it
  bool is_immutable = false;    // browsers may cache the response indefinitely
  std::string unanswered = {};  // the nodes whose rows are missing from the body, as in "a@h, b@h"
  // Replaces `body` for a long list, so that its whole text is never in memory.
  std::shared_ptr<JsonList> long_list = {};
  std::optional<std::string> login_token = {};  // replaces the browser's login cookie; an empty one removes it
};

// Returns a response with the body {"error":...,"reason":...}, as RabbitMQ's management plugin does.
HttpResponse error_response(unsigned status, std::string_view error, std::string_view reason);
HttpResponse bad_request(std::string_view reason);
// The response for an unknown path or object.
HttpResponse not_found();
inline constexpr std::string_view kNotAuthorisedForObject = "User not authorised to access object";
// The response for a request that the user may not make. Like RabbitMQ, Warren never uses status 403 for this.
HttpResponse not_authorised(std::string_view reason);

}  // namespace warren::manage
