#include "manage/http/http_format.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cctype>
#include <charconv>

#include "base/base64.hpp"

namespace warren::manage {
namespace {

constexpr std::string_view kScheme = "basic ";
constexpr std::size_t kCredentialsBytesMax = 4096;

char lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

}  // namespace

std::optional<BasicCredentials> decode_basic_credentials(std::string_view header) {
  const bool basic =
      header.size() > kScheme.size() && std::ranges::equal(header.substr(0, kScheme.size()), kScheme, {}, lower);
  if (!basic) return std::nullopt;
  const std::string_view encoded = header.substr(kScheme.size());
  if (encoded.size() > kCredentialsBytesMax) return std::nullopt;
  const std::optional<std::string> text = decode_base64(encoded);
  const std::size_t colon = text ? text->find(':') : std::string::npos;
  // The caller joins both with a zero byte for SASL PLAIN.
  if (colon == std::string::npos || text->find('\0') != std::string::npos) return std::nullopt;
  return BasicCredentials{text->substr(0, colon), text->substr(colon + 1)};
}

std::string encode_basic_credentials(const BasicCredentials& credentials) {
  std::string text = credentials.user + ':';
  text += credentials.password.reveal();
  return "Basic " + encode_base64(text);
}

}  // namespace warren::manage
