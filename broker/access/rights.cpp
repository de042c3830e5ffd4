#include "broker/access/rights.hpp"

#include "broker/access/scopes.hpp"

namespace warren::access {

Verdict Rights::check(const broker::Catalog& catalog, const Access& access) {
  if (user_ == nullptr || has_ended_) return Verdict::refused;
  if (user_->has_catalog_permissions()) [[likely]]
    return granted_if(catalog_allows(catalog, access));
  if (user_->has_remote_permissions()) return Verdict::unknown;
  return granted_if(user_->is_operator() || user_->identity().scopes->allow(access));
}

bool Rights::catalog_allows(const broker::Catalog& catalog, const Access& access) {
  const std::string& name = user_->account();
  switch (access.resource) {
    case Resource::vhost: return catalog.find_permission(access.vhost_id, name) != nullptr;
    case Resource::topic: return topic_permissions_.is_allowed(catalog, name, access);
    case Resource::queue:
    case Resource::exchange: break;
  }
  return permissions_.is_allowed(catalog, access.vhost_id, name, access.permission, access.name);
}

bool may_have_permission(const Principal& user, const broker::Catalog& catalog, const broker::VhostDefinition& vhost,
                         Permission permission) {
  if (user.is_operator() || user.has_remote_permissions()) return true;
  if (!user.has_catalog_permissions()) return user.identity().scopes->allow_some_name(vhost.name, permission);
  const broker::PermissionDefinition* found = catalog.find_permission(vhost.id, user.account());
  if (found == nullptr) return false;
  const std::string& pattern = permission == Permission::configure ? found->configure
                               : permission == Permission::write   ? found->write
                                                                   : found->read;
  // The empty expression, and "^$" with which operators write it, allow no name.
  return !pattern.empty() && pattern != "^$";
}

}  // namespace warren::access
