// Headers of HTTP requests and responses.
#pragma once

#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/message.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "manage/http/http_response.hpp"
#include "server/settings/listener_settings.hpp"

namespace warren::server {

using RequestHeader = boost::beast::http::request_header<>;
using ResponseHeader = boost::beast::http::response<boost::beast::http::empty_body>;

// Whether the client wants a response of this type, or compressed. Without such a header it accepts every type, but no
// compression.
bool accepts_type(const RequestHeader& request, std::string_view type);
bool accepts_gzip(const RequestHeader& request);

// Returns the token in the login cookie. Empty: there is none, the request has a password, or it does not come from the
// management UI.
std::string_view login_cookie(const RequestHeader& request);

// The header of the response, without the length of its body.
ResponseHeader response_header(const manage::HttpResponse& response, const RequestHeader& request,
                               const HttpListenerSettings& settings);
// With the empty line that ends it.
std::string header_text(const ResponseHeader& header);

}  // namespace warren::server
