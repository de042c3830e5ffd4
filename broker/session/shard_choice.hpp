// Moves a session to the shard of the first queue that it uses (decision 48).
#pragma once

#include "amqp/wire/frame.hpp"
#include "broker/session/channel/channels.hpp"
#include "broker/session/session_state.hpp"

namespace warren::broker::session {

// Decides, before a frame is processed, whether the session should move to another shard. Sets `wanted_shard` and
// returns true if all queues of the frame's method are on one other shard of this node, and nothing refers to the
// session yet. The first basic.publish, consume or get clears `may_move`, because queues then know the session's
// address. Requires: session.may_move.
bool choose_shard(const amqp::Frame& frame, SessionState& session, Channels& channels, SessionContext& context);

// Replaces all the session's references to its former shard. The caller counts the connection.
void enter_shard(ShardIndex shard, SessionState& session, SessionContext& context);

}  // namespace warren::broker::session
