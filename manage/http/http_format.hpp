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

// Reads the value of an Authorization header. Returns none if it is invalid or not of the Basic scheme.
std::optional<BasicCredentials> decode_basic_credentials(std::string_view header);
// Does the same for the scheme Bearer (RFC 6750, 2.1). The token is the password of a user without a name.
std::optional<BasicCredentials> decode_bearer_token(std::string_view header);
std::string encode_basic_credentials(const BasicCredentials& credentials);

// Where warrenctl sends its operations.
inline constexpr std::string_view kOperationsPath = "/api/operations";

}  // namespace warren::manage
