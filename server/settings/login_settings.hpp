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
  shovel::TlsOptions options = {};  // without a server name, the certificate must match the host
  bool checks_host = true;
};

// auth_oauth2.*
struct OauthSettings {
  auth::TokenRules tokens = {};
  std::map<std::string, Secret> signing_keys = {};  // keyed by key id: a file, or the key itself as PEM or JWK
  // A URL that is set here replaces the discovered one. With `keys_url`, tokens need no discovery.
  auth::ProviderMetadata provider = {};
  std::string discovery_path = ".well-known/openid-configuration";
  std::map<std::string, std::string> discovery_fields = {};
  std::vector<std::string> accepted_issuers = {};  // accepted in addition to the discovered issuer
  BackendTlsSettings tls = {};

  // Returns the metadata URL of the provider `issuer`, or an empty string if `issuer` is empty.
  std::string metadata_url(std::string_view issuer) const;
};

// management.oauth_*
struct SignOnSettings {
  bool is_enabled = false;
  bool hides_password_form = true;
  auth::SignOnClient client = {};
  std::string provider_url = {};  // if empty, auth_oauth2.issuer is used
  std::string metadata_url = {};  // if empty, derived from provider_url
};

// auth_http.*
struct HttpServiceSettings {
  auth::ServiceUrls urls = {};
  bool uses_post = false;
  Instant request_timeout_ms = kBackendTimeout_ms;
  Instant connection_timeout_ms = kBackendTimeout_ms;
  BackendTlsSettings tls = {};
};

// auth_ldap.*
struct LdapSettings {
  auth::LdapRules rules = {};
  std::vector<std::string> servers = {};
  std::uint16_t port = 389;
  bool uses_tls = false;  // TLS from the first byte, as opposed to StartTLS
  bool uses_starttls = false;
  Instant timeout_ms = kBackendTimeout_ms;  // for one request, across all servers
  Instant idle_timeout_ms = 300'000;
  std::size_t connections_max = 64;
  BackendTlsSettings tls = {};
};

struct LoginSettings {
  // An entry of the chain as configured, before complete_logins() resolves the `cache` backend.
  struct NamedEntry {
    std::string authn = {};  // without the prefix "rabbit_auth_backend_"; if empty, the same as the other field
    std::string authz = {};
  };
  struct NumberedAlias {
    std::string role = {};
    std::vector<std::string> scopes = {};
  };

  // The chain's entries in order, each with its number.
  std::vector<std::pair<std::string, NamedEntry>> named_chain = {};
  NamedEntry cached_entry = {};
  std::map<std::string, NumberedAlias> numbered_aliases = {};  // complete_logins() adds them to the rules for tokens

  OauthSettings oauth = {};
  SignOnSettings sign_on = {};
  HttpServiceSettings http = {};
  LdapSettings ldap = {};
  auth::CacheRules cache = {};
};

// Sets the chain of backends, and checks that each has what it needs. Returns an error message, or an empty string.
std::string complete_logins(Settings& settings);

}  // namespace warren::server
