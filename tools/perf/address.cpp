#include "tools/perf/address.hpp"

#include <fmt/core.h>

#include <optional>

#include "base/text/url.hpp"

namespace warren::perf {
namespace {

std::optional<Address> address_of(const Url& url, Address address) {
  if (url.scheme != "amqp" || (url.query && url.path.empty())) return std::nullopt;
  if (!url.host.empty()) address.host = url.host;
  if (url.port) address.port = *url.port;
  if (url.user) address.user = *url.user;
  if (url.password) address.password = *url.password;
  if (url.path.empty()) return address;
  // These URIs have no options, so a question mark belongs to the vhost.
  std::string encoded(url.path.substr(1));
  if (url.query) encoded.append("?").append(*url.query);
  const std::optional<std::string> vhost = decode_percent(encoded);
  if (!vhost) return std::nullopt;
  address.vhost = *vhost;
  return address;
}

}  // namespace

Result<Address, std::string> read_uri(std::string_view uri, const Address& base) {
  const Result<Url, UrlError> url = parse_url(uri, "/");
  const std::optional<Address> address = url ? address_of(*url, base) : std::nullopt;
  if (!address) return fmt::format("'{}' is not of the form amqp://user:password@host:port/vhost", uri);
  return *address;
}

}  // namespace warren::perf
