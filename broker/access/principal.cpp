#include "broker/access/principal.hpp"

#include <algorithm>
#include <utility>

#include "base/check.hpp"
#include "broker/catalog/catalog.hpp"

namespace warren::access {
namespace {

// Begins the account of an external user. No client can send it in the name of a local one with PLAIN or over HTTP.
constexpr char kExternalMark = '\0';

std::string account_of(const ChainEntry& entry, const std::string& name) {
  if (entry.uses(Backend::internal)) return name;
  return std::string(1, kExternalMark).append(name_of(entry.authn.backend)).append(":").append(name);
}

}  // namespace

Principal::Principal(bool is_operator, ChainEntry entry, Identity identity, Secret password)
    : is_operator_(is_operator),
      entry_(entry),
      identity_(std::move(identity)),
      password_(std::move(password)),
      account_(account_of(entry_, identity_.name)) {
  WARREN_CHECK(account_.empty() == is_operator_, "only the operator has no account");
  WARREN_CHECK(entry_.authz.backend != Backend::oauth2 || identity_.scopes != nullptr, "a token has scopes");
}

PrincipalPtr Principal::of_operator() {
  static const PrincipalPtr kOperator(new Principal(true, {}, {}, {}));
  return kOperator;
}

PrincipalPtr Principal::of_local_user(std::string name) { return of_login({}, {std::move(name)}, {}); }

PrincipalPtr Principal::of_login(ChainEntry entry, Identity identity, const Secret& password) {
  Secret kept = identity.needs_password ? password : Secret();
  return PrincipalPtr(new Principal(false, entry, std::move(identity), std::move(kept)));
}

std::vector<std::string> Principal::tags(const broker::Catalog& catalog) const {
  const broker::UserDefinition* local = is_in_catalog() ? catalog.find_user(account_) : nullptr;
  std::vector<std::string> all = local == nullptr ? std::vector<std::string>() : local->tags;
  for (const std::string& tag : identity_.tags)
    if (std::ranges::count(all, tag) == 0) all.push_back(tag);
  return all;
}

bool Principal::has_tag(const broker::Catalog& catalog, std::string_view tag) const {
  const broker::UserDefinition* local = is_in_catalog() ? catalog.find_user(account_) : nullptr;
  return std::ranges::count(identity_.tags, tag) != 0 ||
         (local != nullptr && std::ranges::count(local->tags, tag) != 0);
}

std::string_view name_in_account(std::string_view account) {
  return account.starts_with(kExternalMark) ? account.substr(account.find(':') + 1) : account;
}

}  // namespace warren::access
