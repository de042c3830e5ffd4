#include <fmt/core.h>

#include <algorithm>

#include "auth/ldap/variables.hpp"
#include "base/text/words.hpp"
#include "server/settings/erlang/ldap_queries.hpp"
#include "server/settings/rows/rows.hpp"
#include "server/settings/settings.hpp"
#include "server/settings/values.hpp"

namespace warren::server::rows {
namespace {

bool parse_http_url(const ValueText& value, std::string& out) {
  return auth::is_http_url(value.text) ? parse_text(value, out) : value.reject("an http:// or https:// URL");
}

bool append_text(const ValueText& value, std::vector<std::string>& list) {
  return parse_text(value, list.emplace_back());
}

bool parse_words(const ValueText& value, std::vector<std::string>& out) {
  const std::vector<std::string_view> words = words_of(value.text);
  out.assign(words.begin(), words.end());
  return !out.empty() || value.reject("one or more words, separated by spaces");
}

// A request that never ended would keep its place for ever.
bool parse_backend_timeout(const ValueText& value, Instant& out, Settings& settings) {
  constexpr Instant kLongest_ms = 600'000;
  if (value.text != "infinity") return parse_milliseconds<Instant>(value, 1, kLongest_ms, out);
  settings.notices.push_back(
      fmt::format("the timeout 'infinity' has no effect: an authentication backend must respond within {} ms", out));
  return true;
}

// ---- the chain ----

constexpr std::string_view kBackendNames = "internal, oauth2, http, ldap or cache";

bool parse_backend(const ValueText& value, std::string& out) {
  std::string_view text = value.text;
  constexpr std::string_view kModulePrefix = "rabbit_auth_backend_";
  if (text.starts_with(kModulePrefix)) text.remove_prefix(kModulePrefix.size());
  out = text;
  return is_one_of({text, value.expected}, {"internal", "oauth2", "http", "ldap", "cache"});
}

bool parse_both_parts(const ValueText& value, LoginSettings::NamedEntry& entry) {
  return parse_backend(value, entry.authn) && parse_backend(value, entry.authz);
}

// The settings of one entry follow each other.
LoginSettings::NamedEntry& chain_entry(V value, S settings) {
  auto& chain = settings.logins.named_chain;
  if (chain.empty() || chain.back().first != value.item) chain.emplace_back(value.item, LoginSettings::NamedEntry());
  return chain.back().second;
}

constexpr SettingRow kChainRows[] = {
    {"auth_backends.N", kBackendNames,
     "authentication and authorization backend; backends are tried in order until one accepts the login (default: "
     "internal)",
     [](V v, S s) { return parse_both_parts(v, chain_entry(v, s)); }},
    {"auth_backends.N.authn", kBackendNames, "backend used for authentication",
     [](V v, S s) { return parse_backend(v, chain_entry(v, s).authn); }},
    {"auth_backends.N.authz", kBackendNames, "backend used for authorization",
     [](V v, S s) { return parse_backend(v, chain_entry(v, s).authz); }},
    {"auth_cache.cached_backend", "http or ldap", "backend whose results the cache backend stores",
     [](V v, S s) { return parse_both_parts(v, s.logins.cached_entry); }},
    {"auth_cache.cached_backend.authn", "internal, oauth2, http or ldap",
     "backend whose authentication results are cached",
     [](V v, S s) { return parse_backend(v, s.logins.cached_entry.authn); }},
    {"auth_cache.cached_backend.authz", "internal, oauth2, http or ldap",
     "backend whose authorization results are cached",
     [](V v, S s) { return parse_backend(v, s.logins.cached_entry.authz); }},
    {"auth_cache.cache_ttl", "milliseconds", "how long a node caches a result (default: 15000)",
     [](V v, S s) { return parse_milliseconds<Instant>(v, 0, kForever_ms, s.logins.cache.lifetime_ms); }},
    {"auth_cache.cache_refusals", "true or false", "caches refusals as well as successes (default: false)",
     [](V v, S s) { return parse_flag(v, s.logins.cache.keeps_refusals); }},
    ignored("auth_cache.cache_module", "Warren's cache implementation is not configurable"),
    ignored("auth_cache.cache_module_args", "Warren's cache implementation is not configurable"),
};

// ---- TLS to a backend ----

BackendTlsSettings& tls_to_provider(Settings& settings) { return settings.logins.oauth.tls; }
BackendTlsSettings& tls_to_service(Settings& settings) { return settings.logins.http.tls; }
BackendTlsSettings& tls_to_directory(Settings& settings) { return settings.logins.ldap.tls; }

bool parse_verification(const ValueText& value, BackendTlsSettings& tls) {
  return parse_choice(value, {{"verify_peer", true}, {"verify_none", false}}, tls.options.verifies_peer);
}

bool parse_server_name(const ValueText& value, BackendTlsSettings& tls) {
  tls.checks_host = value.text != "none" && value.text != "disable";
  return !tls.checks_host || parse_text(value, tls.options.server_name);
}

constexpr std::string_view kOfServers =
    "this option is for TLS servers, and the node connects to its backends as a client";
constexpr std::string_view kOnlyFiles = "Warren reads certificates and keys from files only";

template <BackendTlsSettings& (*kOf)(Settings&)>
constexpr SettingRow kBackendTlsRows[] = {
    {"cacertfile", "file",
     "CA certificates (PEM) for verifying the server (default: the system's); auth_http.ssl_options and "
     "auth_oauth2.https accept the same keys",
     [](V v, S s) { return parse_text(v, kOf(s).options.ca_file); }},
    {"verify", "verify_peer or verify_none",
     "whether the server's certificate and hostname are verified (default: verify_peer)",
     [](V v, S s) { return parse_verification(v, kOf(s)); }},
    {"peer_verification", "verify_peer or verify_none", {}, [](V v, S s) { return parse_verification(v, kOf(s)); }},
    {"sni", "hostname or none",
     "hostname that the server's certificate must match; none accepts any (default: the host being connected to)",
     [](V v, S s) { return parse_server_name(v, kOf(s)); }},
    {"hostname_verification",
     "wildcard or none (wildcard certificates are always accepted)",
     {},
     [](V v, S) { return v.text == "wildcard" || v.text == "none"; }},
    {"depth", "integer", "maximum number of intermediate certificates in the server's chain (default: 10)",
     [](V v, S s) { return parse_number<std::uint8_t>(v, 0, 255, kOf(s).options.depth.emplace()); }},
    {"certfile", "file", "client certificate that the node presents to the server (default: none)",
     [](V v, S s) { return parse_text(v, kOf(s).options.certificate_file); }},
    {"keyfile", "file", "private key of the client certificate",
     [](V v, S s) { return parse_text(v, kOf(s).options.key_file); }},
    {"password", "string", "password of the private key",
     [](V v, S s) { return parse_text(v, kOf(s).options.key_password); }},
    {"versions.N", "tlsv1.2 or tlsv1.3", "allowed TLS version (default: both)",
     [](V v, S s) { return is_tls_version(v.text) && append_text(v, kOf(s).options.versions); }},
    {"crl_check",
     "false or best_effort (Warren does not check certificate revocation lists)",
     {},
     parse_revocation_check},
    ignored("fail_if_no_peer_cert", kOfServers),
    ignored("honor_cipher_order", kOfServers),
    ignored("honor_ecc_order", kOfServers),
    ignored("client_renegotiation", kOfServers),
    ignored("dhfile", kOfServers),
    ignored("secure_renegotiate", "the node does not renegotiate"),
    ignored("reuse_sessions", "the node keeps its connections open"),
    ignored("customize_hostname_check.*", "wildcard certificates are always accepted"),
    ignored("log_alert", "use log.connection.level instead"),
    rejected("psk_identity", "Warren does not support TLS pre-shared keys"),
    rejected("cacerts.NAME", kOnlyFiles),
    rejected("cert", kOnlyFiles),
    rejected("dh", kOnlyFiles),
    rejected("key.NAME", kOnlyFiles),
};

// ---- OAuth 2 ----

constexpr std::string_view kOneServer =
    "Warren supports only one resource server and one provider; set auth_oauth2.resource_server_id and "
    "auth_oauth2.issuer";

bool parse_algorithm(V value, S settings) {
  const std::string_view family = value.text.substr(0, 2);
  const std::string_view bits = value.text.substr(family.size());
  return (family == "RS" || family == "PS" || family == "ES" || family == "HS") &&
         (bits == "256" || bits == "384" || bits == "512") &&
         append_text(value, settings.logins.oauth.tokens.algorithms);
}

bool parse_keys_url(V value, S settings) { return parse_http_url(value, settings.logins.oauth.provider.keys_url); }

constexpr SettingRow kOauthRows[] = {
    {"resource_server_id", "string", "audience (aud claim) that tokens must contain",
     [](V v, S s) { return parse_text(v, s.logins.oauth.tokens.resource_server_id); }},
    {"verify_aud", "true or false", "verifies the audience of tokens (default: true)",
     [](V v, S s) { return parse_flag(v, s.logins.oauth.tokens.verifies_audience); }},
    {"require_exp", "true or false", "rejects tokens without an expiration time (default: false)",
     [](V v, S s) { return parse_flag(v, s.logins.oauth.tokens.requires_end); }},
    {"issuer", "URL", "URL of the identity provider, whose metadata is used to discover the signing keys",
     [](V v, S s) { return parse_http_url(v, s.logins.oauth.provider.issuer); }},
    {"accepted_issuers.N", "string",
     "value of the iss claim that is accepted in addition to the issuer in the provider's metadata",
     [](V v, S s) { return append_text(v, s.logins.oauth.accepted_issuers); }},
    {"discovery_endpoint_path", "path",
     "path of the provider's metadata, relative to the issuer (default: .well-known/openid-configuration)",
     [](V v, S s) {
       if (!auth::is_http_url(fmt::format("http://host/{}", v.text))) return v.reject("a valid URL path");
       return parse_text(v, s.logins.oauth.discovery_path);
     }},
    {"discovery_endpoint_params.NAME", "string", "query parameter added to the metadata request",
     [](V v, S s) { return parse_text(v, s.logins.oauth.discovery_fields[std::string(v.item)]); }},
    {"jwks_url", "URL", "URL of the signing keys (JWKS), used instead of discovery", parse_keys_url},
    {"jwks_uri", "URL", {}, parse_keys_url},
    {"signing_keys.*", "file", "signing key with this key ID: a public key or certificate in PEM format, or a JWK",
     [](V v, S s) { return parse_text(v, s.logins.oauth.signing_keys[std::string(v.item)]); }},
    {"default_key", "string", "ID of the signing key for tokens that do not specify one (default: default)",
     [](V v, S s) { return parse_text(v, s.logins.oauth.tokens.default_key); }},
    {"algorithms.N", "RS, PS, ES or HS followed by 256, 384 or 512",
     "allowed signature algorithm (default: any that fits the key)", parse_algorithm},
    {"preferred_username_claims.N", "string", "claim that contains the username (default: sub, client_id)",
     [](V v, S s) { return append_text(v, s.logins.oauth.tokens.name_claims); }},
    {"scope_prefix", "string",
     "prefix of the scopes that Warren uses; '' means no prefix (default: resource_server_id followed by a dot)",
     [](V v, S s) {
       s.logins.oauth.tokens.scope_prefix = v.text;
       return true;
     }},
    {"additional_scopes_key", "space-separated names or paths",
     "additional claims that contain scopes, such as realm_access.roles",
     [](V v, S s) { return parse_words(v, s.logins.oauth.tokens.scope_claims); }},
    {"scope_aliases.ROLE", "space-separated scopes", "scopes that this role maps to",
     [](V v, S s) { return parse_words(v, s.logins.oauth.tokens.aliases[std::string(v.item)]); }},
    {"scope_aliases.N.alias", "string", "name of a role; use this form if the name contains a dot",
     [](V v, S s) { return parse_text(v, s.logins.numbered_aliases[std::string(v.item)].role); }},
    {"scope_aliases.N.scope", "space-separated scopes", "scopes that the role in scope_aliases.N.alias maps to",
     [](V v, S s) { return parse_words(v, s.logins.numbered_aliases[std::string(v.item)].scopes); }},
    {"authorization_endpoint", "URL", "authorization endpoint for single sign-on; overrides the provider's metadata",
     [](V v, S s) { return parse_http_url(v, s.logins.oauth.provider.authorization_url); }},
    {"token_endpoint", "URL", "token endpoint for single sign-on; overrides the provider's metadata",
     [](V v, S s) { return parse_http_url(v, s.logins.oauth.provider.token_url); }},
    {"end_session_endpoint", "URL", "logout endpoint for single sign-on; overrides the provider's metadata",
     [](V v, S s) { return parse_http_url(v, s.logins.oauth.provider.end_session_url); }},
    rejected("resource_servers.*", kOneServer),
    rejected("oauth_providers.*", kOneServer),
    rejected("default_oauth_provider", kOneServer),
    rejected("resource_server_type", "Warren reads permissions from scopes, not from authorization_details"),
    rejected("introspection_endpoint", "Warren accepts signed tokens only"),
    rejected("opaque_token_signing_key.*", "Warren accepts signed tokens only"),
};

constexpr SettingRow kSignOnRows[] = {
    {"disable_basic_auth", "true or false", "makes the HTTP API accept only bearer tokens (default: false)",
     [](V v, S s) { return parse_flag(v, s.management.refuses_passwords); }},
    {"oauth_enabled", "true or false", "enables single sign-on for the management UI (default: false)",
     [](V v, S s) { return parse_flag(v, s.logins.sign_on.is_enabled); }},
    {"oauth_disable_basic_auth", "true or false",
     "hides the password form when single sign-on is enabled (default: true)",
     [](V v, S s) { return parse_flag(v, s.logins.sign_on.hides_password_form); }},
    {"oauth_client_id", "string", "OAuth 2 client ID of the management UI",
     [](V v, S s) { return parse_text(v, s.logins.sign_on.client.id); }},
    {"oauth_client_secret", "string",
     "OAuth 2 client secret of the management UI; never sent to browsers (default: none)",
     [](V v, S s) { return parse_text(v, s.logins.sign_on.client.secret); }},
    {"oauth_scopes", "space-separated scopes", "scopes that the management UI requests (default: openid profile)",
     [](V v, S s) { return parse_text(v, s.logins.sign_on.client.scopes); }},
    {"oauth_provider_url", "URL", "URL of the identity provider (default: auth_oauth2.issuer)",
     [](V v, S s) { return parse_http_url(v, s.logins.sign_on.provider_url); }},
    {"oauth_metadata_url", "URL", "URL of the identity provider's metadata (default: derived from the provider URL)",
     [](V v, S s) { return parse_http_url(v, s.logins.sign_on.metadata_url); }},
    {"oauth_authorization_endpoint_params.NAME", "string",
     "additional parameter for the authorization request (default: audience)",
     [](V v, S s) { return parse_text(v, s.logins.sign_on.client.authorization_fields[std::string(v.item)]); }},
    {"oauth_token_endpoint_params.NAME", "string", "additional parameter for the token request",
     [](V v, S s) { return parse_text(v, s.logins.sign_on.client.token_fields[std::string(v.item)]); }},
    {"oauth_response_type",
     "code (Warren supports only the authorization code flow)",
     {},
     [](V v, S) { return v.text == "code"; }},
    {"oauth_initiated_logon_type",
     "sp_initiated (a login must start from the management UI)",
     {},
     [](V v, S) { return v.text == "sp_initiated"; }},
    rejected("oauth_resource_servers.*", kOneServer),
};

// ---- the HTTP service ----

constexpr SettingRow kServiceRows[] = {
    {"user_path", "URL", "endpoint that authenticates a user and returns the user's tags",
     [](V v, S s) { return parse_http_url(v, s.logins.http.urls.user); }},
    {"vhost_path", "URL", "endpoint that authorizes access to a vhost",
     [](V v, S s) { return parse_http_url(v, s.logins.http.urls.vhost); }},
    {"resource_path", "URL", "endpoint that authorizes access to a queue or exchange",
     [](V v, S s) { return parse_http_url(v, s.logins.http.urls.resource); }},
    {"topic_path", "URL", "endpoint that authorizes a routing key on a topic exchange",
     [](V v, S s) { return parse_http_url(v, s.logins.http.urls.topic); }},
    {"http_method", "get or post", "HTTP method for requests; get puts the password in the URL (default: get)",
     [](V v, S s) {
       return parse_choice(v, {{"get", false}, {"post", true}}, s.logins.http.uses_post);
     }},
    {"request_timeout", "milliseconds", "time allowed for a request (default: 15000)",
     [](V v, S s) { return parse_backend_timeout(v, s.logins.http.request_timeout_ms, s); }},
    {"connection_timeout", "milliseconds",
     "time allowed for opening a connection, as part of request_timeout (default: 15000)",
     [](V v, S s) { return parse_backend_timeout(v, s.logins.http.connection_timeout_ms, s); }},
    {"ssl_options", "none", {}, [](V v, S) { return v.text == "none"; }},
    {"authorization_failure_disclosure", "false (the reason for a refusal is only logged)", {}, is_false},
};

// ---- LDAP ----

using auth::SearchAccount;

bool parse_account_kind(const ValueText& value, SearchAccount& account) {
  using Kind = SearchAccount::Kind;
  return parse_choice(value, {{"as_user", Kind::as_user}, {"anon", Kind::anonymous}}, account.kind);
}

SearchAccount& as_service(SearchAccount& account) {
  account.kind = SearchAccount::Kind::service;
  return account;
}

// An IPv6 address has several colons.
bool is_bare_host(std::string_view text) { return text.find('/') == text.npos && std::ranges::count(text, ':') != 1; }

// As in RabbitMQ, an unknown variable is plain text.
void note_unknown_variable(std::string_view text, Settings& settings) {
  if (const std::optional<std::string_view> name = auth::find_unknown_variable(text))
    settings.notices.push_back(
        fmt::format("${{{:.100}}} in auth_ldap.* is not replaced: there is no such variable", *name));
}

bool parse_pattern(const SettingValue& value, Settings& settings, std::string& out) {
  note_unknown_variable(value.text, settings);
  return parse_text(value, out);
}

template <class Queries>
bool parse_queries(Result<Queries, std::string> (*read)(std::string_view), const SettingValue& value,
                   Settings& settings, Queries& out) {
  Result<Queries, std::string> queries = read(value.text);
  if (!queries) {
    if (value.fault != nullptr) *value.fault = std::move(queries.error());
    return false;
  }
  note_unknown_variable(value.text, settings);
  out = *std::move(queries);
  return true;
}

constexpr std::string_view kQuery = "a query as an Erlang term, such as {constant, true}";

constexpr SettingRow kLdapRows[] = {
    {"servers.N", "a hostname or IP address, without ldap:// or a port", "LDAP server; servers are tried in order",
     [](V v, S s) { return is_bare_host(v.text) && append_text(v, s.logins.ldap.servers); }},
    {"servers",
     "none (list the hosts as auth_ldap.servers.1, auth_ldap.servers.2 and so on)",
     {},
     [](V v, S) { return v.text == "none"; }},
    {"port", "port", "port of all LDAP servers (default: 389)",
     [](V v, S s) { return parse_port(v, s.logins.ldap.port); }},
    {"use_ssl", "true or false", "connects with TLS (LDAPS), usually on port 636 (default: false)",
     [](V v, S s) { return parse_flag(v, s.logins.ldap.uses_tls); }},
    {"use_starttls", "true or false", "upgrades connections to TLS with StartTLS (default: false)",
     [](V v, S s) { return parse_flag(v, s.logins.ldap.uses_starttls); }},
    {"ssl_options", "none", {}, [](V v, S) { return v.text == "none"; }},
    {"timeout", "milliseconds",
     "time allowed for one login or permission check, shared among all servers (default: 15000)",
     [](V v, S s) { return parse_backend_timeout(v, s.logins.ldap.timeout_ms, s); }},
    {"idle_timeout", "milliseconds or 'infinity'",
     "time after which an idle LDAP connection is closed (default: 300000)",
     [](V v, S s) { return parse_timeout(v, "infinity", kForever_ms, s.logins.ldap.idle_timeout_ms); }},
    {"connection_pool_size", "integer, at most 1024",
     "maximum number of LDAP connections, each of which uses a thread (default: 64)",
     [](V v, S s) { return parse_number<std::size_t>(v, 1, 1024, s.logins.ldap.connections_max); }},
    {"user_dn_pattern", "pattern",
     "template for a user's DN, or for the value of dn_lookup_attribute (default: ${username})",
     [](V v, S s) { return parse_pattern(v, s, s.logins.ldap.rules.user_dn_pattern); }},
    {"user_bind_pattern", "pattern", "template for the name that a user binds with (default: user_dn_pattern)",
     [](V v, S s) { return v.text == "none" || parse_pattern(v, s, s.logins.ldap.rules.user_bind_pattern); }},
    {"dn_lookup_attribute", "an attribute name, or none", "attribute used to look up a user's DN (default: none)",
     [](V v, S s) {
       return v.text == "none" ||
              (auth::is_attribute_name(v.text) && parse_text(v, s.logins.ldap.rules.dn_lookup_attribute));
     }},
    {"dn_lookup_base", "DN", "base DN for looking up users",
     [](V v, S s) { return v.text == "none" || parse_text(v, s.logins.ldap.rules.dn_lookup_base); }},
    {"dn_lookup_bind", "as_user or anon",
     "identity used to look up a user's DN; except with as_user, the lookup precedes the user's bind (default: "
     "as_user)",
     [](V v, S s) { return parse_account_kind(v, s.logins.ldap.rules.dn_lookup_account); }},
    {"dn_lookup_bind.user_dn", "DN", "DN of a service account for DN lookups",
     [](V v, S s) { return parse_text(v, as_service(s.logins.ldap.rules.dn_lookup_account).dn); }},
    {"dn_lookup_bind.password", "string", "password of the service account for DN lookups",
     [](V v, S s) { return parse_text(v, as_service(s.logins.ldap.rules.dn_lookup_account).password); }},
    {"other_bind", "as_user or anon", "identity used for authorization queries (default: as_user)",
     [](V v, S s) { return parse_account_kind(v, s.logins.ldap.rules.query_account); }},
    {"other_bind.user_dn", "DN", "DN of a service account for authorization queries",
     [](V v, S s) { return parse_text(v, as_service(s.logins.ldap.rules.query_account).dn); }},
    {"other_bind.password", "string", "password of the service account for authorization queries",
     [](V v, S s) { return parse_text(v, as_service(s.logins.ldap.rules.query_account).password); }},
    {"group_lookup_base", "DN", "base DN for nested group searches (default: dn_lookup_base)",
     [](V v, S s) { return v.text == "none" || parse_text(v, s.logins.ldap.rules.group_lookup_base); }},
    {"queries.vhost_access", kQuery, "decides whether a user may access a vhost (default: always allowed)",
     [](V v, S s) { return parse_queries(read_ldap_query, v, s, s.logins.ldap.rules.vhost_query); }},
    {"queries.resource_access", kQuery,
     "decides whether a user may access a queue or exchange (default: always allowed)",
     [](V v, S s) { return parse_queries(read_ldap_query, v, s, s.logins.ldap.rules.resource_query); }},
    {"queries.topic_access", kQuery,
     "decides whether a user may use a routing key on a topic exchange (default: always allowed)",
     [](V v, S s) { return parse_queries(read_ldap_query, v, s, s.logins.ldap.rules.topic_query); }},
    {"queries.tags", "a list of {Tag, Query} as an Erlang term", "decides which tags a user gets (default: none)",
     [](V v, S s) { return parse_queries(read_tag_queries, v, s, s.logins.ldap.rules.tag_queries); }},
    ignored("log", "warrenctl explain_login shows the binds and searches"),
    ignored("anon_auth", "a user without a password uses auth_ldap.other_bind"),
};

}  // namespace

std::span<const SettingRow> login_chain() { return kChainRows; }
std::span<const SettingRow> oauth() { return kOauthRows; }
std::span<const SettingRow> sign_on() { return kSignOnRows; }
std::span<const SettingRow> http_service() { return kServiceRows; }
std::span<const SettingRow> ldap() { return kLdapRows; }
std::span<const SettingRow> oauth_tls() { return kBackendTlsRows<tls_to_provider>; }
std::span<const SettingRow> http_service_tls() { return kBackendTlsRows<tls_to_service>; }
std::span<const SettingRow> ldap_tls() { return kBackendTlsRows<tls_to_directory>; }

}  // namespace warren::server::rows
