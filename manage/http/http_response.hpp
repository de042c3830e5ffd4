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
  std::string body = {};      // JSON; empty: none
  std::string allow = {};     // the methods of the path, with status 405 and after OPTIONS
  std::string location = {};  // of a created object or a redirect; without a slash in front, relative to the request
  std::string_view content_type = "application/json";
  bool asks_for_login = false;                  // a browser asks the user for name and password
  std::string file_name = {};                   // under which a browser saves the body; empty: it shows the body
  bool is_immutable = false;                    // browsers may keep it for ever
  std::string unanswered = {};                  // "a@h, b@h": nodes whose rows are missing from the body
  std::shared_ptr<JsonList> long_list = {};     // in place of the body, so that its text is never in memory as a whole
  std::optional<std::string> login_token = {};  // replaces the browser's login cookie; an empty one removes it
};

// {"error":...,"reason":...}, the format of RabbitMQ's management plugin.
HttpResponse error_response(unsigned status, std::string_view error, std::string_view reason);
HttpResponse bad_request(std::string_view reason);
// There is no such path or object.
HttpResponse not_found();
inline constexpr std::string_view kNotAuthorisedForObject = "User not authorised to access object";
// The user may not do this. RabbitMQ never answers with status 403.
HttpResponse not_authorised(std::string_view reason);

}  // namespace warren::manage
