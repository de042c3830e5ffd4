// Signed tokens that stand for a login, so that a client sends its password only once. No node stores them.
#pragma once

#include <string>
#include <string_view>

#include "base/time.hpp"

namespace warren::access {

struct LoginClaim {
  std::string user;
  WallSeconds end_s = 0;  // the time at which the token expires
};

// Signs and verifies tokens. A token is valid only for the values with which it was signed, so a password change
// invalidates all tokens of that user.
struct TokenSigner {
  std::string_view key;      // the signing key, which is secret and the same on all nodes
  std::string_view purpose;  // keeps the tokens of different protocols apart
  std::string_view password_hash;

  // Returns the token USER.END.SIGNATURE, signed with HMAC-SHA256 (RFC 2104). It needs no escapes in a URL or a cookie.
  std::string sign(const LoginClaim& claim) const;
  // Verifies the token's signature in constant time. Does not check whether the token has expired.
  bool has_signed(std::string_view token) const;
};

// Parses a token without verifying it. Only TokenSigner::has_signed() tells whether the claim is genuine.
LoginClaim claim_of(std::string_view token);

}  // namespace warren::access
