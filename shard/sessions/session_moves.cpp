#include "shard/sessions/session_moves.hpp"

#include "shard/sessions/close_reasons.hpp"

namespace warren::shard {

bool accepts_session(const SessionMoved& moved, const broker::Catalog& catalog, std::size_t sessions) {
  // So that a publisher and a consumer can join the client that declared their queue.
  constexpr std::size_t kExtraSessions = 2;
  const std::size_t sessions_max = moved.former_shard_sessions + moved.former_shard_sessions / 4 + kExtraSessions;
  return moved.is_returned || (catalog.revision() >= moved.revision && sessions <= sessions_max);
}

std::optional<std::string> missed_close(const broker::session::SessionState& session, const broker::Catalog& catalog) {
  if (catalog.vhost(session.vhost) == nullptr) return vhost_deleted_reason(session.vhost_name);
  if (!session.user.empty() && catalog.find_user(session.user) == nullptr) return user_deleted_reason(session.user);
  const broker::NodeDefinition* node = catalog.node(session.self.node);
  if (node == nullptr) return kNodeRemovedReason;
  if (node->draining) return kMaintenanceReason;
  return std::nullopt;
}

}  // namespace warren::shard
