// Messages exchanged with an OpenID provider: its metadata, and the authorization code flow of the management UI's
// single sign-on.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "base/secret.hpp"
#include "base/text/json.hpp"

namespace warren::auth {

// The provider's metadata (OpenID Connect Discovery 1.0, 3). A field is empty if the provider does not supply it.
struct ProviderMetadata {
  std::string issuer = {};
  std::string keys_url = {};
  std::string authorization_url = {};
  std::string token_url = {};
  std::string end_session_url = {};
};

// Whether `text` is an absolute HTTP or HTTPS URL.
bool is_http_url(std::string_view text);
// Returns the URL without its credentials and query string, which may contain secrets. Requires: is_http_url().
std::string shown_url(std::string_view url);
// Appends URL-encoded fields to the query string of a URL.
std::string with_query(std::string_view url, std::string_view fields);

// Parses the metadata document that was fetched from `url`. A document fetched over HTTPS may contain only HTTPS URLs.
// The error is a message for the operator.
Result<ProviderMetadata, std::string> read_provider_metadata(std::string_view text, std::string_view url);

// The management.oauth_* settings, which configure the management UI as an OAuth client of the provider.
struct SignOnClient {
  std::string id = {};
  Secret secret = {};  // the client secret; empty for a public client
  std::string scopes = "openid profile";
  std::map<std::string, std::string> authorization_fields = {};  // extra parameters for authorization requests
  std::map<std::string, std::string> token_fields = {};
  std::string resource = {};  // the token's audience, for the v1 endpoint of Entra ID; empty: it is not sent
};

// The values of one sign-on attempt, which the browser keeps until the provider redirects it back. Both are random and
// URL-safe.
struct SignOnAttempt {
  std::string state;
  Secret verifier;  // the PKCE code verifier (RFC 7636, 4.1)
};

// Returns the URL to redirect the browser to (RFC 6749, 4.1.1, with the PKCE challenge of RFC 7636, 4.3).
std::string authorization_url(const ProviderMetadata& provider, const SignOnClient& client,
                              const SignOnAttempt& attempt, std::string_view redirect_uri);

// Returns the form to post to the token endpoint. `request` comes from the management UI, and contains either "code",
// "verifier" and "redirect_uri" (RFC 6749, 4.1.3), or "refresh_token" (RFC 6749, 6).
Secret token_form(const SignOnClient& client, const JsonMap& request);

// Returns the Origin header to send to the token endpoint, or an empty string to send none. A public client's code is
// redeemed as if by the browser, because Entra ID requires that of a single-page application. `request`: as for
// token_form().
std::string token_origin(const SignOnClient& client, const JsonMap& request);

// An Entra ID tenant has one issuer for each of its two token versions, and an application may receive either version
// from either endpoint. Given one issuer, returns the other; returns an empty string if `issuer` is not an Entra ID
// issuer.
std::string other_entra_issuer(std::string_view issuer);

// Extracts what the management UI needs from the token endpoint's response: "access_token" and, if available,
// "refresh_token", "expires_in" and "logout_url". The error is the provider's message, to be shown to the user.
Result<JsonMap, std::string> read_token_response(unsigned status, std::string_view body,
                                                 const ProviderMetadata& provider, const SignOnClient& client);

}  // namespace warren::auth
