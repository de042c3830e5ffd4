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

// Counts the ready messages and consumers of the available partitions. Returns nullopt while the channel waits for a
// partition's reply. All functions in this file require that `first` is partition 0.
std::optional<PartitionTotals> count_partitions(MethodContext& ctx, const QueueDefinition& first);
// Counts the ready messages and consumers of all partitions. Returns the reason for the delay instead of incomplete
// totals.
Result<PartitionTotals, PartitionDelay> count_every_partition(MethodContext& ctx, const QueueDefinition& first);
// Purges the partitions. Returns nullopt while the channel waits for a partition's reply, and finally the number of
// removed messages in `ready`.
std::optional<PartitionTotals> purge_partitions(MethodContext& ctx, const QueueDefinition& first);
// Asks each partition to agree to a queue.delete with if-unused or if-empty. A refusal ends the method. Once all have
// agreed, returns the value for DeleteQueue::agreed_under. Requires: all owners are up.
std::optional<std::uint64_t> collect_agreements(MethodContext& ctx, const QueueDefinition& first,
                                                const Delete& request);
// Whether collect_agreements() has begun for this queue.
bool is_collecting_agreements(const Channel& channel, const QueueDefinition& first);

// Tries basic.get on each partition that contains messages. Returns the reason why there is no result yet, or nullopt
// if every partition has answered without delivering a message.
std::optional<PartitionDelay> get_from_partitions(MethodContext& ctx, const QueueDefinition& first, bool no_ack);

// Returns the handler's result for a method that `delay` prevents from finishing. For an unresponsive partition, the
// result is an error that makes the method wait, and run again at short intervals.
MethodError outcome_of_delay(MethodContext& ctx, const QueueDefinition& first, PartitionDelay delay);

// Whether the channel's pending request belongs to a PartitionWalk.
inline bool is_walking(const Channel& channel) {
  return channel.partitions != nullptr && channel.partitions->walk &&
         channel.partitions->walk->asked_queue == channel.pending_request.queue.id;
}
// Adds a partition's reply to the walk, and returns whether the walk continues. It ends at a DeleteReply that does not
// agree, or at a GetReply with a message, whose `remaining` then counts all partitions.
bool add_to_walk(Channel& channel, QueueEvent& reply);

}  // namespace warren::broker::session
