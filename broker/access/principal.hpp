// An authenticated user. Every permission check takes a Principal; a name alone gives no rights, because several
// backends can have users with the same name.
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

// Returns the backend's name as written in the setting auth_backends.
constexpr std::string_view name_of(Backend backend) {
  constexpr std::string_view kNames[] = {"internal", "oauth2", "http", "ldap"};
  return kNames[static_cast<std::size_t>(backend)];
}

struct BackendUse {
  Backend backend = Backend::internal;
  bool is_cached = false;  // the backend's answers may come from the node's cache

  bool operator==(const BackendUse&) const = default;
};

// One entry of the setting auth_backends.
struct ChainEntry {
  BackendUse authn = {};  // the backend that checks the password
  BackendUse authz = {};  // the backend that supplies the permissions

  bool uses(Backend backend) const { return authn.backend == backend || authz.backend == backend; }
  bool is_internal() const { return authn.backend == Backend::internal && authz.backend == Backend::internal; }
  bool operator==(const ChainEntry&) const = default;
};

// The user's attributes as a backend reported them.
struct Identity {
  std::string name;                    // the user name, of at most limits::kExternalNameBytesMax bytes; may be empty
  std::vector<std::string> tags = {};  // the tags from the backend, without those in the catalog
  WallMs ends_at_ms = kNever;          // when the token expires
  std::shared_ptr<const Scopes> scopes = {};  // the token's scopes
  std::string dn = {};                        // the DN of the user's LDAP entry
  bool needs_password = false;  // the backend needs the password to bind as this user for later access checks
};

class Principal;
using PrincipalPtr = std::shared_ptr<const Principal>;

// An authenticated user. Immutable, so that connections, requests and threads can share it.
class Principal {
 public:
  // Returns the operator, who may do everything. It represents the control socket and the node itself; no login
  // produces it.
  static PrincipalPtr of_operator();
  // Returns a principal for a local user. It has no rights while the catalog contains no user of this name.
  static PrincipalPtr of_local_user(std::string name);
  // Returns a principal for a user that `entry` has authenticated. `password` is kept only if the identity needs it.
  // Requires: the identity includes scopes if `entry.authz` is oauth2.
  static PrincipalPtr of_login(ChainEntry entry, Identity identity, const Secret& password);

  // The display name for lists, logs and events. Empty only for the operator. A user without a name gets the same
  // placeholder as in RabbitMQ.
  std::string_view name() const {
    return identity_.name.empty() && !is_operator_ ? "unknown" : std::string_view(identity_.name);
  }
  // The unique identifier of the user: the name if is_in_catalog(), and otherwise a string that also includes the
  // backend. Limits and quotas are counted by it, and it identifies the user to other nodes. Empty only for the
  // operator.
  const std::string& account() const { return account_; }

  bool is_operator() const { return is_operator_; }
  // Whether the catalog checked the password or supplies the permissions. If so, the catalog's tags and limits apply,
  // and the user's connections are closed when the user is deleted.
  bool is_in_catalog() const { return !is_operator_ && entry_.uses(Backend::internal); }
  bool has_catalog_permissions() const { return !is_operator_ && entry_.authz.backend == Backend::internal; }
  // Whether each access must be authorized by the remote backend entry().authz.
  bool has_remote_permissions() const {
    return entry_.authz.backend == Backend::http || entry_.authz.backend == Backend::ldap;
  }
  // Returns the user's tags from the backends, plus its current tags in the catalog. The operator needs no tags.
  std::vector<std::string> tags(const broker::Catalog& catalog) const;
  bool has_tag(const broker::Catalog& catalog, std::string_view tag) const;

  // The entry of auth_backends that has accepted the login.
  const ChainEntry& entry() const { return entry_; }
  const Identity& identity() const { return identity_; }
  // The user's password. Empty unless the backend needs it for later requests (Identity::needs_password).
  const Secret& password() const { return password_; }

 private:
  Principal(bool is_operator, ChainEntry entry, Identity identity, Secret password);

  const bool is_operator_;
  const ChainEntry entry_;
  const Identity identity_;
  const Secret password_;
  const std::string account_;
};

// Extracts the user name from a Principal::account() string.
std::string_view name_in_account(std::string_view account);

}  // namespace warren::access
