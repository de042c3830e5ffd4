// Settings of the external authentication backends (docs/guides/logins.md). Their order is in access::LoginRules.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "auth/answer_cache.hpp"
#include "auth/http_service.hpp"
#include "auth/ldap/rules.hpp"
#include "auth/oauth/provider.hpp"
#include "auth/oauth/token.hpp"
#include "base/secret.hpp"
#include "base/time.hpp"
#include "shovel/definitions/uri.hpp"

namespace warren::server {

struct Settings;

inline constexpr Instant kBackendTimeout_ms = 15'000;

struct BackendTlsSettings {
  // The TLS client options. If they contain no server name, the certificate must match the host.
  shovel::TlsOptions options = {};
  bool checks_host = true;
};

// The settings of the OAuth 2 backend (auth_oauth2.*).
struct OauthSettings {
  auth::TokenRules tokens = {};
  // The token signing keys, by key id. Each is a file name, or the key itself as PEM or JWK.
  std::map<std::string, Secret> signing_keys = {};
  // The provider's configured URLs, which override those from OpenID discovery. If `keys_url` is set, verifying tokens
  // needs no discovery.
  auth::ProviderMetadata provider = {};
  std::string discovery_path = ".well-known/openid-configuration";
  std::map<std::string, std::string> discovery_fields = {};
  std::vector<std::string> accepted_issuers = {};  // token issuers accepted besides the discovered issuer
  BackendTlsSettings tls = {};

  // Returns the metadata URL of the provider `issuer`, or an empty string if `issuer` is empty.
  std::string metadata_url(std::string_view issuer) const;
};

// The settings for single sign-on to the management UI (management.oauth_*).
struct SignOnSettings {
  bool is_enabled = false;
  bool hides_password_form = true;
  auth::SignOnClient client = {};
  std::string provider_url = {};  // the OAuth provider's URL; if empty, auth_oauth2.issuer is used
  std::string metadata_url = {};  // the provider's metadata URL; if empty, it is derived from provider_url
};

// The settings of the HTTP authentication backend (auth_http.*).
struct HttpServiceSettings {
  auth::ServiceUrls urls = {};
  bool uses_post = false;
  Instant request_timeout_ms = kBackendTimeout_ms;
  Instant connection_timeout_ms = kBackendTimeout_ms;
  BackendTlsSettings tls = {};
};

// The settings of the LDAP backend (auth_ldap.*).
struct LdapSettings {
  auth::LdapRules rules = {};
  std::vector<std::string> servers = {};
  std::uint16_t port = 389;
  bool uses_tls = false;  // TLS from the first byte, as opposed to StartTLS
  bool uses_starttls = false;
  Instant timeout_ms = kBackendTimeout_ms;  // the time limit for one request, across all servers
  Instant idle_timeout_ms = 300'000;
  std::size_t connections_max = 64;
  BackendTlsSettings tls = {};
};

struct LoginSettings {
  // An entry of the auth_backends chain as configured, before complete_logins() resolves the `cache` backend.
  struct NamedEntry {
    // The authentication and authorization backends, by short name, such as "ldap". If one field is empty, the
    // other is used for both.
    std::string authn = {};
    std::string authz = {};
  };
  struct NumberedAlias {
    std::string role = {};
    std::vector<std::string> scopes = {};
  };

  // The auth_backends entries in order, each with the number from its setting's name.
  std::vector<std::pair<std::string, NamedEntry>> named_chain = {};
  NamedEntry cached_entry = {};
  // Scope aliases, by the number in their setting's name. complete_logins() adds them to the token rules.
  std::map<std::string, NumberedAlias> numbered_aliases = {};

  OauthSettings oauth = {};
  SignOnSettings sign_on = {};
  HttpServiceSettings http = {};
  LdapSettings ldap = {};
  auth::CacheRules cache = {};
};

// Builds the chain of authentication backends, and checks that each backend's required settings are present. Returns an
// error message, or an empty string.
std::string complete_logins(Settings& settings);

}  // namespace warren::server
