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

// Whether the request's Accept header allows this content type. Without that header, every type is allowed.
bool accepts_type(const RequestHeader& request, std::string_view type);
// Whether the request's Accept-Encoding header allows gzip. Returns false if that header is missing.
bool accepts_gzip(const RequestHeader& request);

// Returns the token in the login cookie. Returns an empty string if there is none, if the request carries a password,
// or if it does not come from the management UI.
std::string_view login_cookie(const RequestHeader& request);

// Builds the response header, without the body's length.
ResponseHeader response_header(const manage::HttpResponse& response, const RequestHeader& request,
                               const HttpListenerSettings& settings);
// Serializes a header, including the empty line that ends it.
std::string header_text(const ResponseHeader& header);

}  // namespace warren::server
