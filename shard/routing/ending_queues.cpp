#include "shard/routing/ending_queues.hpp"

#include <utility>

namespace warren::shard {
namespace {

std::size_t kept_bytes_of(const broker::Enqueue& publish) {
  return sizeof(broker::Enqueue) + publish.message->footprint_bytes();
}

}  // namespace

void EndingQueues::keep(QueueId queue, broker::Enqueue publish) {
  kept_bytes_ += kept_bytes_of(publish);
  publish.sequence = 0;
  kept_[queue].push_back(std::move(publish));
}

EndingQueues::Publishes EndingQueues::take(QueueId queue) {
  Publishes publishes = std::move(kept_.extract(queue).mapped());
  for (const broker::Enqueue& publish : publishes) kept_bytes_ -= kept_bytes_of(publish);
  return publishes;
}

void EndingQueues::release(std::vector<broker::AddressedCommand>& commands) {
  for (auto next = kept_.begin(); next != kept_.end();) {
    const QueueId id = next++->first;
    const broker::QueueDefinition* queue = catalog_.queue(id);
    if (queue == nullptr)
      on_deleted(id);
    else if (!catalog_.is_ending(*queue) && catalog_.node_available(queue->owner))
      for (broker::Enqueue& publish : take(id)) commands.push_back({queue->ref, std::move(publish)});
  }
}

void EndingQueues::on_deleted(QueueId queue) {
  if (kept_.contains(queue)) removals_.record(broker::RemovalReason::queue_gone, queue, take(queue).size());
}

}  // namespace warren::shard
