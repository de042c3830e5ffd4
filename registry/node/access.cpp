#include "registry/node/access.hpp"

#include <fmt/format.h>

#include <algorithm>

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

access::TokenSigner signer_for(const Secret& key, const broker::UserDefinition& user) {
  return {key.reveal(), "registry", user.password_hash};
}

}  // namespace

void Access::set_keys(std::vector<Secret> keys) {
  keys_ = std::move(keys);
  tokens_.clear();
}

Token Access::issue(const std::string& user, const View& view) const {
  const broker::UserDefinition& known = *view.catalog.find_user(user);
  return {signer_for(keys_.front(), known).sign({user, view.now.wall_s + kTokenLifetime_s}), user, kTokenLifetime_s,
          std::ranges::count(known.tags, "administrator") != 0};
}

const LoginClaim* Access::verify(const std::string& token, const broker::Catalog& catalog) {
  if (const auto cached = tokens_.find(token); cached != tokens_.end()) {
    const broker::UserDefinition* user = catalog.find_user(cached->second.claim.user);
    return user != nullptr && cached->second.password_hash == user->password_hash ? &cached->second.claim : nullptr;
  }
  LoginClaim claim = access::claim_of(token);
  const broker::UserDefinition* user = catalog.find_user(claim.user);
  const auto has_signed = [&](const Secret& key) { return signer_for(key, *user).has_signed(token); };
  if (user == nullptr || std::ranges::none_of(keys_, has_signed)) return nullptr;
  if (tokens_.size() == kCachedMax) tokens_.clear();
  return &tokens_.emplace(token, Verified{std::move(claim), std::string(user->password_hash)}).first->second.claim;
}

Result<std::string, Error> Access::authenticate(const Request& request, const View& view) {
  const Credentials& credentials = request.credentials;
  if (credentials.is_operator) return std::string();
  if (!credentials.token.empty() && credentials.user.empty()) {
    const LoginClaim* verified = verify(credentials.token, view.catalog);
    if (verified == nullptr) return Error{Status::forbidden, "token invalid!"};
    if (verified->end_s <= view.now.wall_s) return Error{Status::forbidden, "token expired!"};
    if (settings_.loopback_users.contains(verified->user) && !is_loopback_address(request.address))
      return Error{Status::forbidden, "this user can only log in via localhost"};
    return verified->user;
  }
  const std::string& user = credentials.user.empty() ? settings_.anonymous_user : credentials.user;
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
