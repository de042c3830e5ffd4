#include <fmt/core.h>

#include <algorithm>

#include "base/text/words.hpp"
#include "logins/ldap/variables.hpp"
#include "server/settings/erlang/ldap_queries.hpp"
#include "server/settings/rows/rows.hpp"
#include "server/settings/settings.hpp"
#include "server/settings/values.hpp"

namespace warren::server::rows {
namespace {

bool parse_http_url(std::string_view text, std::string& out) {
  return logins::is_http_url(text) && parse_text(text, out);
}

bool append_text(std::string_view text, std::vector<std::string>& list) {
  return parse_text(text, list.emplace_back());
}

bool parse_words(std::string_view text, std::vector<std::string>& out) {
  const std::vector<std::string_view> words = words_of(text);
  out.assign(words.begin(), words.end());
  return !out.empty();
}

// A request that never ended would keep its place for ever.
bool parse_backend_timeout(std::string_view text, Instant& out, Settings& settings) {
  constexpr Instant kLongest_ms = 600'000;
  if (text != "infinity") return parse_number<Instant>(text, 1, kLongest_ms, out);
  settings.notices.push_back(
      fmt::format("the timeout 'infinity' has no effect: a backend has {} ms for an answer", out));
  return true;
}

// ---- the chain ----

constexpr std::string_view kBackendNames = "internal, oauth2, http, ldap or cache";

bool parse_backend(std::string_view text, std::string& out) {
  constexpr std::string_view kModulePrefix = "rabbit_auth_backend_";
  if (text.starts_with(kModulePrefix)) text.remove_prefix(kModulePrefix.size());
  out = text;
  return text == "internal" || text == "oauth2" || text == "http" || text == "ldap" || text == "cache";
}

bool parse_both_parts(std::string_view text, LoginSettings::NamedEntry& entry) {
  return parse_backend(text, entry.authn) && parse_backend(text, entry.authz);
}

// The settings of one entry follow each other.
LoginSettings::NamedEntry& chain_entry(V value, S settings) {
  auto& chain = settings.logins.named_chain;
  if (chain.empty() || chain.back().first != value.item) chain.emplace_back(value.item, LoginSettings::NamedEntry());
  return chain.back().second;
}

constexpr SettingRow kChainRows[] = {
    {"auth_backends.N", kBackendNames,
     "source of users and permissions; the first that accepts a login wins (internal)",
     [](V v, S s) { return parse_both_parts(v.text, chain_entry(v, s)); }},
    {"auth_backends.N.authn", kBackendNames, "the one that checks the password",
     [](V v, S s) { return parse_backend(v.text, chain_entry(v, s).authn); }},
    {"auth_backends.N.authz", kBackendNames, "the one that has the permissions",
     [](V v, S s) { return parse_backend(v.text, chain_entry(v, s).authz); }},
    {"auth_cache.cached_backend", "http or ldap", "for which the backend cache stands",
     [](V v, S s) { return parse_both_parts(v.text, s.logins.cached_entry); }},
    {"auth_cache.cached_backend.authn", "another backend", "for which it stands when it checks a password",
     [](V v, S s) { return parse_backend(v.text, s.logins.cached_entry.authn); }},
    {"auth_cache.cached_backend.authz", "another backend", "for which it stands when it checks a permission",
     [](V v, S s) { return parse_backend(v.text, s.logins.cached_entry.authz); }},
    {"auth_cache.cache_ttl", "milliseconds", "for which a node keeps an answer (15000)",
     [](V v, S s) { return parse_number<Instant>(v.text, 0, kForever_ms, s.logins.cache.lifetime_ms); }},
    {"auth_cache.cache_refusals", "true or false", "keeps refusals too (false)",
     [](V v, S s) { return parse_flag(v.text, s.logins.cache.keeps_refusals); }},
    ignored("auth_cache.cache_module", "Warren has one kind of cache"),
    ignored("auth_cache.cache_module_args", "Warren has one kind of cache"),
};

// ---- TLS to a backend ----

BackendTlsSettings& tls_to_provider(Settings& settings) { return settings.logins.oauth.tls; }
BackendTlsSettings& tls_to_service(Settings& settings) { return settings.logins.http.tls; }
BackendTlsSettings& tls_to_directory(Settings& settings) { return settings.logins.ldap.tls; }

bool parse_verification(std::string_view text, BackendTlsSettings& tls) {
  tls.options.verifies_peer = text == "verify_peer";
  return text == "verify_peer" || text == "verify_none";
}

bool parse_server_name(std::string_view text, BackendTlsSettings& tls) {
  tls.checks_host = text != "none" && text != "disable";
  return !tls.checks_host || parse_text(text, tls.options.server_name);
}

constexpr std::string_view kOfServers = "the node is the client of its backends";
constexpr std::string_view kOnlyFiles = "Warren reads certificates and keys from files only";

template <BackendTlsSettings& (*kOf)(Settings&)>
constexpr SettingRow kBackendTlsRows[] = {
    {"cacertfile", "file",
     "CA certificates in PEM for the backend's certificate (the system's); auth_http.ssl_options and auth_oauth2.https "
     "have the same keys",
     [](V v, S s) { return parse_text(v.text, kOf(s).options.ca_file); }},
    {"verify", "verify_peer or verify_none", "whether that certificate and its host are checked (verify_peer)",
     [](V v, S s) { return parse_verification(v.text, kOf(s)); }},
    {"peer_verification",
     "verify_peer or verify_none",
     {},
     [](V v, S s) { return parse_verification(v.text, kOf(s)); }},
    {"sni", "host name or none", "that the certificate must have; none: any (the host that is connected to)",
     [](V v, S s) { return parse_server_name(v.text, kOf(s)); }},
    {"hostname_verification",
     "wildcard or none: wildcards in certificates always count",
     {},
     [](V v, S) { return v.text == "wildcard" || v.text == "none"; }},
    {"depth", "integer", "most intermediate authorities in its chain (10)",
     [](V v, S s) { return parse_number<std::uint8_t>(v.text, 0, 255, kOf(s).options.depth.emplace()); }},
    {"certfile", "file", "the node's certificate for the backend (none)",
     [](V v, S s) { return parse_text(v.text, kOf(s).options.certificate_file); }},
    {"keyfile", "file", "its key", [](V v, S s) { return parse_text(v.text, kOf(s).options.key_file); }},
    {"password", "string", "password of the key",
     [](V v, S s) { return parse_text(v.text, kOf(s).options.key_password); }},
    {"versions.N", "tlsv1.2 or tlsv1.3", "allowed version (both)",
     [](V v, S s) { return append_text(v.text, kOf(s).options.versions) && is_tls_version(v.text); }},
    {"crl_check", "false or best_effort: Warren reads no revocation lists", {}, parse_revocation_check},
    ignored("fail_if_no_peer_cert", kOfServers),
    ignored("honor_cipher_order", kOfServers),
    ignored("honor_ecc_order", kOfServers),
    ignored("client_renegotiation", kOfServers),
    ignored("dhfile", kOfServers),
    ignored("secure_renegotiate", "the node does not renegotiate"),
    ignored("reuse_sessions", "the node keeps its connections open"),
    ignored("customize_hostname_check.*", "wildcards in certificates always count"),
    ignored("log_alert", "log.connection.level applies"),
    rejected("psk_identity", "Warren has no pre-shared keys for TLS"),
    rejected("cacerts.NAME", kOnlyFiles),
    rejected("cert", kOnlyFiles),
    rejected("dh", kOnlyFiles),
    rejected("key.NAME", kOnlyFiles),
};

// ---- OAuth 2 ----

constexpr std::string_view kOneServer =
    "Warren has one resource server and one provider; set auth_oauth2.resource_server_id and auth_oauth2.issuer";

bool parse_algorithm(V value, S settings) {
  const std::string_view family = value.text.substr(0, 2);
  const std::string_view bits = value.text.substr(family.size());
  return (family == "RS" || family == "PS" || family == "ES" || family == "HS") &&
         (bits == "256" || bits == "384" || bits == "512") &&
         append_text(value.text, settings.logins.oauth.tokens.algorithms);
}

bool parse_keys_url(V value, S settings) { return parse_http_url(value.text, settings.logins.oauth.provider.keys_url); }

constexpr SettingRow kOauthRows[] = {
    {"resource_server_id", "string", "the audience that tokens must have",
     [](V v, S s) { return parse_text(v.text, s.logins.oauth.tokens.resource_server_id); }},
    {"verify_aud", "true or false", "whether the audience is checked (true)",
     [](V v, S s) { return parse_flag(v.text, s.logins.oauth.tokens.verifies_audience); }},
    {"require_exp", "true or false", "refuses tokens that never expire (false)",
     [](V v, S s) { return parse_flag(v.text, s.logins.oauth.tokens.requires_end); }},
    {"issuer", "URL", "of the provider, whose metadata names its keys",
     [](V v, S s) { return parse_http_url(v.text, s.logins.oauth.provider.issuer); }},
    {"accepted_issuers.N", "string", "value of the claim iss beside that of the metadata",
     [](V v, S s) { return append_text(v.text, s.logins.oauth.accepted_issuers); }},
    {"discovery_endpoint_path", "path", "of the metadata, below the issuer (.well-known/openid-configuration)",
     [](V v, S s) {
       return logins::is_http_url(fmt::format("http://host/{}", v.text)) &&
              parse_text(v.text, s.logins.oauth.discovery_path);
     }},
    {"discovery_endpoint_params.NAME", "string", "parameter in the request for the metadata",
     [](V v, S s) { return parse_text(v.text, s.logins.oauth.discovery_fields[std::string(v.item)]); }},
    {"jwks_url", "URL", "of the keys, in place of discovery", parse_keys_url},
    {"jwks_uri", "URL", {}, parse_keys_url},
    {"signing_keys.*", "file", "the key with this id: a public key or a certificate in PEM, or a JWK",
     [](V v, S s) { return parse_text(v.text, s.logins.oauth.signing_keys[std::string(v.item)]); }},
    {"default_key", "string", "id of the key for tokens that name none (default)",
     [](V v, S s) { return parse_text(v.text, s.logins.oauth.tokens.default_key); }},
    {"algorithms.N", "RS, PS, ES or HS with 256, 384 or 512", "allowed signature (all for which the key is)",
     parse_algorithm},
    {"preferred_username_claims.N", "string", "claim with the name of the user (sub, client_id)",
     [](V v, S s) { return append_text(v.text, s.logins.oauth.tokens.name_claims); }},
    {"scope_prefix", "string", "of the scopes that count; '' for none (the resource server's id and a dot)",
     [](V v, S s) {
       s.logins.oauth.tokens.scope_prefix = v.text;
       return true;
     }},
    {"additional_scopes_key", "names or paths, with spaces", "further claims with scopes, such as realm_access.roles",
     [](V v, S s) { return parse_words(v.text, s.logins.oauth.tokens.scope_claims); }},
    {"scope_aliases.ROLE", "scopes, with spaces", "for which this role stands",
     [](V v, S s) { return parse_words(v.text, s.logins.oauth.tokens.aliases[std::string(v.item)]); }},
    {"scope_aliases.N.alias", "string", "a role whose name has a dot",
     [](V v, S s) { return parse_text(v.text, s.logins.numbered_aliases[std::string(v.item)].role); }},
    {"scope_aliases.N.scope", "scopes, with spaces", "for which that role stands",
     [](V v, S s) { return parse_words(v.text, s.logins.numbered_aliases[std::string(v.item)].scopes); }},
    {"authorization_endpoint", "URL", "for single sign-on, in place of that in the metadata",
     [](V v, S s) { return parse_http_url(v.text, s.logins.oauth.provider.authorization_url); }},
    {"token_endpoint", "URL", "likewise",
     [](V v, S s) { return parse_http_url(v.text, s.logins.oauth.provider.token_url); }},
    {"end_session_endpoint", "URL", "likewise",
     [](V v, S s) { return parse_http_url(v.text, s.logins.oauth.provider.end_session_url); }},
    rejected("resource_servers.*", kOneServer),
    rejected("oauth_providers.*", kOneServer),
    rejected("default_oauth_provider", kOneServer),
    rejected("resource_server_type", "Warren takes permissions from scopes, and not from authorization_details"),
    rejected("introspection_endpoint", "Warren accepts signed tokens only"),
    rejected("opaque_token_signing_key.*", "Warren accepts signed tokens only"),
};

constexpr SettingRow kSignOnRows[] = {
    {"disable_basic_auth", "true or false", "the HTTP API accepts only Bearer tokens (false)",
     [](V v, S s) { return parse_flag(v.text, s.management.refuses_passwords); }},
    {"oauth_enabled", "true or false", "the web interface offers single sign-on (false)",
     [](V v, S s) { return parse_flag(v.text, s.logins.sign_on.is_enabled); }},
    {"oauth_disable_basic_auth", "true or false", "it then has no form for a password (true)",
     [](V v, S s) { return parse_flag(v.text, s.logins.sign_on.hides_password_form); }},
    {"oauth_client_id", "string", "of the web interface at the provider",
     [](V v, S s) { return parse_text(v.text, s.logins.sign_on.client.id); }},
    {"oauth_client_secret", "string", "of that client, which no browser gets (none)",
     [](V v, S s) { return parse_text(v.text, s.logins.sign_on.client.secret); }},
    {"oauth_scopes", "scopes, with spaces", "for which it asks (openid profile)",
     [](V v, S s) { return parse_text(v.text, s.logins.sign_on.client.scopes); }},
    {"oauth_provider_url", "URL", "of the provider (auth_oauth2.issuer)",
     [](V v, S s) { return parse_http_url(v.text, s.logins.sign_on.provider_url); }},
    {"oauth_metadata_url", "URL", "of its metadata (below that URL)",
     [](V v, S s) { return parse_http_url(v.text, s.logins.sign_on.metadata_url); }},
    {"oauth_authorization_endpoint_params.NAME", "string", "further parameter for the provider's login page (audience)",
     [](V v, S s) { return parse_text(v.text, s.logins.sign_on.client.authorization_fields[std::string(v.item)]); }},
    {"oauth_token_endpoint_params.NAME", "string", "further parameter in the request for a token",
     [](V v, S s) { return parse_text(v.text, s.logins.sign_on.client.token_fields[std::string(v.item)]); }},
    {"oauth_response_type", "code: Warren has only that flow", {}, [](V v, S) { return v.text == "code"; }},
    {"oauth_initiated_logon_type",
     "sp_initiated: a login begins at Warren's page",
     {},
     [](V v, S) { return v.text == "sp_initiated"; }},
    rejected("oauth_resource_servers.*", kOneServer),
};

// ---- the HTTP service ----

constexpr SettingRow kServiceRows[] = {
    {"user_path", "URL", "checks a password, and gives tags",
     [](V v, S s) { return parse_http_url(v.text, s.logins.http.urls.user); }},
    {"vhost_path", "URL", "checks the access to a vhost",
     [](V v, S s) { return parse_http_url(v.text, s.logins.http.urls.vhost); }},
    {"resource_path", "URL", "checks the access to a queue or exchange",
     [](V v, S s) { return parse_http_url(v.text, s.logins.http.urls.resource); }},
    {"topic_path", "URL", "checks a routing key of a topic exchange",
     [](V v, S s) { return parse_http_url(v.text, s.logins.http.urls.topic); }},
    {"http_method", "get or post", "get has the password in the URL (get)",
     [](V v, S s) { return (s.logins.http.uses_post = v.text == "post") || v.text == "get"; }},
    {"request_timeout", "milliseconds", "for an answer (15000)",
     [](V v, S s) { return parse_backend_timeout(v.text, s.logins.http.request_timeout_ms, s); }},
    {"connection_timeout", "milliseconds", "for a new connection, within that time (15000)",
     [](V v, S s) { return parse_backend_timeout(v.text, s.logins.http.connection_timeout_ms, s); }},
    {"ssl_options", "none", {}, [](V v, S) { return v.text == "none"; }},
    {"authorization_failure_disclosure", "false: only the log has the reason of a refusal", {}, is_false},
};

// ---- LDAP ----

using logins::SearchAccount;

bool parse_account_kind(std::string_view text, SearchAccount& account) {
  account.kind = text == "anon" ? SearchAccount::Kind::anonymous : SearchAccount::Kind::as_user;
  return text == "anon" || text == "as_user";
}

SearchAccount& as_service(SearchAccount& account) {
  account.kind = SearchAccount::Kind::service;
  return account;
}

// An IPv6 address has several colons.
bool is_bare_host(std::string_view text) { return text.find('/') == text.npos && std::ranges::count(text, ':') != 1; }

// As in RabbitMQ, an unknown variable is plain text.
void note_unknown_variable(std::string_view text, Settings& settings) {
  if (const std::optional<std::string_view> name = logins::find_unknown_variable(text))
    settings.notices.push_back(
        fmt::format("${{{:.100}}} in auth_ldap.* is not replaced: there is no such variable", *name));
}

bool parse_pattern(const SettingValue& value, Settings& settings, std::string& out) {
  note_unknown_variable(value.text, settings);
  return parse_text(value.text, out);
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
    {"servers.N", "host, without ldap:// and a port", "of the directory; they are tried in order",
     [](V v, S s) { return is_bare_host(v.text) && append_text(v.text, s.logins.ldap.servers); }},
    {"servers", "none; list the hosts as auth_ldap.servers.1 and so on", {}, [](V v, S) { return v.text == "none"; }},
    {"port", "port", "of all servers (389)", [](V v, S s) { return parse_port(v.text, s.logins.ldap.port); }},
    {"use_ssl", "true or false", "TLS from the first byte, usually on port 636 (false)",
     [](V v, S s) { return parse_flag(v.text, s.logins.ldap.uses_tls); }},
    {"use_starttls", "true or false", "TLS after the operation StartTLS (false)",
     [](V v, S s) { return parse_flag(v.text, s.logins.ldap.uses_starttls); }},
    {"ssl_options", "none", {}, [](V v, S) { return v.text == "none"; }},
    {"timeout", "milliseconds", "for one login or check, which the servers share (15000)",
     [](V v, S s) { return parse_backend_timeout(v.text, s.logins.ldap.timeout_ms, s); }},
    {"idle_timeout", "milliseconds or 'infinity'", "after which an unused connection is closed (300000)",
     [](V v, S s) { return parse_timeout(v.text, "infinity", kForever_ms, s.logins.ldap.idle_timeout_ms); }},
    {"connection_pool_size", "integer, at most 1024", "most connections, each with a thread (64)",
     [](V v, S s) { return parse_number<std::size_t>(v.text, 1, 1024, s.logins.ldap.connections_max); }},
    {"user_dn_pattern", "pattern", "gives the DN of a user, or the value of dn_lookup_attribute (${username})",
     [](V v, S s) { return parse_pattern(v, s, s.logins.ldap.rules.user_dn_pattern); }},
    {"user_bind_pattern", "pattern", "gives the name with which a user binds (the same)",
     [](V v, S s) { return v.text == "none" || parse_pattern(v, s, s.logins.ldap.rules.user_bind_pattern); }},
    {"dn_lookup_attribute", "attribute or none", "by which the DN of a user is searched (none)",
     [](V v, S s) {
       return v.text == "none" ||
              (logins::is_attribute_name(v.text) && parse_text(v.text, s.logins.ldap.rules.dn_lookup_attribute));
     }},
    {"dn_lookup_base", "DN", "below which it is searched",
     [](V v, S s) { return v.text == "none" || parse_text(v.text, s.logins.ldap.rules.dn_lookup_base); }},
    {"dn_lookup_bind", "as_user or anon", "who searches it; all but the user do so before the user's bind (as_user)",
     [](V v, S s) { return parse_account_kind(v.text, s.logins.ldap.rules.dn_lookup_account); }},
    {"dn_lookup_bind.user_dn", "DN", "of an account for that search",
     [](V v, S s) { return parse_text(v.text, as_service(s.logins.ldap.rules.dn_lookup_account).dn); }},
    {"dn_lookup_bind.password", "string", "of that account",
     [](V v, S s) { return parse_text(v.text, as_service(s.logins.ldap.rules.dn_lookup_account).password); }},
    {"other_bind", "as_user or anon", "who runs the queries (as_user)",
     [](V v, S s) { return parse_account_kind(v.text, s.logins.ldap.rules.query_account); }},
    {"other_bind.user_dn", "DN", "of an account for the queries",
     [](V v, S s) { return parse_text(v.text, as_service(s.logins.ldap.rules.query_account).dn); }},
    {"other_bind.password", "string", "of that account",
     [](V v, S s) { return parse_text(v.text, as_service(s.logins.ldap.rules.query_account).password); }},
    {"group_lookup_base", "DN", "below which nested groups are searched (dn_lookup_base)",
     [](V v, S s) { return v.text == "none" || parse_text(v.text, s.logins.ldap.rules.group_lookup_base); }},
    {"queries.vhost_access", kQuery, "whether a user may open a vhost (always)",
     [](V v, S s) { return parse_queries(read_ldap_query, v, s, s.logins.ldap.rules.vhost_query); }},
    {"queries.resource_access", kQuery, "whether a user may use a queue or exchange (always)",
     [](V v, S s) { return parse_queries(read_ldap_query, v, s, s.logins.ldap.rules.resource_query); }},
    {"queries.topic_access", kQuery, "whether a user may use a routing key of a topic exchange (always)",
     [](V v, S s) { return parse_queries(read_ldap_query, v, s, s.logins.ldap.rules.topic_query); }},
    {"queries.tags", "a list of {Tag, Query} as an Erlang term", "which tags a user has (none)",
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
