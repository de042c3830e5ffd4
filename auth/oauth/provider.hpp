// The messages of an OpenID provider: its metadata, and the code flow of the management UI's single sign-on.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "base/secret.hpp"
#include "base/text/json.hpp"

namespace warren::auth {

// OpenID Connect Discovery 1.0, 3. A text is empty if the provider has no such value.
struct ProviderMetadata {
  std::string issuer = {};
  std::string keys_url = {};
  std::string authorization_url = {};
  std::string token_url = {};
  std::string end_session_url = {};
};

// Whether the text is an absolute URL for HTTP or HTTPS.
bool is_http_url(std::string_view text);
// Returns the URL without its login and its query, which may have secrets. Requires: is_http_url().
std::string shown_url(std::string_view url);
// Adds encoded fields to the query of a URL.
std::string with_query(std::string_view url, std::string_view fields);

// `url`: where the text came from. Metadata from HTTPS may name only HTTPS. The error is a reason for the operator.
Result<ProviderMetadata, std::string> read_provider_metadata(std::string_view text, std::string_view url);

// The keys management.oauth_* that describe the management UI as a client of the provider.
struct SignOnClient {
  std::string id = {};
  Secret secret = {};  // empty: a public client
  std::string scopes = "openid profile";
  std::map<std::string, std::string> authorization_fields = {};  // are added to those requests
  std::map<std::string, std::string> token_fields = {};
  std::string resource = {};  // the token's audience, for the v1 endpoint of Entra ID; empty: it is not sent
};

// The browser keeps both until the provider sends it back. Each is random, and needs no escapes.
struct SignOnAttempt {
  std::string state;
  Secret verifier;  // RFC 7636, 4.1
};

// Returns the URL to which the browser goes (RFC 6749, 4.1.1, with the challenge of RFC 7636, 4.3).
std::string authorization_url(const ProviderMetadata& provider, const SignOnClient& client,
                              const SignOnAttempt& attempt, std::string_view redirect_uri);

// Returns the form for the token endpoint. `request` is the page's: it has "code", "verifier" and "redirect_uri"
// (RFC 6749, 4.1.3), or "refresh_token" (RFC 6749, 6).
Secret token_form(const SignOnClient& client, const JsonMap& request);

// Returns the header Origin for the token endpoint; empty: none. A public client's code is redeemed as the page would
// do it, because Entra ID requires that of a single-page application. `request`: as for token_form().
std::string token_origin(const SignOnClient& client, const JsonMap& request);

// Returns the issuer in the other version of the tokens of an Entra ID tenant, which an application receives whichever
// endpoint it asks. Empty: the issuer is not one of Entra ID.
std::string other_entra_issuer(std::string_view issuer);

// Returns what the page needs of the token endpoint's response: "access_token", and "refresh_token", "expires_in" and
// "logout_url" if there are any. The error is the provider's, for the user.
Result<JsonMap, std::string> read_token_response(unsigned status, std::string_view body,
                                                 const ProviderMetadata& provider, const SignOnClient& client);

}  // namespace warren::auth
