// Tokens and permissions of the registry's clients.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/access/login_token.hpp"
#include "broker/access/permissions.hpp"
#include "registry/requests.hpp"
#include "registry/settings.hpp"

namespace warren::registry {

enum class Subject : std::uint8_t { service, config };
using access::LoginClaim;
using access::Permission;

// A token names its user and its end. It is signed with a key of all nodes and the user's password hash, so it holds on
// every node and across restarts, and ends with a change of the password. The signature also covers the backend that
// authenticated the user, so a token is valid only while the chain accepts that backend for local users.
// Requires: the settings outlive this.
class Access {
 public:
  static constexpr WallSeconds kTokenLifetime_s = 18'000;

  explicit Access(const Settings& settings) : settings_(settings), keys_(settings.token_keys) {}

  // The tokens of all other keys end. See TokenKeys.
  void set_keys(std::vector<Secret> keys);

  // Returns the name of a local user; empty: an operator. Refuses a user whose permissions are in another backend.
  Result<std::string, Error> authenticate(const Request& request, const View& view);
  // Returns a token that does not outlast the credentials, so only a new login extends access.
  // Requires: authenticate() has returned the user for these credentials.
  Token issue(const std::string& user, const Credentials& credentials, const View& view) const;
  // Matches "service:GROUP:NAME" or "config:GROUP:NAME" against the user's permission in the vhost.
  bool may(const std::string& user, Permission permission, Subject subject, const Name& name,
           const broker::Catalog& catalog);
  // Also checks the name, and returns the reason of a refusal.
  MaybeError check(const std::string& user, Permission permission, Subject subject, const Name& name,
                   const broker::Catalog& catalog);

 private:
  struct Verified {
    LoginClaim claim;
    std::string password_hash;
    access::ChainEntry entry;  // that accepted the login
  };

  // Null: the token is not valid.
  const Verified* verify(const std::string& token, const broker::Catalog& catalog);
  // Returns the entries of the chain whose tokens are valid for this user.
  std::vector<access::ChainEntry> token_issuers(const std::string& user) const;

  const Settings& settings_;
  std::vector<Secret> keys_;
  // Both are caches of a limited size.
  std::map<std::string, Verified> tokens_;
  std::map<std::pair<VhostId, std::string>, access::UserPermissions> permissions_;
};

}  // namespace warren::registry
