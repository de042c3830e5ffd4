// Asks the partitions of a queue one after the other, for methods that concern the whole queue. The handler of the
// method runs again after each reply, and calls the same function until that returns a result. Partitions whose owner
// is down are skipped.
#pragma once

#include <cstdint>
#include <optional>

#include "base/result.hpp"
#include "broker/session/channel/method_context.hpp"

namespace warren::broker::session {

struct PartitionTotals {
  std::uint32_t ready = 0;
  std::uint32_t consumers = 0;
  bool is_incomplete = false;  // a partition is unavailable, and is not counted
};

// Why a method that needs an answer from every partition has no result.
enum class PartitionDelay : std::uint8_t {
  requested,     // the channel waits for a partition
  unresponsive,  // a partition is on an unresponsive node
  unavailable,   // a partition is down or cannot serve
};

// Counts the available partitions. Returns none while the channel waits for one. Like all functions here, it requires
// that `first` is partition 0.
std::optional<PartitionTotals> count_partitions(MethodContext& ctx, const QueueDefinition& first);
// Like count_partitions(), but the totals are never incomplete.
Result<PartitionTotals, PartitionDelay> count_every_partition(MethodContext& ctx, const QueueDefinition& first);
// Purges the partitions. Returns none while the channel waits for one, and then the removed messages as `ready`.
std::optional<PartitionTotals> purge_partitions(MethodContext& ctx, const QueueDefinition& first);
// Asks each partition to agree to a deletion with conditions. A refusal ends the method. The result is for
// DeleteQueue::agreed_under. Requires: all owners are up.
std::optional<std::uint64_t> collect_agreements(MethodContext& ctx, const QueueDefinition& first,
                                                const Delete& request);
// Whether collect_agreements() has begun for this queue.
bool is_collecting_agreements(const Channel& channel, const QueueDefinition& first);

// Tries basic.get on each partition that contains messages. Returns none if every partition has answered, and none of
// them delivers a message.
std::optional<PartitionDelay> get_from_partitions(MethodContext& ctx, const QueueDefinition& first, bool no_ack);

// Returns the outcome of a method that is delayed for this reason. For an unresponsive partition, the error makes the
// method wait, and run again at short intervals.
MethodError outcome_of_delay(MethodContext& ctx, const QueueDefinition& first, PartitionDelay delay);

// Whether one of these functions has sent the pending request.
inline bool is_walking(const Channel& channel) {
  return channel.partitions != nullptr && channel.partitions->walk &&
         channel.partitions->walk->asked_queue == channel.pending_request.queue.id;
}
// Adds a partition's reply to the walk, and returns whether the walk continues. It ends at a DeleteReply that does not
// agree, or at a GetReply with a message, whose `remaining` then counts all partitions.
bool add_to_walk(Channel& channel, QueueEvent& reply);

}  // namespace warren::broker::session
