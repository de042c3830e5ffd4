#include "server/auth/login_backends.hpp"

#include <algorithm>
#include <utility>

#include "base/text/url.hpp"
#include "server/auth/external_backends.hpp"
#include "server/settings/settings.hpp"

namespace warren::server {
namespace {

using access::Backend;
using access::BackendReply;

bool is_this_host(std::string_view host) { return host == "localhost" || host.starts_with("127.") || host == "::1"; }

// Whether others on the network can read or change what goes to one of the URLs.
bool is_exposed(std::initializer_list<std::string_view> urls, const BackendTlsSettings& tls) {
  return std::ranges::any_of(urls, [&tls](std::string_view text) {
    const Result<Url, UrlError> url = parse_url(text);
    return url && !is_this_host(url->host) && (url->scheme != "https" || tls.options.verifies_peer == false);
  });
}

manage::LoginRisks risks_of(const LoginSettings& settings, const access::LoginRules& rules) {
  const auth::ServiceUrls& service = settings.http.urls;
  const auth::ProviderMetadata& provider = settings.oauth.provider;
  const LdapSettings& ldap = settings.ldap;
  const bool has_safe_ldap = (ldap.uses_tls || ldap.uses_starttls) && ldap.tls.options.verifies_peer != false;
  manage::LoginRisks risks;
  const auto add_if = [&](Backend backend, bool is_unprotected) {
    if (is_unprotected && rules.uses(backend)) risks.unprotected_backends.emplace_back(name_of(backend));
  };
  add_if(Backend::oauth2,
         is_exposed({provider.keys_url.empty() ? provider.issuer : provider.keys_url, settings.sign_on.metadata_url},
                    settings.oauth.tls));
  add_if(Backend::http, is_exposed({service.user, service.vhost, service.resource, service.topic}, settings.http.tls));
  add_if(Backend::ldap, !has_safe_ldap && !std::ranges::all_of(ldap.servers, is_this_host));
  risks.has_unrestricted_ldap = ldap.rules.vhost_query.is_always_true() && ldap.rules.resource_query.is_always_true() &&
                                std::ranges::any_of(rules.chain, [](const access::ChainEntry& one) {
                                  return one.authz.backend == Backend::ldap;
                                });
  return risks;
}

BackendReply reply_of_hasher(std::optional<bool> matches, const std::string& user) {
  if (!matches) return {BackendReply::Status::busy, "too many passwords are waiting to be verified"};
  if (!*matches) return BackendReply::refusal(std::string(access::kInvalidCredentials));
  return {.status = BackendReply::Status::granted, .identity = {user}};
}

}  // namespace

LoginBackends::LoginBackends(const Settings& settings)
    : has_sign_on_(settings.logins.sign_on.is_enabled),
      has_password_form_(!has_sign_on_ || !settings.logins.sign_on.hides_password_form),
      risks_(risks_of(settings.logins, settings.session.logins)) {
  if (settings.session.logins.has_external_backend())
    external_ = std::make_unique<ExternalBackends>(settings.logins, settings.session.logins);
}

LoginBackends::~LoginBackends() = default;

void LoginBackends::start() {
  if (external_) external_->start();
}

void LoginBackends::ask(access::BackendRequest request, auth::Asker asker) {
  if (request.to.backend != Backend::internal) return external_->ask(std::move(request), std::move(asker));
  auto& question = std::get<access::UserQuestion>(request.question);
  passwords_.check({request.address + ' ' + question.name, std::move(question.slow_hash), *std::move(question.password),
                    std::move(asker.has_left)},
                   [user = question.name, on_reply = std::move(asker.on_reply)](std::optional<bool> matches) {
                     on_reply(std::make_shared<BackendReply>(reply_of_hasher(matches, user)));
                   });
}

void LoginBackends::sign_on(SignOnRequest request, SignOnHandler done) {
  if (request.step == SignOnStep::describe)
    return done({.body = to_json(JsonMap{{"has_sign_on", has_sign_on_}, {"has_password_form", has_password_form_}})});
  if (!has_sign_on_) return done(manage::error_response(404, "not_found", "management.oauth_enabled is not set"));
  external_->sign_on(std::move(request), std::move(done));
}

void LoginBackends::describe(manage::ProcessStatus& status) const {
  const PasswordHasher::Counts hashes = passwords_.counts();
  status.password_hashes_waiting = hashes.waiting;
  status.password_hashes_dropped = hashes.dropped;
  if (external_) status.auth_backends = external_->status();
}

}  // namespace warren::server
