#include "manage/http/http_format.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cctype>
#include <charconv>

#include "base/base64.hpp"
#include "base/limits.hpp"
#include "base/text/words.hpp"

namespace warren::manage {
namespace {

// The password may be a token.
constexpr std::size_t kCredentialsBytesMax = 2 * limits::kTokenBytesMax;

// Returns the text behind the scheme, whose case does not count. `scheme`: in lower case, with a space.
std::string_view after_scheme(std::string_view header, std::string_view scheme) {
  return in_lower_case(header.substr(0, scheme.size())) == scheme ? header.substr(scheme.size()) : std::string_view();
}

}  // namespace

std::optional<BasicCredentials> decode_basic_credentials(std::string_view header) {
  const std::string_view encoded = after_scheme(header, "basic ");
  if (encoded.empty() || encoded.size() > kCredentialsBytesMax) return std::nullopt;
  const std::optional<std::string> text = decode_base64(encoded);
  const std::size_t colon = text ? text->find(':') : std::string::npos;
  // As in SASL PLAIN, neither may have a zero byte.
  if (colon == std::string::npos || text->find('\0') != std::string::npos) return std::nullopt;
  return BasicCredentials{text->substr(0, colon), text->substr(colon + 1)};
}

std::optional<BasicCredentials> decode_bearer_token(std::string_view header) {
  const std::string_view token = after_scheme(header, "bearer ");
  if (token.empty()) return std::nullopt;
  return BasicCredentials{{}, std::string(token)};
}

std::string encode_basic_credentials(const BasicCredentials& credentials) {
  std::string text = credentials.user + ':';
  text += credentials.password.reveal();
  return "Basic " + encode_base64(text);
}

}  // namespace warren::manage
