#include "shard/dead_letters/sources.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace warren::shard::dead_letters {
namespace {

using broker::DeadMessages;

// Each queue may have this much, so that a huge backlog does not harm a queue with few dead messages.
constexpr std::size_t kRecordBytesMin = 4 << 10;
constexpr Instant kStuckAfter_ms = 1000;
// The memory that a source of orphans takes, and each of its messages besides its footprint.
constexpr std::size_t kOrphanSourceBytes = 1024;
constexpr std::size_t kOrphanRecordBytes = 96;

void set_share(VhostShares& shares, VhostId vhost, std::size_t& counted, std::size_t bytes) {
  if (counted == bytes) return;
  shares.remove(vhost, std::exchange(counted, bytes));
  shares.add(vhost, bytes);
}

}  // namespace

SourcePtr Sources::find(QueueId queue) const {
  const auto found = of_queues_.find(queue);
  return found == of_queues_.end() ? nullptr : found->second;
}

SourcePtr Sources::follow(const LocalQueue& queue, broker::QueuePhase phase, Instant now) {
  DeadMessages* const dead = queue.queue->dead_messages();
  if (dead == nullptr) {
    if (!of_queues_.empty()) remove(queue.ref.id);
    return nullptr;
  }
  SourcePtr& source = of_queues_[queue.ref.id];
  if (source == nullptr) source = std::make_shared<Source>(queue.ref.id, queue.vhost);
  source->dead = dead;
  source->settings = queue.dead_letters;
  source->is_delayed = queue.is_delayed;
  source->is_at_rest = is_at_rest(phase);
  count(*source);

  DeadMessages::Status& status = dead->status;
  const std::size_t limit = thresholds_.dead_record_bytes;
  status.is_full = records_.must_give_way(source->vhost, limit) &&
                   source->record_bytes > std::max(kRecordBytesMin, limit / of_queues_.size());
  if (source->late_copies == 0) status.late_target = {};
  const bool is_stuck = dead->has_parked() || status.late_target;
  status.stuck_since = is_stuck ? std::min(status.stuck_since, now) : kNever;
  return source;
}

void Sources::remove(QueueId queue) {
  const auto entry = of_queues_.extract(queue);
  if (entry.empty()) return;
  entry.mapped()->dead = nullptr;
  count(*entry.mapped());
}

void Sources::count(Source& source) {
  const DeadMessages* dead = source.dead;
  set_share(records_, source.vhost, source.record_bytes, dead == nullptr || source.orphans ? 0 : dead->record_bytes());
  set_share(recurring_, source.vhost, source.recurring_bytes, dead == nullptr ? 0 : dead->recurring_bytes());
}

// ---- orphans ----

// Only stuck orphans are limited. The others drain quickly, and the memory alarm bounds them meanwhile.
void Sources::trim_orphans(Source& source, Instant now) {
  broker::DeadBodies& bodies = source.dead->bodies();
  const bool is_stuck = source.is_slow || (source.dead->has_parked() && now - source.progressed_at >= kStuckAfter_ms);
  const auto is_over_limit = [&] {
    const std::size_t bytes =
        kOrphanSourceBytes + source.dead->record_bytes() + bodies.bytes() + bodies.count() * kOrphanRecordBytes;
    set_share(stuck_orphans_, source.vhost, source.orphan_bytes, is_stuck && bodies.count() != 0 ? bytes : 0);
    return source.orphan_bytes != 0 && stuck_orphans_.must_give_way(source.vhost, thresholds_.dead_orphan_bytes);
  };
  std::size_t dropped = 0;
  for (; is_over_limit(); ++dropped) bodies.erase_newest();
  if (dropped != 0) removals_.record(broker::RemovalReason::dead_letter_unconfirmed, source.queue, dropped);
}

SourcePtr Sources::adopt(const LocalQueue& queue, Instant now) {
  const SourcePtr source = follow(queue, broker::QueuePhase::deleting, now);
  if (source == nullptr || source->is_delayed) return nullptr;
  of_queues_.erase(queue.ref.id);
  source->orphans = queue.queue->take_dead_messages();
  source->orphans->take_finished([](const DeadMessages::Finished&) {});
  source->orphans->release_all();
  source->progressed_at = std::min(now, std::exchange(source->orphans->status, {}).stuck_since);
  source->orphans->bodies().detach();
  count(*source);
  return source;
}

SourcePtr Sources::add_rejected(const LocalQueue* queue, broker::RejectedPublish rejected, Instant now) {
  if (queue == nullptr) {
    removals_.record(broker::RemovalReason::length_limit, rejected.queue);
    return nullptr;
  }
  SourcePtr& source = of_rejected_[rejected.queue];
  if (source == nullptr) {
    source = std::make_shared<Source>(rejected.queue, queue->vhost);
    source->orphans = std::make_unique<DeadMessages>();
    source->dead = source->orphans.get();
    source->is_published_once = true;
    source->progressed_at = now;
  }
  source->settings = queue->dead_letters;
  const Position position = ++source->last_orphan;
  const std::size_t body_bytes = rejected.message->body_bytes();
  source->dead->add({position, broker::DeathReason::maxlen}, 0, {std::move(rejected.message), position}, body_bytes);
  source->dead->release_all();
  return source;
}

void Sources::end_orphan_batch(Source& source, Instant now) {
  source.dead->take_finished([&](const DeadMessages::Finished&) { source.progressed_at = now; });
  trim_orphans(source, now);
  if (source.dead->bodies().count() == 0) {
    source.dead = nullptr;
    source.orphans.reset();
    if (source.is_published_once) of_rejected_.erase(source.queue);
  }
  count(source);
}

// ---- limits ----

bool Sources::has_too_many_parked(const Source& source) {
  return source.dead->status.is_full && 2 * source.dead->routed_record_bytes() > source.dead->record_bytes();
}

bool Sources::has_too_many_recurring(VhostId vhost) const {
  return recurring_.must_give_way(vhost, std::max(thresholds_.dead_orphan_bytes, thresholds_.unacked_bytes));
}

}  // namespace warren::shard::dead_letters
