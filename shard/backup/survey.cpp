#include "shard/backup/survey.hpp"

#include "base/records.hpp"
#include "broker/catalog/assignment/epoch_numbers.hpp"
#include "persist/crc32c.hpp"
#include "shard/shard.hpp"

namespace warren::shard {
namespace {

QueueRole role_in(const QueueHost& host, QueueId queue) {
  if (!host.has(queue)) return QueueRole::none;
  return host.is_candidate(queue) ? QueueRole::candidate : QueueRole::owner;
}

constexpr std::string_view kOwnerChanges = "the owner is changing";

std::string_view why_unfit(const WantedQueue& wanted, const SurveyedQueue& queue) {
  if (queue.epoch != wanted.ref.epoch || queue.role == QueueRole::none) return kOwnerChanges;
  if (queue.role == QueueRole::candidate)
    return "the election has not finished, because too few replicas have responded";
  // With another map, two partitions could have messages of one key, and no hand-over would keep their order.
  if (digest_of(queue.slots.get()) != wanted.slots_digest) return "slots are moving between partitions";
  return {};
}

}  // namespace

void Survey::merge(Survey other) {
  queues.merge(other.queues);
  has_divergent_messages |= other.has_divergent_messages;
}

Survey survey_shard(const Shard& shard, ShardIndex index, ShardIndex count) {
  const broker::Catalog& catalog = shard.catalog();
  Survey survey{.has_divergent_messages = shard.is_replaying()};
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    catalog.for_each_queue_and_partition(vhost.id, [&](const broker::QueueDefinition& queue) {
      if (!queue.survives_restart() || queue.declared_on % count != index) return;
      const broker::QueueDefinition* whole = catalog.queue(queue.whole_id());
      survey.queues[queue.ref.id] = {queue.ref.epoch, role_in(shard.queues(), queue.ref.id),
                                     whole == nullptr ? nullptr : whole->partitioning->slots};
    });
  });
  return survey;
}

std::uint32_t digest_of(const broker::SlotMap* slots) {
  return slots == nullptr ? 0 : persist::crc32c(0, write_record(*slots));
}

std::string_view why_missing(const WantedQueue& wanted, const Survey& at_mark, const Survey& at_cut) {
  const auto marked = at_mark.queues.find(wanted.ref.id);
  // A queue that was declared since the mark has had no other owner only if it is in its first epoch.
  if (marked == at_mark.queues.end() && wanted.ref.epoch != broker::kFirstEpoch) return kOwnerChanges;
  const std::string_view why = marked == at_mark.queues.end() ? "" : why_unfit(wanted, marked->second);
  // If the node does not know the queue at the cut, it is new and empty, or deleted with its messages still on the
  // disk.
  const auto cut = at_cut.queues.find(wanted.ref.id);
  return !why.empty() || cut == at_cut.queues.end() ? why : why_unfit(wanted, cut->second);
}

}  // namespace warren::shard
