#include "server/http/request_checks.hpp"

#include <algorithm>
#include <boost/algorithm/string/predicate.hpp>
#include <boost/asio/ip/address.hpp>
#include <boost/beast/core/string.hpp>
#include <string>

namespace warren::server {

namespace http = boost::beast::http;
using boost::beast::iequals;

namespace {

// Also removes the brackets of an IPv6 address.
std::string_view without_port(std::string_view authority) {
  if (authority.starts_with('[')) return authority.substr(1, authority.find(']') - 1);
  return authority.substr(0, authority.find(':'));
}

// "http://host:port" of a URL.
std::string_view origin_of(std::string_view url) {
  const std::size_t scheme_end = url.find("://");
  return scheme_end == std::string_view::npos ? url : url.substr(0, url.find_first_of("/?#", scheme_end + 3));
}

// The scheme does not count, because a proxy may end TLS.
bool has_authority(std::string_view origin, std::string_view authority) {
  const std::size_t scheme_end = origin.find("://");
  if (scheme_end == std::string_view::npos) return false;
  const std::string_view default_port = origin.starts_with("https:") ? ":443" : ":80";
  const auto shortest = [default_port](std::string_view text) {
    return text.ends_with(default_port) ? text.substr(0, text.size() - default_port.size()) : text;
  };
  return iequals(shortest(origin.substr(scheme_end + 3)), shortest(authority));
}

// The host that the client has named to the first proxy; empty: the proxy does not say.
std::string_view forwarded_host(const RequestHeader& request) {
  constexpr std::string_view kParameter = "host=";
  std::string_view host = request["x-forwarded-host"];
  const std::string_view forwarded = request["forwarded"];
  if (const std::size_t at = forwarded.find(kParameter); host.empty() && at != std::string_view::npos)
    host = forwarded.substr(at + kParameter.size());
  if (host.starts_with('"')) host.remove_prefix(1);
  return host.substr(0, host.find_first_of(",;\" "));
}

// Whether the credentials of a request that changes something may be ones that the browser has added by itself. An
// origin that is not listed by name can cause that only with a POST that needs no CORS preflight, such as a form's.
bool may_use_stored_login(const RequestHeader& request) {
  if (!login_cookie(request).empty()) return true;
  const bool needs_preflight = request.method() != http::verb::post ||
                               request[http::field::content_type].starts_with("application/json") ||
                               request[http::field::authorization].starts_with("Bearer ");
  return !needs_preflight;
}

}  // namespace

std::optional<std::string_view> find_ambiguity(const RequestHeader& request) {
  const bool is_old = request.version() < 11;
  const std::size_t hosts = request.count(http::field::host);
  if (hosts > 1 || (hosts == 0 && !is_old)) return "the request must have exactly one Host header";
  const std::size_t encodings = request.count(http::field::transfer_encoding);
  if (encodings == 0) return std::nullopt;
  if (encodings > 1 || is_old || !iequals(request[http::field::transfer_encoding], "chunked"))
    return "the only supported Transfer-Encoding is chunked, which requires HTTP/1.1";
  if (request.count(http::field::content_length) != 0)
    return "the request must not have both Transfer-Encoding and Content-Length";
  return std::nullopt;
}

bool names_own_host(const RequestHeader& request, const HttpListenerSettings& settings, std::string_view node_host) {
  const std::string_view host = without_port(request[http::field::host]);
  if (host.find('.') == std::string_view::npos || host.ends_with(".localhost") || iequals(host, node_host)) return true;
  if (std::ranges::any_of(settings.allowed_hosts, [host](const std::string& one) { return iequals(one, host); }))
    return true;
  boost::system::error_code is_no_address;
  boost::asio::ip::make_address(std::string(host), is_no_address);
  return !is_no_address;
}

bool is_forwarded(const RequestHeader& request) {
  constexpr std::string_view kParts[] = {"forwarded", "client-ip", "real-ip", "connecting-ip", "external-address"};
  return std::ranges::any_of(request, [&](const auto& field) {
    const std::string_view name = field.name_string();
    const auto is_in_name = [name](std::string_view part) { return boost::algorithm::icontains(name, part); };
    return iequals(name, "via") || std::ranges::any_of(kParts, is_in_name);
  });
}

bool is_forged_by_other_site(const RequestHeader& request, const HttpListenerSettings& settings) {
  const http::verb method = request.method();
  if (method == http::verb::get || method == http::verb::head || method == http::verb::options) return false;
  std::string_view origin = request[http::field::origin];
  if (origin.empty()) origin = origin_of(request[http::field::referer]);
  const auto allows = [&](const std::string& one) {
    return one == "*" ? !may_use_stored_login(request) : one == origin;
  };
  if (std::ranges::any_of(settings.allowed_origins, allows)) return false;
  // Browsers say it themselves, but only over HTTPS and to loopback addresses.
  const std::string_view site = request["sec-fetch-site"];
  if (!site.empty()) return site != "same-origin" && site != "none";
  // A page of another origin can add neither the header of the management UI nor those of a proxy, unless CORS allows
  // it. So the management UI also works behind a proxy that replaces the host without a trace.
  if (origin.empty() || request["x-requested-with"] == "warren") return false;
  return !has_authority(origin, request[http::field::host]) && !has_authority(origin, forwarded_host(request));
}

}  // namespace warren::server
