#include "base/text/url.hpp"

#include <algorithm>
#include <boost/url/authority_view.hpp>
#include <boost/url/encode.hpp>
#include <boost/url/pct_string_view.hpp>
#include <boost/url/rfc/unreserved_chars.hpp>
#include <charconv>

namespace warren {
namespace {

namespace urls = boost::urls;

// Removes the first separator and all that follows it from `text`. Returns what has followed; none: no separator.
std::optional<std::string_view> split_off(std::string_view& text, char separator) {
  const std::size_t at = text.find(separator);
  if (at == text.npos) return std::nullopt;
  const std::string_view rest = text.substr(at + 1);
  text = text.substr(0, at);
  return rest;
}

bool read_login(std::string_view login, Url& url) {
  if (const std::optional<std::string_view> password = split_off(login, ':')) {
    url.password = decode_percent(*password);
    if (!url.password) return false;
  }
  url.user = decode_percent(login);
  return url.user.has_value();
}

// Removes the zone from an address such as "[fe80::%eth0]:5672", and returns it as "%eth0"; empty: there is none.
// Boost 1.81 knows no zones, and later versions only the form "%25eth0" of RFC 6874.
std::string take_zone(std::string& address) {
  const std::size_t start = address.find('%');
  const std::size_t end = address.find(']', start);
  if (end == address.npos) return {};
  std::string zone = address.substr(start, end - start);
  address.erase(start, zone.size());
  if (zone.starts_with("%25") && zone != "%25") zone.erase(1, 2);
  return zone;
}

// Boost 1.81 takes the start of a name such as "10.0.0.1.example.org" for an IPv4 address, and rejects the rest.
std::string with_escaped_dots(std::string_view address) {
  std::string escaped;
  for (const char& letter : address) escaped += letter == '.' ? "%2E" : std::string_view(&letter, 1);
  return escaped;
}

bool read_address(Url& url) {
  const bool is_ipv6 = url.address.starts_with('[');
  std::string address = is_ipv6 ? std::string(url.address) : with_escaped_dots(url.address);
  const std::string zone = is_ipv6 ? take_zone(address) : std::string();
  const auto authority = urls::parse_authority(address);
  if (!authority || authority->has_userinfo()) return false;
  url.host = authority->host_address() + zone;
  if (!authority->has_port()) return true;
  // Boost 1.81 misses some overflows of the number: it reads 100000 as 34464.
  const std::string_view digits = authority->port();
  std::uint16_t port = 0;
  if (std::from_chars(digits.data(), digits.data() + digits.size(), port).ec != std::errc() || port == 0) return false;
  url.port = port;
  return true;
}

}  // namespace

std::optional<std::string> decode_percent(std::string_view text) {
  const auto encoded = urls::make_pct_string_view(text);
  if (!encoded) return std::nullopt;
  return encoded->decode();
}

std::string decode_form(std::string_view text) {
  urls::encoding_opts of_forms;
  of_forms.space_as_plus = true;
  if (const auto encoded = urls::make_pct_string_view(text)) return encoded->decode(of_forms);
  std::string spaced(text);
  std::ranges::replace(spaced, '+', ' ');
  return spaced;
}

std::string encode_percent(std::string_view text) { return urls::encode(text, urls::unreserved_chars); }

void append_form_field(std::string& form, std::string_view name, std::string_view value) {
  form.append(form.empty() ? "" : "&").append(encode_percent(name)).append("=").append(encode_percent(value));
}

QueryField take_query_field(std::string_view& query) {
  std::string_view name = query;
  query = split_off(name, '&').value_or("");
  const std::string_view value = split_off(name, '=').value_or("");
  return {name, value};
}

Result<Url, UrlError> parse_url(std::string_view text, std::string_view not_in_login) {
  constexpr std::string_view kSchemeEnd = "://";
  const std::size_t scheme_bytes = text.find(kSchemeEnd);
  if (scheme_bytes == text.npos) return UrlError::scheme;
  Url url;
  url.scheme = text.substr(0, scheme_bytes);
  text.remove_prefix(scheme_bytes + kSchemeEnd.size());

  std::optional<std::string_view> login;
  if (const std::size_t at = text.substr(0, text.find_first_of(not_in_login)).rfind('@'); at != text.npos) {
    login = text.substr(0, at);
    text.remove_prefix(at + 1);
  }
  url.query = split_off(text, '?');
  url.address = text.substr(0, text.find('/'));
  url.path = text.substr(url.address.size());

  if (!read_address(url)) return UrlError::address;
  if (login && !read_login(*login, url)) return UrlError::login;
  return url;
}

}  // namespace warren
