#include "shard/queues/local_queue.hpp"

#include <utility>

#include "broker/queue/queue_types.hpp"

namespace warren::shard {

LocalQueue::LocalQueue(const broker::QueueDefinition& definition, const broker::QueueSettings& settings, const Now& now)
    : ref(definition.ref),
      queue(broker::queue_type_info(definition.type).make(definition.ref, settings, now)),
      paged(queue->messages()),
      has_members(settings.has_members),
      is_exclusive(definition.exclusive()),
      is_durable(settings.durable) {
  set_dead_letter_target(settings.dead_letter);
}

void LocalQueue::set_dead_letter_target(const std::optional<broker::DeadLetterTarget>& target) {
  dead_letter_target = target ? std::make_unique<broker::DeadLetterTarget>(*target) : nullptr;
}

void LocalQueue::load(broker::QueueContents contents, Epoch contested) {
  broker::mark_redelivered(contents, paged.messages.levels(), contested);
  if (contents.storage != nullptr && contents.storage->senders() != nullptr)
    contents.storage->senders()->contest(contested);
  copied_end = contents.next_position;
  paged.messages.load(std::move(contents));
}

bool LocalQueue::on_mirror_reply(NodeId from, mirror::ReplicationBody& reply) {
  if (auto* positions = std::get_if<mirror::MirrorPositions>(&reply))
    return replicator->on(from, *positions, paged.messages);
  if (const auto* ack = std::get_if<mirror::ReplicationAck>(&reply)) return replicator->on(from, *ack);
  if (const auto* gap = std::get_if<mirror::ReplicationGap>(&reply)) return replicator->on(from, *gap);
  if (verification == nullptr) return false;
  if (const auto* positions = std::get_if<mirror::PositionsResponse>(&reply)) verification->on(from, *positions);
  if (auto* digests = std::get_if<mirror::DigestResponse>(&reply)) verification->on(from, *digests);
  return true;
}

broker::PositionSet LocalQueue::damaged_positions() const {
  const broker::ChunkIndex* chunks = paged.messages.chunks();
  if (!has_damaged_chunks() || chunks == nullptr) return {};
  std::vector<broker::PositionRange> ranges;
  for (const broker::ChunkRequest& chunk : replicator->damaged_chunks())
    if (const Position last = chunks->last_of(chunk.level, chunk.first); last != 0)
      ranges.push_back({chunk.first, last});
  return broker::PositionSet::from_ranges(std::move(ranges));
}

}  // namespace warren::shard
