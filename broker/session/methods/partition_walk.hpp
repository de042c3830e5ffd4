// Asks the partitions of a queue one after the other, for methods that concern the whole queue. The handler of the
// method runs again after each reply, and calls the same function until that has a result. Partitions whose owner is
// down are skipped.
#pragma once

#include <cstdint>
#include <optional>

#include "broker/session/channel/method_context.hpp"

namespace warren::broker::session {

struct PartitionTotals {
  std::uint32_t ready = 0;
  std::uint32_t consumers = 0;
};

// These return none if the channel waits for a partition. Requires: `first` is partition 0.
std::optional<PartitionTotals> count_partitions(MethodContext& ctx, const QueueDefinition& first);
// `ready`: the removed messages.
std::optional<PartitionTotals> purge_partitions(MethodContext& ctx, const QueueDefinition& first);
// Asks the partitions that have messages in turn. Returns false if none delivers one.
bool get_from_partitions(MethodContext& ctx, const QueueDefinition& first, bool no_ack);

// Whether one of these functions has sent the pending request.
inline bool is_walking(const Channel& channel) {
  return channel.partitions != nullptr && channel.partitions->walk &&
         channel.partitions->walk->asked_queue == channel.pending_request.queue.id;
}
// Returns whether the walk continues after this reply. Otherwise it is a GetReply with a message, whose `remaining` now
// counts all partitions.
bool add_to_walk(Channel& channel, QueueEvent& reply);

}  // namespace warren::broker::session
