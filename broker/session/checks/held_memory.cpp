#include "broker/session/checks/held_memory.hpp"

#include <algorithm>
#include <utility>

#include "broker/session/channel/channel.hpp"

namespace warren::broker::session {
namespace {

using Held = ConnectionCounts::Held;

// The records of a delivery in its channel and in its queue, with the spare capacity of their containers.
constexpr std::size_t kDeliveryBytes = 2 * sizeof(UnackedDelivery) + kQueueUnackedBytes;
// Enough for one consumer with the largest prefetch count, whatever the watermark.
constexpr std::size_t kConnectionDeliveriesMin = 65'535;

// `own_bytes`: not zero. `counted_bytes`: the connection's part of the vhost's total so far.
bool exceeds_part(const SessionState& session, Held kind, std::size_t own_bytes, std::size_t counted_bytes,
                  std::size_t share, const SessionContext& context) {
  if (context.connections == nullptr) return false;
  const ConnectionCounts::Holding all = context.connections->local_holding(session.vhost, kind);
  const std::size_t connections = all.connections + (counted_bytes == 0 ? 1 : 0);
  return all.bytes - counted_bytes + own_bytes > share && own_bytes > share / connections;
}

}  // namespace

bool is_at_unacked_limit(const SessionState& session, const Channel& channel, const SessionContext& context) {
  if (session.unacked <= limits::kOrdinaryUnackedMax) return false;
  const std::size_t share = std::min<std::uint64_t>(context.settings.vhost_channel_bytes_max, SIZE_MAX / 2);
  const std::size_t own_bytes = session.unacked * kDeliveryBytes;
  const bool is_memory_short = (context.alarms & kMemoryAlarm) != 0;
  if (session.unacked > kConnectionDeliveriesMin && (is_memory_short || own_bytes > share / 2)) return true;
  // A worker with many ordinary channels must not wait only because another connection has used up the share.
  const bool is_ordinary = channel.unacked.size() <= limits::kOrdinaryUnackedMax;
  return exceeds_part(session, Held::unacked, own_bytes, session.counted_unacked_bytes, is_ordinary ? 2 * share : share,
                      context);
}

bool exceeds_output_share(const SessionState& session, const SessionContext& context) {
  return exceeds_part(session, Held::output, session.pending_output_bytes(), session.counted_output_bytes,
                      context.settings.vhost_channel_bytes_max, context);
}

void count_held_memory(SessionState& session, const SessionContext& context) {
  if (context.connections == nullptr || !session.vhost) return;
  const auto count = [&](Held kind, std::size_t& counted, std::size_t bytes) {
    if (counted != bytes)
      context.connections->change_holding(session.vhost, kind, std::exchange(counted, bytes), bytes);
  };
  count(Held::unacked, session.counted_unacked_bytes,
        session.unacked > limits::kOrdinaryUnackedMax ? session.unacked * kDeliveryBytes : 0);
  count(Held::output, session.counted_output_bytes, has_long_output(session) ? session.pending_output_bytes() : 0);
}

void uncount_held_memory(SessionState& session, ConnectionCounts& counts) {
  counts.change_holding(session.vhost, Held::unacked, std::exchange(session.counted_unacked_bytes, 0), 0);
  counts.change_holding(session.vhost, Held::output, std::exchange(session.counted_output_bytes, 0), 0);
}

}  // namespace warren::broker::session
