// URLs, queries and percent-encoding (RFC 3986), as people and clients really write them.
//
// A character that the RFC wants escaped, such as a space, '[', '|' or UTF-8, stands for itself. So does '#': no URL
// here uses a fragment, and passwords may contain that character. Only url.cpp includes Boost.URL.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.hpp"

namespace warren {

// Decodes each %XX escape. Returns nullopt if an escape is incomplete.
std::optional<std::string> decode_percent(std::string_view text);
// Decodes a name or a value of a form, in which '+' is a space. If any %XX escape is invalid, the client is assumed not
// to have encoded the text, and no escape is decoded.
std::string decode_form(std::string_view text);
// Percent-encodes every byte except letters, digits, '-', '_', '.' and '~'.
std::string encode_percent(std::string_view text);
// Adds "name=value" to a form or a query.
void append_form_field(std::string& form, std::string_view name, std::string_view value);

// One "name=value" of a query or a form, not decoded. Without '=' the value is empty.
struct QueryField {
  std::string_view name;
  std::string_view value;
};
// Removes the first field from a query such as "a=1&b=2", and returns views into that query.
QueryField take_query_field(std::string_view& query);

// The parts of SCHEME://[USER[:PASSWORD]@][HOST][:PORT][/PATH][?QUERY]. The std::string members are percent-decoded.
// The string_view members are not, and point into the parsed text.
struct Url {
  std::string_view scheme;
  std::optional<std::string> user;
  std::optional<std::string> password;
  std::string_view address;           // host and port
  std::string host;                   // without the brackets of an IPv6 address; may be empty
  std::optional<std::uint16_t> port;  // the port, if the URL names one; never 0
  std::string_view path;              // empty, or starts with a slash
  std::optional<std::string_view> query;
};

// The part of a URL that is invalid.
enum class UrlError : std::uint8_t { scheme, address, login };

// Splits a URL into its parts. The user name and password end at the last '@' that precedes any character of
// `not_in_login`; they may contain all other characters unescaped. The default follows RFC 3986. A caller whose paths
// or queries never contain an '@' can pass fewer characters.
Result<Url, UrlError> parse_url(std::string_view text, std::string_view not_in_login = "/?");

}  // namespace warren
