// Decides whether a principal may have an access.
#pragma once

#include <string_view>
#include <utility>

#include "broker/access/access.hpp"
#include "broker/access/permissions.hpp"
#include "broker/access/principal.hpp"
#include "broker/access/topic_permissions.hpp"

namespace warren::access {

// Keeps the compiled permissions of a local user, so one object serves one vhost on one shard.
class Rights {
 public:
  // Before a login: every access is refused.
  Rights() = default;
  explicit Rights(PrincipalPtr user) : user_(std::move(user)) {}

  // Null before a login.
  const PrincipalPtr& user() const { return user_; }

  // Unknown only if the user has remote permissions. Requires: the same vhost and catalog in every call.
  Verdict check(const broker::Catalog& catalog, const Access& access);
  // The following checks get the catalog of another shard, whose versions cannot be compared with the former ones.
  void forget_catalog() { permissions_ = {}; }

  // The user's token has ended: every access is refused from now on.
  void end() { has_ended_ = true; }
  bool has_ended() const { return has_ended_; }

 private:
  bool catalog_allows(const broker::Catalog& catalog, const Access& access);

  PrincipalPtr user_;
  bool has_ended_ = false;
  UserPermissions permissions_;
  TopicPermissions topic_permissions_;
};

// Whether the user has this permission for at least one name in the vhost, as far as the node knows by itself.
bool may_have_permission(const Principal& user, const broker::Catalog& catalog, const broker::VhostDefinition& vhost,
                         Permission permission);

}  // namespace warren::access
