// JWT access tokens (RFC 7519), and the users that their claims describe (docs/guides/logins.md).
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "auth/trace.hpp"
#include "base/result.hpp"
#include "base/time.hpp"
#include "broker/access/principal.hpp"

namespace warren::auth {

// The auth_oauth2.* settings that define which tokens are valid, and how their claims are interpreted.
struct TokenRules {
  std::string resource_server_id = {};
  bool verifies_audience = true;
  bool requires_end = false;  // a token must contain the `exp` claim
  // The prefix of scopes for this broker; if nullopt, resource_server_id and a dot.
  std::optional<std::string> scope_prefix = {};
  std::vector<std::string> name_claims = {};   // claims for the user name, tried before `sub` and `client_id`
  std::vector<std::string> scope_claims = {};  // additional claims with scopes; each is a name or a dotted path
  std::map<std::string, std::vector<std::string>, std::less<>> aliases = {};  // maps a role to its scopes
  std::vector<std::string> algorithms = {};  // the accepted algorithms; empty: all that the key allows
  std::string default_key = "default";       // the key id for a token without `kid`
};

// A token in the compact form of RFC 7515, 7.1, whose signature has not been verified yet. The views point into the
// token's string.
struct SignedToken {
  std::string_view header;  // header, claims and signature are Base64-encoded
  std::string_view claims;
  std::string_view signature;
  std::string algorithm;  // the signature algorithm that the header names; TokenRules allows it
  std::string key_id;
};

// Splits a token and parses only its header, ignoring any keys and URLs there. All errors in this file are messages for
// the operator.
Result<SignedToken, std::string> split_token(std::string_view text, const TokenRules& rules);

// Validates the claims, and returns the user with its scopes. `issuers`: the accepted issuers; empty: any. Requires:
// the signature has been verified.
Result<access::Identity, std::string> read_claims(const SignedToken& token, const TokenRules& rules,
                                                  std::span<const std::string> issuers, WallMs now, Trace& trace);

}  // namespace warren::auth
