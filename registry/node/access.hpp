// Authenticates the registry's clients with tokens, and checks their permissions.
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

// A token contains its user and its expiry time. It is signed with a cluster-wide key and the user's password hash, so
// it is valid on every node and across restarts, and a password change revokes it. The signature also covers the
// backend that authenticated the user, so a token is valid only while the chain accepts that backend for local users.
// Requires: the settings outlive this object.
class Access {
 public:
  static constexpr WallSeconds kTokenLifetime_s = 18'000;

  explicit Access(const Settings& settings) : settings_(settings), keys_(settings.token_keys) {}

  // Replaces the signing keys, which invalidates tokens signed with any other key. See TokenKeys.
  void set_keys(std::vector<Secret> keys);

  // Returns the name of the request's local user, or an empty string for an operator. Rejects a user whose permissions
  // come from another backend.
  Result<std::string, Error> authenticate(const Request& request, const View& view);
  // Issues a token that expires no later than the credentials, so only a new login extends access. Requires:
  // authenticate() has returned `user` for these credentials.
  Token issue(const std::string& user, const Credentials& credentials, const View& view) const;
  // Matches "service:GROUP:NAME" or "config:GROUP:NAME" against the user's permission in the vhost.
  bool may(const std::string& user, Permission permission, Subject subject, const Name& name,
           const broker::Catalog& catalog);
  // Like may(), but also validates the name, and returns the reason for a refusal.
  MaybeError check(const std::string& user, Permission permission, Subject subject, const Name& name,
                   const broker::Catalog& catalog);

 private:
  struct Verified {
    LoginClaim claim;
    std::string password_hash;
    access::ChainEntry entry;  // the entry of the backend chain that accepted the login
  };

  // Returns null if the token is invalid.
  const Verified* verify(const std::string& token, const broker::Catalog& catalog);
  // Returns the entries of the chain whose tokens are valid for this user.
  std::vector<access::ChainEntry> token_issuers(const std::string& user) const;

  const Settings& settings_;
  std::vector<Secret> keys_;
  // Size-limited caches of verified tokens and of users' permissions.
  std::map<std::string, Verified> tokens_;
  std::map<std::pair<VhostId, std::string>, access::UserPermissions> permissions_;
};

}  // namespace warren::registry
