#include "server/settings/login_settings.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "base/text/url.hpp"
#include "server/settings/settings.hpp"

namespace warren::server {
namespace {

using access::Backend;
using NamedEntry = LoginSettings::NamedEntry;

constexpr std::string_view kCache = "cache";

NamedEntry with_both_parts(const NamedEntry& entry) {
  return {entry.authn.empty() ? entry.authz : entry.authn, entry.authz.empty() ? entry.authn : entry.authz};
}

// The catalog and tokens answer at once, and a cache would only keep them from ending.
access::BackendUse backend_named(std::string_view name, std::string_view behind_cache) {
  const bool is_cached = name == kCache;
  for (const Backend one : {Backend::oauth2, Backend::http, Backend::ldap})
    if ((is_cached ? behind_cache : name) == name_of(one)) return {one, is_cached && one != Backend::oauth2};
  return {};
}

bool has_setting_below(const Settings& settings, std::string_view prefix) {
  const auto first = settings.value_hashes.lower_bound(std::string(prefix));
  return first != settings.value_hashes.end() && first->first.starts_with(prefix);
}

std::string set_chain(Settings& settings) {
  const NamedEntry cached = with_both_parts(settings.logins.cached_entry);
  if (cached.authn == kCache || cached.authz == kCache)
    return "auth_cache.cached_backend must be a backend other than cache";
  std::vector<access::ChainEntry> chain;
  bool uses_cache = false;
  for (const auto& [number, named] : settings.logins.named_chain) {
    const NamedEntry entry = with_both_parts(named);
    uses_cache |= entry.authn == kCache || entry.authz == kCache;
    chain.push_back({backend_named(entry.authn, cached.authn), backend_named(entry.authz, cached.authz)});
  }
  if (uses_cache && cached.authn.empty()) return "the cache backend requires auth_cache.cached_backend";
  if (!chain.empty()) settings.session.logins.chain = std::move(chain);
  const access::LoginRules& rules = settings.admin_rules.logins = settings.session.logins;
  for (const Backend one : {Backend::oauth2, Backend::http, Backend::ldap})
    if (const std::string prefix = fmt::format("auth_{}.", name_of(one));
        !rules.uses(one) && has_setting_below(settings, prefix))
      settings.notices.push_back(
          fmt::format("{}* has no effect: auth_backends does not include {}", prefix, name_of(one)));
  if (!uses_cache && !cached.authn.empty())
    settings.notices.emplace_back("auth_cache.cached_backend has no effect: auth_backends does not include cache");
  return {};
}

std::string complete_oauth(LoginSettings& logins) {
  OauthSettings& oauth = logins.oauth;
  for (auto& [number, alias] : logins.numbered_aliases) {
    if (alias.role.empty() || alias.scopes.empty())
      return fmt::format("auth_oauth2.scope_aliases.{} requires both alias and scope", number);
    oauth.tokens.aliases[alias.role] = alias.scopes;
  }
  if (oauth.tokens.resource_server_id.empty() && (oauth.tokens.verifies_audience || !oauth.tokens.scope_prefix))
    return "the oauth2 backend requires auth_oauth2.resource_server_id";
  if (oauth.provider.issuer.empty() && oauth.provider.keys_url.empty() && oauth.signing_keys.empty())
    return "the oauth2 backend requires auth_oauth2.issuer, auth_oauth2.jwks_url or auth_oauth2.signing_keys";
  return {};
}

std::string complete_sign_on(Settings& settings) {
  SignOnSettings& sign_on = settings.logins.sign_on;
  const OauthSettings& oauth = settings.logins.oauth;
  const bool has_tokens = settings.session.logins.uses(Backend::oauth2);
  if (settings.management.refuses_passwords && !has_tokens)
    return "management.disable_basic_auth leaves no way to log in: auth_backends does not include oauth2";
  if (!sign_on.is_enabled) {
    if (!sign_on.client.id.empty())
      settings.notices.emplace_back("management.oauth_client_id has no effect without management.oauth_enabled");
    return {};
  }
  if (!has_tokens) return "management.oauth_enabled requires oauth2 in auth_backends";
  if (sign_on.client.id.empty()) return "management.oauth_enabled requires management.oauth_client_id";
  if (sign_on.metadata_url.empty())
    sign_on.metadata_url =
        oauth.metadata_url(sign_on.provider_url.empty() ? oauth.provider.issuer : sign_on.provider_url);
  if (sign_on.metadata_url.empty())
    return "management.oauth_enabled requires auth_oauth2.issuer or management.oauth_provider_url";
  // RabbitMQ 3.13 sends both too. Without them, Auth0 gives a token that is no JWT, and Entra ID one for another
  // audience.
  if (sign_on.client.authorization_fields.empty() && !oauth.tokens.resource_server_id.empty()) {
    sign_on.client.authorization_fields["audience"] = oauth.tokens.resource_server_id;
    sign_on.client.resource = oauth.tokens.resource_server_id;
  }
  sign_on.hides_password_form |= settings.management.refuses_passwords;
  return {};
}

// RabbitMQ has the same defaults, but any program that listens there would decide on access.
void note_default_urls(Settings& settings) {
  const auth::ServiceUrls& urls = settings.logins.http.urls;
  const bool has_permissions = std::ranges::any_of(
      settings.session.logins.chain, [](const access::ChainEntry& one) { return one.authz.backend == Backend::http; });
  for (const auto& [name, url] :
       {std::pair{"user", &urls.user}, {"vhost", &urls.vhost}, {"resource", &urls.resource}, {"topic", &urls.topic}})
    if (const std::string setting = fmt::format("auth_http.{}_path", name);
        !settings.value_hashes.contains(setting) && (url == &urls.user || has_permissions))
      settings.notices.push_back(fmt::format("{} is not set, so the node uses {}", setting, *url));
}

// With a constant name for the bind, the password of one entry would be valid for every user name.
bool binds_by_user_name(const auth::LdapRules& rules) {
  const std::string& pattern = rules.user_bind_pattern.empty() ? rules.user_dn_pattern : rules.user_bind_pattern;
  return pattern.find("${username}") != pattern.npos || pattern.find("${ad_user}") != pattern.npos;
}

std::string check_ldap(const LdapSettings& ldap) {
  if (ldap.servers.empty()) return "the ldap backend requires auth_ldap.servers.1";
  if (!binds_by_user_name(ldap.rules))
    return "auth_ldap.user_dn_pattern, or user_bind_pattern if that is set, must contain ${username} or ${ad_user}";
  if (ldap.uses_tls && ldap.uses_starttls) return "auth_ldap.use_ssl and auth_ldap.use_starttls are mutually exclusive";
  if (!ldap.rules.dn_lookup_attribute.empty() && ldap.rules.dn_lookup_base.empty())
    return "auth_ldap.dn_lookup_attribute requires auth_ldap.dn_lookup_base";
  for (const auto& [name, account] :
       {std::pair{"dn_lookup_bind", &ldap.rules.dn_lookup_account}, {"other_bind", &ldap.rules.query_account}})
    if (account->kind == auth::SearchAccount::Kind::service && (account->dn.empty() || account->password.empty()))
      return fmt::format("auth_ldap.{} requires both user_dn and password", name);
  return {};
}

}  // namespace

std::string OauthSettings::metadata_url(std::string_view issuer) const {
  if (issuer.empty()) return {};
  std::string_view path = discovery_path;
  if (issuer.ends_with('/')) issuer.remove_suffix(1);
  if (path.starts_with('/')) path.remove_prefix(1);
  std::string fields;
  for (const auto& [name, value] : discovery_fields) append_form_field(fields, name, value);
  return auth::with_query(fmt::format("{}/{}", issuer, path), fields);
}

std::string complete_logins(Settings& settings) {
  std::string error = set_chain(settings);
  const access::LoginRules& rules = settings.session.logins;
  if (error.empty() && rules.uses(Backend::oauth2)) error = complete_oauth(settings.logins);
  if (error.empty() && rules.uses(Backend::ldap)) error = check_ldap(settings.logins.ldap);
  if (rules.uses(Backend::http)) note_default_urls(settings);
  const auto authorizes_locally = [](const access::ChainEntry& one) { return one.authz.backend == Backend::internal; };
  if (settings.registry.is_on && std::ranges::none_of(rules.chain, authorizes_locally))
    settings.notices.emplace_back(
        "no user can log in to the registry, because no entry of auth_backends uses internal for authorization; "
        "add one, for example with auth_backends.1.authz = internal");
  settings.management.takes_tokens = settings.prometheus.takes_tokens = rules.uses(Backend::oauth2);
  return error.empty() ? complete_sign_on(settings) : error;
}

}  // namespace warren::server
