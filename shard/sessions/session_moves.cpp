#include "shard/sessions/session_moves.hpp"
#include "broker/session/session.hpp"

namespace warren::shard {

void SessionDeleter::operator()(broker::session::Session* session) const { delete session; }

bool accepts_session(const SessionMoved& moved, const broker::Catalog& catalog, std::size_t sessions) {
  // So that a publisher and a consumer can join the client that declared their queue.
  constexpr std::size_t kExtraSessions = 2;
  const std::size_t sessions_max = moved.former_shard_sessions + moved.former_shard_sessions / 4 + kExtraSessions;
  return moved.is_returned || (catalog.revision() >= moved.revision && sessions <= sessions_max);
}

}  // namespace warren::shard
