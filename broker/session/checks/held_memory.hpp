// Limits the memory that a client holds by not acknowledging or not reading (decision 57). No alarm bounds it, because
// it grows without publishers. So the client itself is slowed down, and nobody else.
//
// Each kind of memory has a limit per connection, and a share for the connections of a vhost on one shard. When a vhost
// has used up its share, only the connections that hold more than an equal part of it wait.
#pragma once

#include <cstddef>

#include "base/limits.hpp"
#include "broker/session/session_state.hpp"

namespace warren::broker::session {

struct Channel;

// Whether the channel must get no further messages that need an ack, until its connection has acknowledged some.
bool is_at_unacked_limit(const SessionState& session, const Channel& channel, const SessionContext& context);

// Whether the unsent output exceeds the connection's part of its vhost's share. Requires: has_long_output().
bool exceeds_output_share(const SessionState& session, const SessionContext& context);
// Whether the connection has enough unsent output to count against its vhost's share. Less output is normal.
inline bool has_long_output(const SessionState& session) {
  return session.pending_output_bytes() > 2 * limits::kOutputHighWaterBytes;
}

// Reports what the connection holds to ConnectionCounts. Call it at the end of each step of the session.
void count_held_memory(SessionState& session, const SessionContext& context);
// Undoes count_held_memory() when the session leaves its shard.
void uncount_held_memory(SessionState& session, ConnectionCounts& counts);

}  // namespace warren::broker::session
