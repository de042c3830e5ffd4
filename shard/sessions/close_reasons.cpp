#include "shard/sessions/close_reasons.hpp"

namespace warren::shard {

std::optional<std::string> close_reason(const broker::session::SessionState& session, const broker::Catalog& catalog) {
  // Before it has a vhost, a client has no rights. connection.open checks them against the catalog of that moment.
  if (session.vhost) {
    // Two generations may have given one id to different vhosts.
    const broker::VhostDefinition* vhost = catalog.vhost(session.vhost);
    if (vhost == nullptr || vhost->name != session.vhost_name) return "vhost '" + session.vhost_name + "' is deleted";
    if (!session.user.empty() && catalog.find_user(session.user) == nullptr)
      return "user '" + session.user + "' is deleted";
  }
  const broker::NodeDefinition* node = catalog.node(session.self.node);
  if (node == nullptr) return kNodeRemovedReason;
  // Operators use internal connections also on a drained node.
  if (node->draining && !session.client.internal) return kMaintenanceReason;
  return std::nullopt;
}

}  // namespace warren::shard
