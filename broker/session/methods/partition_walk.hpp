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
// Asks each partition to agree to a deletion with conditions. A refusal ends the method. The result is for
// DeleteQueue::agreed_under. Requires: all owners are up.
std::optional<std::uint64_t> collect_agreements(MethodContext& ctx, const QueueDefinition& first,
                                                const Delete& request);
// Whether collect_agreements() has begun for this queue.
bool is_collecting_agreements(const Channel& channel, const QueueDefinition& first);

enum class PartitionGet : std::uint8_t {
  requested,     // the channel waits for a partition
  empty,         // every partition has answered, and none delivers a message
  unresponsive,  // none delivers a message, but one is on an unresponsive node
  unavailable,   // none delivers a message, but one is down or cannot serve
};
// Asks the partitions that have messages in turn.
PartitionGet get_from_partitions(MethodContext& ctx, const QueueDefinition& first, bool no_ack);

// Whether one of these functions has sent the pending request.
inline bool is_walking(const Channel& channel) {
  return channel.partitions != nullptr && channel.partitions->walk &&
         channel.partitions->walk->asked_queue == channel.pending_request.queue.id;
}
// Returns whether the walk continues after this reply. Otherwise it is a DeleteReply that does not agree, or a GetReply
// with a message, whose `remaining` now counts all partitions.
bool add_to_walk(Channel& channel, QueueEvent& reply);

}  // namespace warren::broker::session
