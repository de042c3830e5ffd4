// A user who has logged in. Every check of permissions takes one; a name alone gives no rights, because several
// backends can have users of the same name.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/secret.hpp"
#include "base/time.hpp"

namespace warren::broker {
class Catalog;
}

namespace warren::access {

class Scopes;

// A source of users and their permissions.
enum class Backend : std::uint8_t {
  internal,  // the catalog; its users are the local ones, and all others are external
  oauth2,
  http,
  ldap,
};
inline constexpr std::size_t kBackends = 4;

// As in the setting auth_backends.
constexpr std::string_view name_of(Backend backend) {
  constexpr std::string_view kNames[] = {"internal", "oauth2", "http", "ldap"};
  return kNames[static_cast<std::size_t>(backend)];
}

struct BackendUse {
  Backend backend = Backend::internal;
  bool is_cached = false;  // its answers may come from the node's cache

  bool operator==(const BackendUse&) const = default;
};

// One entry of the setting auth_backends.
struct ChainEntry {
  BackendUse authn = {};  // checks the password
  BackendUse authz = {};  // has the permissions

  bool uses(Backend backend) const { return authn.backend == backend || authz.backend == backend; }
  bool is_internal() const { return authn.backend == Backend::internal && authz.backend == Backend::internal; }
  bool operator==(const ChainEntry&) const = default;
};

// The user as a backend has found it.
struct Identity {
  std::string name;                           // at most limits::kExternalNameBytesMax; may be empty
  std::vector<std::string> tags = {};         // without those in the catalog
  WallMs ends_at_ms = kNever;                 // of a token
  std::shared_ptr<const Scopes> scopes = {};  // of a token
  std::string dn = {};                        // of the user's entry in a directory
  bool needs_password = false;                // the backend binds as this user for later questions
};

class Principal;
using PrincipalPtr = std::shared_ptr<const Principal>;

// Immutable, so connections, requests and threads share it.
class Principal {
 public:
  // May do everything. It stands for the control socket and for the node itself, and no login yields it.
  static PrincipalPtr of_operator();
  // A local user. It has no rights while the catalog has no user of this name.
  static PrincipalPtr of_local_user(std::string name);
  // `password` is kept only if the identity needs it. Requires: the identity has scopes if `entry.authz` is oauth2.
  static PrincipalPtr of_login(ChainEntry entry, Identity identity, const Secret& password);

  // For people: lists, logs and events. Empty only for the operator; RabbitMQ has the same word for a user without one.
  std::string_view name() const {
    return identity_.name.empty() && !is_operator_ ? "unknown" : std::string_view(identity_.name);
  }
  // Equal only for the same user: the name if is_in_catalog(), and otherwise a text that also has the backend. Limits
  // and quotas count by it, and it identifies the user to other nodes. Empty only for the operator.
  const std::string& account() const { return account_; }

  bool is_operator() const { return is_operator_; }
  // The catalog has checked the password, or has the permissions. Then its tags and limits apply, and the user's
  // connections end when it is deleted.
  bool is_in_catalog() const { return !is_operator_ && entry_.uses(Backend::internal); }
  bool has_catalog_permissions() const { return !is_operator_ && entry_.authz.backend == Backend::internal; }
  // Each access needs an answer of the backend entry().authz.
  bool has_remote_permissions() const {
    return entry_.authz.backend == Backend::http || entry_.authz.backend == Backend::ldap;
  }
  // Returns the tags from the backends, and the present ones of the catalog. The operator has none, and needs none.
  std::vector<std::string> tags(const broker::Catalog& catalog) const;
  bool has_tag(const broker::Catalog& catalog, std::string_view tag) const;

  // The entry of the chain that has accepted the login.
  const ChainEntry& entry() const { return entry_; }
  const Identity& identity() const { return identity_; }
  // Empty unless the identity needs it.
  const Secret& password() const { return password_; }

 private:
  Principal(bool is_operator, ChainEntry entry, Identity identity, Secret password);

  const bool is_operator_;
  const ChainEntry entry_;
  const Identity identity_;
  const Secret password_;
  const std::string account_;
};

// Returns the name in Principal::account().
std::string_view name_in_account(std::string_view account);

}  // namespace warren::access
