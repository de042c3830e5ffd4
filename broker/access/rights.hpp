// Decides whether a principal is authorized for an action.
#pragma once

#include <string_view>
#include <utility>

#include "broker/access/access.hpp"
#include "broker/access/permissions.hpp"
#include "broker/access/principal.hpp"
#include "broker/access/topic_permissions.hpp"

namespace warren::access {

// A user's rights in one vhost. It caches the compiled permissions of a local user, so it serves one vhost on one
// shard.
class Rights {
 public:
  // Constructs the rights of an unauthenticated client: every access is refused.
  Rights() = default;
  explicit Rights(PrincipalPtr user) : user_(std::move(user)) {}

  // The authenticated user, or null before the login.
  const PrincipalPtr& user() const { return user_; }

  // Checks an access. Returns Verdict::unknown only if the user has remote permissions. Requires: the same vhost and
  // catalog in every call.
  Verdict check(const broker::Catalog& catalog, const Access& access);
  // Drops the cached permissions. Call it when moving to another shard, whose catalog versions are not comparable.
  void forget_catalog() { permissions_ = {}; }

  // Call when the user's token has expired. Every access is refused from then on.
  void end() { has_ended_ = true; }
  bool has_ended() const { return has_ended_; }

 private:
  bool catalog_allows(const broker::Catalog& catalog, const Access& access);

  PrincipalPtr user_;
  bool has_ended_ = false;
  UserPermissions permissions_;
  TopicPermissions topic_permissions_;
};

// Whether the user may have this permission for at least one name in the vhost. Asks no backend, so it is always true
// for a user with remote permissions.
bool may_have_permission(const Principal& user, const broker::Catalog& catalog, const broker::VhostDefinition& vhost,
                         Permission permission);

}  // namespace warren::access
