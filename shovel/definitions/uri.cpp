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

// Removes the first separator and all that follows it from `text`. Returns what has followed.
std::optional<std::string_view> split_off(std::string_view& text, char separator) {
  const std::size_t at = text.find(separator);
  if (at == text.npos) return std::nullopt;
  const std::string_view rest = text.substr(at + 1);
  text = text.substr(0, at);
  return rest;
}

template <class Number>
bool read_digits(std::string_view text, Number& number) {
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  return error == std::errc() && end == text.end();
}

bool read_login(std::string_view text, Uri& uri) {
  const std::optional<std::string> password = decode_percent(split_off(text, ':').value_or("guest"));
  const std::optional<std::string> user = decode_percent(text);
  if (!user || !password) return false;
  uri.user = *user;
  uri.password = *password;
  return true;
}

bool read_address(std::string_view text, Uri& uri) {
  const std::size_t colon = text.ends_with(']') ? text.npos : text.rfind(':');
  if (colon != text.npos && (colon == 0 || !read_digits(text.substr(colon + 1), uri.port) || uri.port == 0))
    return false;
  text = text.substr(0, colon);
  const bool is_ipv6 = text.size() > 2 && text.starts_with('[') && text.ends_with(']');
  uri.host = is_ipv6 ? text.substr(1, text.size() - 2) : text;
  return uri.host.size() <= limits::kShortStringBytesMax &&
         std::ranges::all_of(uri.host, [is_ipv6](unsigned char letter) {
           return std::isalnum(letter) != 0 || letter == '.' || letter == '-' || letter == '_' ||
                  (is_ipv6 && letter == ':');
         });
}

bool read_tls_option(std::string_view name, const std::string& value, TlsOptions& tls) {
  if (name == "depth") return read_digits(value, tls.depth);
  if (name == "verify") {
    tls.verifies_peer = value != "verify_none";
    return !tls.verifies_peer || value == "verify_peer";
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

Result<Uri, std::string> read_uri(std::string_view text, std::string_view default_vhost) {
  const bool has_tls = text.starts_with("amqps://");
  const std::string_view scheme = has_tls ? "amqps://" : "amqp://";
  if (!text.starts_with(scheme)) return std::string("it must begin with amqp:// or amqps://");
  text.remove_prefix(scheme.size());
  std::optional<std::string_view> query = split_off(text, '?');
  const std::optional<std::string_view> path = split_off(text, '/');
  const std::size_t at = text.rfind('@');
  const std::string_view address = text.substr(at + 1);
  Uri uri{.port = has_tls ? kTlsPort : kPlainPort};
  // Otherwise a password with a slash could pass for a port and a vhost, and be shown.
  if (!read_address(address, uri) || (!text.empty() && path.value_or("").find('@') != text.npos))
    return std::string("its host or port is invalid; characters such as / ? @ in a password must be written as %XX");
  if (!read_login(at != text.npos ? text.substr(0, at) : uri.is_local() ? "" : "guest", uri))
    return std::string("its login has an incomplete %XX");
  const std::optional<std::string> vhost = decode_percent(path.value_or(""));
  if (!vhost || vhost->size() > limits::kShortStringBytesMax || path.value_or("").find('/') != text.npos)
    return std::string("its vhost is invalid; a slash in it must be written as %2f");
  uri.vhost = vhost->empty() ? std::string(default_vhost) : *vhost;
  uri.shown.append(scheme).append(address).append(path ? "/" : "").append(path.value_or(""));
  if (has_tls) uri.tls = TlsOptions{.server_name = uri.host};
  if (!uri.is_local()) uri.heartbeat_s = kDefaultHeartbeat_s;
  for (int number = 1; query && !query->empty(); ++number) {
    std::string_view name = *query;
    query = split_off(name, '&');
    const std::optional<std::string> value = decode_percent(split_off(name, '=').value_or(""));
    if (!value || !read_option(name, *value, uri))
      return "its option number " + std::to_string(number) + " is unknown, has an invalid value, or needs amqps://";
  }
  return uri;
}

Uri local_uri(std::string_view vhost, std::string_view user) {
  return {.shown = "amqp:///" + encode_percent(vhost), .user = std::string(user), .vhost = std::string(vhost)};
}

}  // namespace warren::shovel
