#include "shard/queues/local_queue.hpp"

#include <utility>

#include "broker/queue/queue_types.hpp"

namespace warren::shard {

LocalQueue::LocalQueue(const broker::QueueDefinition& definition, const broker::QueueSettings& settings, const Now& now)
    : ref(definition.ref),
      queue(broker::queue_type_info(definition.type).make(definition.ref, settings, now)),
      paged(queue->messages()),
      has_members(settings.has_members),
      has_controls(definition.has_controls()),
      vhost(definition.vhost),
      is_delayed(definition.is_delayed()),
      is_exclusive(definition.exclusive()),
      is_durable(settings.durable) {
  set_dead_letter_settings(definition, settings);
}

void LocalQueue::set_dead_letter_settings(const broker::QueueDefinition& definition,
                                          const broker::QueueSettings& settings) {
  if (!settings.dead_letter && dead_letters == nullptr) return;
  // Messages that have died before a policy takes the exchange away still go there.
  DeadLetterSettings next = settings.dead_letter
                                ? DeadLetterSettings{definition.name, *settings.dead_letter,
                                                     settings.durable && !settings.dead_letters_at_most_once}
                                : *dead_letters;
  next.target.is_mandatory &= settings.dead_letter.has_value();
  dead_letters = std::make_shared<const DeadLetterSettings>(std::move(next));
}

void LocalQueue::load(broker::QueueContents contents, Epoch last_split_epoch) {
  broker::mark_redelivered(contents, paged.messages.levels(), last_split_epoch);
  if (contents.storage != nullptr && contents.storage->senders() != nullptr)
    contents.storage->senders()->doubt_through(last_split_epoch);
  copied_end = contents.next_position;
  replica = contents.replica;
  paged.messages.load(std::move(contents));
}

bool LocalQueue::on_mirror_reply(NodeId from, mirror::ReplicationBody& reply, const Now& now) {
  if (release() != nullptr && release()->on(from, reply, now)) return true;
  if (const auto* answer = std::get_if<mirror::VersionResponse>(&reply)) {
    if (candidate() != nullptr) candidate()->election.on(from, *answer);
    return candidate() != nullptr;
  }
  if (candidate() != nullptr && candidate()->merge) {
    if (const auto* positions = std::get_if<mirror::MirrorPositions>(&reply)) candidate()->merge->on(from, *positions);
    if (const auto* messages = std::get_if<mirror::RepairResponse>(&reply))
      candidate()->merge->on(from, *messages, now);
    return true;
  }
  if (replicator == nullptr) return false;
  if (auto* positions = std::get_if<mirror::MirrorPositions>(&reply))
    return replicator->on(from, *positions, paged.messages);
  if (const auto* keys = std::get_if<mirror::MirrorKeys>(&reply)) return replicator->on(from, *keys);
  if (const auto* ack = std::get_if<mirror::ReplicationAck>(&reply)) return replicator->on(from, *ack);
  if (const auto* gap = std::get_if<mirror::ReplicationGap>(&reply)) return replicator->on(from, *gap, now.instant_ms);
  if (verification == nullptr) return false;
  if (const auto* positions = std::get_if<mirror::PositionsResponse>(&reply)) verification->on(from, *positions);
  if (auto* digests = std::get_if<mirror::DigestResponse>(&reply)) verification->on(from, *digests);
  return true;
}

void LocalQueue::take_version(std::uint64_t batch, broker::WalRecordWriter& wal) {
  replica = {{ref.epoch, batch}, broker::Trust::verified};
  if (is_durable) wal.version(ref.id, replica);
}

}  // namespace warren::shard
