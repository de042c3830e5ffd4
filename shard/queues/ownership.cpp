#include "shard/queues/ownership.hpp"

namespace warren::shard {

QueueOwnership queue_ownership(const broker::QueueDefinition& queue, const broker::Catalog& catalog) {
  return {queue.ref, queue.owner, catalog.vhost(queue.vhost)->name, queue.name};
}

std::vector<QueueOwnership> ownership_of(const broker::Catalog& catalog) {
  std::vector<QueueOwnership> all;
  all.reserve(catalog.queue_count());
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    catalog.for_each_queue_and_partition(
        vhost.id, [&](const broker::QueueDefinition& queue) { all.push_back(queue_ownership(queue, catalog)); });
  });
  return all;
}

const broker::QueueDefinition* same_queue(const QueueOwnership& before, const broker::Catalog& now) {
  const broker::QueueDefinition* queue = now.queue(before.queue.id);
  const broker::VhostDefinition* vhost = queue == nullptr ? nullptr : now.vhost(queue->vhost);
  return vhost != nullptr && vhost->name == before.vhost && queue->name == before.name ? queue : nullptr;
}

std::vector<broker::OwnerChanged> owner_changes(const std::vector<QueueOwnership>& before, const broker::Catalog& now) {
  std::vector<broker::OwnerChanged> moves;
  for (const QueueOwnership& former : before) {
    const broker::QueueDefinition* queue = same_queue(former, now);
    if (queue == nullptr || queue->ref == former.queue) continue;
    moves.push_back({former.queue.id, former.owner, queue->owner});
  }
  return moves;
}

const broker::QueueDefinition* find_disowned_queue(const broker::Catalog& former, const broker::CatalogImage& next,
                                                   NodeId self) {
  if (former.queue_count() == 0 || former.counters().generations.ids != next.generations().ids) return nullptr;
  broker::Catalog later;
  (void)next.restore(later);
  for (const QueueOwnership& before : ownership_of(former)) {
    const broker::QueueDefinition* queue = former.queue(before.queue.id);
    if (!queue->survives_restart() || !queue->is_stored_on(self)) continue;
    const broker::QueueDefinition* there = later.queue(before.queue.id);
    const bool was_deleted = there == nullptr && before.queue.id <= later.counters().queue;
    if (!was_deleted && (same_queue(before, later) == nullptr || there->ref.epoch < before.queue.epoch)) return queue;
  }
  return nullptr;
}

}  // namespace warren::shard
