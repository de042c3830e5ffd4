#include "shard/sessions/close_reasons.hpp"

namespace warren::shard {

std::optional<std::string> close_reason(const broker::session::SessionState& session, const broker::Catalog& catalog) {
  // Before it has a vhost, a client has no rights. connection.open checks them against the catalog of that moment.
  if (session.vhost) {
    // Two generations may have given one id to different vhosts.
    const broker::VhostDefinition* vhost = catalog.vhost(session.vhost);
    if (vhost == nullptr || vhost->name != session.vhost_name) return "vhost '" + session.vhost_name + "' is deleted";
    const access::Principal& user = *session.rights.user();
    if (user.is_in_catalog() && catalog.find_user(user.account()) == nullptr)
      return "user '" + user.account() + "' is deleted";
  }
  const broker::NodeDefinition* node = catalog.node(session.self.node);
  if (node == nullptr) return kNodeRemovedReason;
  // Operators use internal connections also on a drained node.
  if (node->draining && !session.client.internal) return kMaintenanceReason;
  return std::nullopt;
}

}  // namespace warren::shard
