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

// Whether the connection's unsent output exceeds its part of the vhost's output memory limit. Requires:
// has_long_output().
bool exceeds_output_share(const SessionState& session, const SessionContext& context);
// Whether the connection's unsent output is unusually large, and so counts against the vhost's output memory limit.
inline bool has_long_output(const SessionState& session) {
  return session.pending_output_bytes() > 2 * limits::kOutputHighWaterBytes;
}

// Reports the memory of the connection's unacked deliveries and unsent output to ConnectionCounts. Call it at the end
// of each step of the session.
void count_held_memory(SessionState& session, const SessionContext& context);
// Undoes count_held_memory() when the session leaves its shard.
void uncount_held_memory(SessionState& session, ConnectionCounts& counts);

}  // namespace warren::broker::session
