#include "registry/node/access.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/work_budget.hpp"

namespace warren::registry {
namespace {

constexpr std::size_t kCachedMax = 4096;
constexpr std::uint64_t kCheckUnits = 30;

std::string resource_name(Subject subject, const Name& name) {
  std::string resource = subject == Subject::service ? "service:" : "config:";
  // Otherwise a permission for the group "a" would cover the group "a:b".
  for (const char& c : name.group) resource += c == ':' ? std::string_view("%3A") : std::string_view(&c, 1);
  return (resource += ':') += name.name;
}

// `address`: numeric, without a port.
bool is_loopback_address(std::string_view address) {
  return address == "::1" || address.starts_with("127.") || address.starts_with("::ffff:127.");
}

// `authn`: the backend that authenticated the user. The purpose for `internal` is the one that version 0.5.0 uses.
access::TokenSigner signer_for(const Secret& key, const broker::UserDefinition& user, access::Backend authn) {
  constexpr std::array<std::string_view, access::kBackends> kPurposes = {"registry", "registry/oauth2", "registry/http",
                                                                         "registry/ldap"};
  return {key.reveal(), kPurposes[static_cast<std::size_t>(authn)], user.password_hash};
}

Error external_user_refusal(const access::Principal& user) {
  return {Status::forbidden, fmt::format("user '{}' is authorized by the {} backend, but the registry supports only "
                                         "users that are authorized by the internal backend",
                                         user.name(), name_of(user.entry().authz.backend))};
}

}  // namespace

void Access::set_keys(std::vector<Secret> keys) {
  keys_ = std::move(keys);
  tokens_.clear();
}

Token Access::issue(const std::string& user, const Credentials& credentials, const View& view) const {
  const broker::UserDefinition& known = *view.catalog.find_user(user);
  const WallSeconds now_s = view.now.wall_s;
  const bool is_administrator = std::ranges::count(known.tags, "administrator") != 0;
  if (credentials.user == nullptr && !credentials.token.empty())
    return {credentials.token, user, access::claim_of(credentials.token).end_s - now_s, is_administrator};
  const access::PrincipalPtr login = credentials.user ? credentials.user : access::Principal::of_local_user(user);
  const WallSeconds end_s = std::min(now_s + kTokenLifetime_s, login->identity().ends_at_ms / 1000);
  return {signer_for(keys_.front(), known, login->entry().authn.backend).sign({user, end_s}), user, end_s - now_s,
          is_administrator};
}

std::vector<access::ChainEntry> Access::token_issuers(const std::string& user) const {
  std::vector<access::ChainEntry> entries;
  for (const access::ChainEntry& entry : settings_.logins.chain)
    if (entry.authz.backend == access::Backend::internal) entries.push_back(entry);
  // Anonymous clients get tokens too. These grant nothing that a client without one lacks.
  if (user == settings_.anonymous_user) entries.emplace_back();
  return entries;
}

const Access::Verified* Access::verify(const std::string& token, const broker::Catalog& catalog) {
  if (const auto cached = tokens_.find(token); cached != tokens_.end()) {
    const broker::UserDefinition* user = catalog.find_user(cached->second.claim.user);
    return user != nullptr && cached->second.password_hash == user->password_hash ? &cached->second : nullptr;
  }
  LoginClaim claim = access::claim_of(token);
  const broker::UserDefinition* user = catalog.find_user(claim.user);
  if (user == nullptr) return nullptr;
  for (const access::ChainEntry& entry : token_issuers(claim.user)) {
    const auto has_signed = [&](const Secret& key) {
      return signer_for(key, *user, entry.authn.backend).has_signed(token);
    };
    if (std::ranges::none_of(keys_, has_signed)) continue;
    if (tokens_.size() == kCachedMax) tokens_.clear();
    return &tokens_.emplace(token, Verified{std::move(claim), std::string(user->password_hash), entry}).first->second;
  }
  return nullptr;
}

Result<std::string, Error> Access::authenticate(const Request& request, const View& view) {
  const Credentials& credentials = request.credentials;
  if (credentials.is_operator()) return std::string();
  if (credentials.user == nullptr && !credentials.token.empty()) {
    const Verified* verified = verify(credentials.token, view.catalog);
    if (verified == nullptr) return Error{Status::forbidden, "token invalid!"};
    const LoginClaim& claim = verified->claim;
    if (claim.end_s <= view.now.wall_s) return Error{Status::forbidden, "token expired!"};
    if (!is_loopback_address(request.address) && settings_.logins.is_loopback_only(claim.user, verified->entry))
      return Error{Status::forbidden, "this user can only log in via localhost"};
    return claim.user;
  }
  if (credentials.user && !credentials.user->has_catalog_permissions()) return external_user_refusal(*credentials.user);
  const std::string& user = credentials.user ? credentials.user->account() : settings_.anonymous_user;
  if (user.empty()) return Error{Status::forbidden, "user not found! Log in, or set registry.anonymous_user"};
  if (view.catalog.find_user(user) == nullptr) return Error{Status::forbidden, "user not found!"};
  return user;
}

bool Access::may(const std::string& user, Permission permission, Subject subject, const Name& name,
                 const broker::Catalog& catalog) {
  WorkBudget::spend_from_all(kCheckUnits);
  const broker::VhostDefinition* vhost = catalog.find_vhost(name.vhost);
  if (vhost == nullptr) return false;
  if (user.empty()) return true;  // only authenticate() of an operator returns it
  if (permissions_.size() == kCachedMax) permissions_.clear();
  return permissions_[{vhost->id, user}].is_allowed(catalog, vhost->id, user, permission, resource_name(subject, name));
}

MaybeError Access::check(const std::string& user, Permission permission, Subject subject, const Name& name,
                         const broker::Catalog& catalog) {
  if (MaybeError error = subject == Subject::service ? check_service_name(name) : check_value_name(name)) return error;
  if (may(user, permission, subject, name, catalog)) return {};
  return Error{
      Status::forbidden,
      fmt::format("user '{}' may not {} '{}' in vhost '{:.255}', or that vhost does not exist", user,
                  permission == Permission::read ? "read" : "write", resource_name(subject, name), name.vhost)};
}

}  // namespace warren::registry
