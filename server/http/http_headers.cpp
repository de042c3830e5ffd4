#include "server/http/http_headers.hpp"

#include <fmt/chrono.h>

#include <algorithm>
#include <boost/algorithm/string/predicate.hpp>
#include <boost/beast/http/write.hpp>
#include <chrono>
#include <sstream>

#include "base/limits.hpp"

namespace warren::server {

namespace http = boost::beast::http;

namespace {

std::string_view trim(std::string_view text) {
  while (!text.empty() && (text.front() == ' ' || text.front() == '\t')) text.remove_prefix(1);
  while (!text.empty() && (text.back() == ' ' || text.back() == '\t')) text.remove_suffix(1);
  return text;
}

// Removes and returns the text up to the separator, without white space around it.
std::string_view take_item(std::string_view& text, char separator) {
  const std::size_t end = text.find(separator);
  const std::string_view item = trim(text.substr(0, end));
  text = end == std::string_view::npos ? std::string_view() : text.substr(end + 1);
  return item;
}

// Whether one of the items of a header such as "text/html, application/json;q=0.5" fits. Items with q=0 are excluded.
template <class Fits>
bool has_item(std::string_view items, Fits&& fits) {
  while (!items.empty()) {
    std::string_view parameters = take_item(items, ',');
    const std::string_view item = take_item(parameters, ';');
    bool is_excluded = false;
    while (!parameters.empty()) {
      const std::string_view one = take_item(parameters, ';');
      is_excluded |= one.starts_with("q=0") && one.find_first_not_of("0.", 2) == std::string_view::npos;
    }
    if (!is_excluded && fits(item)) return true;
  }
  return false;
}

// A login cookie counts only beside this header. CORS never allows it, so only pages of the node can add it.
constexpr const char* kCookieHeader = "x-warren-login";

void add_cors(ResponseHeader& header, const RequestHeader& request, const HttpListenerSettings& settings) {
  const std::string_view origin = request[http::field::origin];
  const auto& allowed = settings.allowed_origins;
  const auto is_allowed = [&](std::string_view wanted) { return std::ranges::find(allowed, wanted) != allowed.end(); };
  if (origin.empty() || !(is_allowed(origin) || is_allowed("*"))) return;
  // Only an origin that is listed by name may use the credentials that the browser has stored.
  const bool is_listed = origin != "*" && is_allowed(origin);
  header.set(http::field::access_control_allow_origin, is_listed ? origin : std::string_view("*"));
  if (is_listed) header.set(http::field::access_control_allow_credentials, "true");
  if (request.method() != http::verb::options) return;
  header.set(http::field::access_control_max_age, std::to_string(settings.cors_max_age_s));
  header.set(http::field::access_control_allow_methods, header[http::field::allow]);
  const std::string_view headers = request[http::field::access_control_request_headers];
  const bool wants_cookie = boost::algorithm::icontains(headers, kCookieHeader);
  if (!headers.empty() && headers.size() <= limits::kEchoedBytesMax && !wants_cookie)
    header.set(http::field::access_control_allow_headers, headers);
}

// Browsers share cookies among the ports of a host, and tunnels to several clusters differ only in their ports.
std::string cookie_name(const RequestHeader& request) {
  const std::string_view host = request[http::field::host];
  const std::size_t end = host.find_last_not_of("0123456789");
  constexpr std::size_t kPortDigitsMax = 5;
  const bool has_port = end != std::string_view::npos && host[end] == ':' && host.size() - end - 1 <= kPortDigitsMax;
  return fmt::format("warren_login{}", has_port ? host.substr(end + 1) : "");
}

// Without a path the cookie belongs to the directory of the request, also behind a proxy (RFC 6265, 5.1.4).
std::string cookie_header(std::string_view token, const RequestHeader& request, const HttpListenerSettings& settings) {
  return fmt::format("{}={}; Max-Age={}; HttpOnly; SameSite=Strict{}", cookie_name(request), token,
                     token.empty() ? 0 : settings.login_lifetime_s,
                     request[http::field::origin].starts_with("https:") ? "; Secure" : "");
}

}  // namespace

// SameSite admits the pages of other ports and sibling hosts, but they cannot add kCookieHeader.
std::string_view login_cookie(const RequestHeader& request) {
  if (request[kCookieHeader].empty() || !request[http::field::authorization].empty()) return {};
  const std::string start = cookie_name(request) + '=';
  for (std::string_view cookies = request[http::field::cookie]; !cookies.empty();)
    if (const std::string_view one = take_item(cookies, ';'); one.starts_with(start)) return one.substr(start.size());
  return {};
}

bool accepts_type(const RequestHeader& request, std::string_view type) {
  const std::string_view accepted = request[http::field::accept];
  return trim(accepted).empty() || has_item(accepted, [type](std::string_view item) {
           return item == "*/*" || item == type ||
                  (item.ends_with("/*") && type.starts_with(item.substr(0, item.size() - 1)));
         });
}

bool accepts_gzip(const RequestHeader& request) {
  return has_item(request[http::field::accept_encoding],
                  [](std::string_view item) { return item == "gzip" || item == "*"; });
}

ResponseHeader response_header(const manage::HttpResponse& response, const RequestHeader& request,
                               const HttpListenerSettings& settings) {
  ResponseHeader header{http::int_to_status(response.status), 11};
  const auto now = std::chrono::time_point_cast<std::chrono::seconds>(std::chrono::system_clock::now());
  header.set(http::field::date, fmt::format("{:%a, %d %b %Y %H:%M:%S GMT}", fmt::gmtime(now)));
  header.set(http::field::server, "Warren");
  header.set(http::field::cache_control, response.is_immutable ? "max-age=31536000, immutable" : "no-cache");
  header.set(http::field::vary, "accept, accept-encoding, origin");
  if (!response.content_type.empty()) header.set(http::field::content_type, response.content_type);
  // The management UI has its own form, so the browser must not ask.
  if (response.asks_for_login && request["x-requested-with"] != "warren")
    header.set(http::field::www_authenticate, "Basic realm=\"RabbitMQ Management\"");
  // A user who has lost its tags is refused, and must still be able to log out.
  const bool logs_out = request.method() == http::verb::delete_ && request.target().ends_with("/api/web-login");
  if (response.login_token || logs_out)
    header.set(http::field::set_cookie, cookie_header(response.login_token.value_or(""), request, settings));
  if (!response.allow.empty()) header.set(http::field::allow, response.allow);
  if (!response.location.empty()) header.set(http::field::location, response.location);
  if (!response.unanswered.empty()) header.set("x-unanswered-nodes", response.unanswered);
  if (!response.file_name.empty())
    header.set(http::field::content_disposition, fmt::format("attachment; filename=\"{}\"", response.file_name));
  if (!settings.content_security_policy.empty())
    header.set("Content-Security-Policy", settings.content_security_policy);
  if (!settings.transport_security.empty())
    header.set(http::field::strict_transport_security, settings.transport_security);
  for (const auto& [name, value] : settings.headers) header.set(name, value);
  add_cors(header, request, settings);
  return header;
}

std::string header_text(const ResponseHeader& header) {
  std::ostringstream text;
  text << header.base();
  return std::move(text).str();
}

}  // namespace warren::server
