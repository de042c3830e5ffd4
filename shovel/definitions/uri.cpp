#include "shovel/definitions/uri.hpp"

#include <algorithm>
#include <charconv>

#include "base/limits.hpp"
#include "base/text/url.hpp"

namespace warren::shovel {
namespace {

constexpr std::uint16_t kPlainPort = 5672;
constexpr std::uint16_t kTlsPort = 5671;
constexpr std::uint16_t kDefaultHeartbeat_s = 10;

template <class Number>
bool read_digits(std::string_view text, Number& number) {
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  return error == std::errc() && end == text.end();
}

bool has_valid_address(const Url& url) {
  if (url.host.size() > limits::kShortStringBytesMax || (url.host.empty() && !url.address.empty())) return false;
  // Otherwise a password with a slash could pass for a port and a vhost, and be shown.
  if ((url.user || !url.address.empty()) && url.path.find('@') != url.path.npos) return false;
  const bool is_ipv6 = url.address.starts_with('[');
  return std::ranges::all_of(url.host, [is_ipv6](unsigned char letter) {
    return std::isalnum(letter) != 0 || letter == '.' || letter == '-' || letter == '_' || (is_ipv6 && letter == ':');
  });
}

// Empty: the path names no vhost. None: it is invalid.
std::optional<std::string> vhost_in(std::string_view path) {
  if (!path.empty()) path.remove_prefix(1);
  std::optional<std::string> vhost = decode_percent(path);
  if (!vhost || vhost->size() > limits::kShortStringBytesMax || path.find('/') != path.npos) return std::nullopt;
  return vhost;
}

// Older versions may be named, but are never used.
bool read_versions(std::string_view list, std::vector<std::string>& versions) {
  while (!list.empty()) {
    const std::string_view version = list.substr(0, list.find(','));
    list.remove_prefix(std::min(list.size(), version.size() + 1));
    if (version == "tlsv1.2" || version == "tlsv1.3")
      versions.emplace_back(version);
    else if (version != "tlsv1.1" && version != "tlsv1")
      return false;
  }
  return !versions.empty();
}

bool read_tls_option(std::string_view name, const std::string& value, TlsOptions& tls) {
  if (name == "depth") return read_digits(value, tls.depth.emplace());
  if (name == "versions") return read_versions(value, tls.versions);
  if (name == "verify") {
    tls.verifies_peer = value != "verify_none";
    return value == "verify_none" || value == "verify_peer";
  }
  if (name == "cacertfile")
    tls.ca_file = value;
  else if (name == "certfile")
    tls.certificate_file = value;
  else if (name == "keyfile")
    tls.key_file = value;
  else if (name == "password")
    tls.key_password = value;
  else if (name == "server_name_indication")
    tls.server_name = value == "disable" ? "" : value;
  else  // A server always has a certificate, and wildcards in it always count.
    return name == "fail_if_no_peer_cert" || name == "customize_hostname_check";
  return true;
}

bool read_option(std::string_view name, const std::string& value, Uri& uri) {
  if (name == "heartbeat") return read_digits(value, uri.heartbeat_s);
  if (name == "connection_timeout") return read_digits(value, uri.timeout_ms) && uri.timeout_ms != 0;
  if (name == "channel_max") return read_digits(value, uri.channel_max) && uri.channel_max != 1;
  if (name == "frame_max")
    return read_digits(value, uri.frame_max) && (uri.frame_max == 0 || uri.frame_max >= limits::kFrameBytesMin);
  if (name != "auth_mechanism") return uri.tls && read_tls_option(name, value, *uri.tls);
  uri.logs_in_by_certificate = value == "external" || value == "EXTERNAL";
  return uri.logs_in_by_certificate || value == "plain" || value == "PLAIN" || value == "amqplain";
}

}  // namespace

TlsOptions with_defaults(TlsOptions options, const TlsOptions& defaults) {
  if (options.ca_file.empty()) options.ca_file = defaults.ca_file;
  if (!options.verifies_peer) options.verifies_peer = defaults.verifies_peer;
  if (!options.depth) options.depth = defaults.depth;
  if (options.versions.empty()) options.versions = defaults.versions;
  if (options.names_key() || !options.may_use_default_key) return options;
  options.certificate_file = defaults.certificate_file;
  options.key_file = defaults.key_file;
  options.key_password = defaults.key_password;
  return options;
}

Result<Uri, std::string> read_uri(std::string_view text, std::string_view default_vhost) {
  const bool has_tls = text.starts_with("amqps://");
  if (!has_tls && !text.starts_with("amqp://")) return std::string("it must begin with amqp:// or amqps://");
  const Result<Url, UrlError> url = parse_url(text);
  if (!url && url.error() == UrlError::login)
    return std::string("its user name or password contains an incomplete %XX escape");
  if (!url || !has_valid_address(*url))
    return std::string("its host or port is invalid; characters such as / ? @ in a password must be written as %XX");
  const std::optional<std::string> vhost = vhost_in(url->path);
  if (!vhost) return std::string("its vhost is invalid; a slash in it must be written as %2f");

  Uri uri{.host = url->host, .port = url->port.value_or(has_tls ? kTlsPort : kPlainPort)};
  uri.shown.append(url->scheme).append("://").append(url->address).append(url->path);
  uri.user = url->user.value_or(uri.is_local() ? "" : "guest");
  uri.password = url->password.value_or("guest");
  uri.vhost = vhost->empty() ? std::string(default_vhost) : *vhost;
  if (has_tls) uri.tls = TlsOptions{.server_name = uri.host};
  if (!uri.is_local()) uri.heartbeat_s = kDefaultHeartbeat_s;
  std::string_view query = url->query.value_or("");
  for (int number = 1; !query.empty(); ++number) {
    const QueryField option = take_query_field(query);
    const std::optional<std::string> value = decode_percent(option.value);
    if (!value || !read_option(option.name, *value, uri))
      return "its option number " + std::to_string(number) + " is unknown, has an invalid value, or needs amqps://";
  }
  return uri;
}

access::PrincipalPtr local_user_of(const Uri& uri) {
  return uri.user.empty() ? access::Principal::of_operator() : access::Principal::of_local_user(uri.user);
}

Uri local_uri(std::string_view vhost, std::string_view user) {
  return {.shown = "amqp:///" + encode_percent(vhost), .user = std::string(user), .vhost = std::string(vhost)};
}

}  // namespace warren::shovel
