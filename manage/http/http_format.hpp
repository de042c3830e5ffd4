// Credentials in HTTP requests (RFC 7617).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/secret.hpp"

namespace warren::manage {

struct BasicCredentials {
  std::string user;
  Secret password;
};

// Parses an Authorization header. Returns nullopt if it is invalid or does not use the Basic scheme.
std::optional<BasicCredentials> decode_basic_credentials(std::string_view header);
// Parses a Bearer header (RFC 6750, 2.1). The token is returned as the password, with an empty user name.
std::optional<BasicCredentials> decode_bearer_token(std::string_view header);
std::string encode_basic_credentials(const BasicCredentials& credentials);

// The HTTP API path to which warrenctl sends its operations.
inline constexpr std::string_view kOperationsPath = "/api/operations";

}  // namespace warren::manage
