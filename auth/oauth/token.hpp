// Access tokens in the format JWT (RFC 7519), and the users that their claims describe (docs/guides/logins.md).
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

// The keys of auth_oauth2.* that say what a token must have, and what it means.
struct TokenRules {
  std::string resource_server_id = {};
  bool verifies_audience = true;
  bool requires_end = false;                     // the claim `exp`
  std::optional<std::string> scope_prefix = {};  // none: the id and a dot
  std::vector<std::string> name_claims = {};     // are tried before `sub` and `client_id`
  std::vector<std::string> scope_claims = {};    // beside the standard ones; each is a name, or a path with dots
  std::map<std::string, std::vector<std::string>, std::less<>> aliases = {};  // the scopes for which a role stands
  std::vector<std::string> algorithms = {};                                   // empty: all that the key allows
  std::string default_key = "default";                                        // for a token without `kid`
};

// A token in the compact form of RFC 7515, 7.1. Its signature is not checked yet. The views point into its text.
struct SignedToken {
  std::string_view header;  // these three are in Base64
  std::string_view claims;
  std::string_view signature;
  std::string algorithm;  // the rules allow it
  std::string key_id;
};

// Reads only the header. Keys and URLs in it are ignored. All errors here are reasons for the operator.
Result<SignedToken, std::string> split_token(std::string_view text, const TokenRules& rules);

// Checks the claims, and returns the user with its scopes. `issuers`: the accepted ones; empty: any. Requires: the
// signature is verified.
Result<access::Identity, std::string> read_claims(const SignedToken& token, const TokenRules& rules,
                                                  std::span<const std::string> issuers, WallMs now, Trace& trace);

}  // namespace warren::auth
