#include "shard/dead_letters/dead_letter_service.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "base/round_robin.hpp"
#include "shard/dead_letters/dead_letter_publisher.hpp"
#include "shard/dead_letters/dead_letter_router.hpp"
#include "shard/dead_letters/sources.hpp"
#include "shard/dead_letters/turns.hpp"

namespace warren::shard {
namespace {

using dead_letters::SourcePtr;

// Otherwise a thousand queues whose first messages expire together would read a thousand chunks at once.
constexpr std::size_t kReadingQueuesMax = 4;

}  // namespace

struct DeadLetterService::Parts {
  Parts(const broker::Catalog& all, broker::Router& exchanges, const LocalQueues& local,
        broker::RemovalRecorder& removals, const Thresholds& thresholds)
      : catalog(all),
        queues(local),
        router(all, exchanges),
        sources(removals, thresholds),
        publisher(all, removals, thresholds, step, changed),
        turns({all, router, publisher, sources, removals, thresholds, step, changed, wanting_reads}) {}

  LocalQueue* find(QueueId id) const {
    const std::unique_ptr<LocalQueue>* found = queues.find(id);
    return found == nullptr ? nullptr : found->get();
  }

  const broker::Catalog& catalog;
  const LocalQueues& queues;
  NodeId self;
  dead_letters::Step step;
  dead_letters::ChangedSources changed;
  RoundRobin<QueueId> wanting_reads;
  std::set<QueueId> reading;
  dead_letters::DeadLetterRouter router;
  dead_letters::Sources sources;
  dead_letters::DeadLetterPublisher publisher;
  dead_letters::Turns turns;
};

DeadLetterService::DeadLetterService(const broker::Catalog& catalog, broker::Router& router, const LocalQueues& queues,
                                     broker::RemovalRecorder& removals, const Thresholds& thresholds)
    : parts_(std::make_unique<Parts>(catalog, router, queues, removals, thresholds)) {}

DeadLetterService::~DeadLetterService() = default;

void DeadLetterService::start(SessionRef self, std::uint64_t last_sequence) {
  parts_->self = self.node;
  parts_->publisher.start(self, last_sequence);
}

void DeadLetterService::begin_step(const Now& now) {
  parts_->step.now = now;
  parts_->step.allowance = dead_letters::StepAllowance();
}

void DeadLetterService::set_conditions(Conditions conditions) {
  if (conditions.is_behind) parts_->step.allowance = dead_letters::StepAllowance(0);
  parts_->step.conditions = std::move(conditions);
  parts_->turns.begin_step();
}

// ---- inputs from the queues ----

void DeadLetterService::on_batch_ended(const LocalQueue& queue, broker::QueuePhase phase) {
  if (const SourcePtr source = parts_->sources.follow(queue, phase, parts_->step.now.instant_ms))
    parts_->turns.offer(source);
}

void DeadLetterService::on_replicated(const broker::Delivery& event) {
  const LocalQueue* queue = parts_->find(event.queue.id);
  const SourcePtr source = parts_->sources.find(event.queue.id);
  if (source == nullptr || queue == nullptr || queue->ref != event.queue) return;
  source->dead->on_replicated(event.position, event.redelivered);
  parts_->turns.offer(source);
}

std::size_t DeadLetterService::adopt(const LocalQueue& queue) {
  for (broker::RejectedPublish& rejected : std::exchange(rejected_publishes_, {})) add_rejected(std::move(rejected));
  const std::uint64_t before = queue.queue->stats().unconfirmed_dead;
  const SourcePtr source = parts_->sources.adopt(queue, parts_->step.now.instant_ms);
  if (source == nullptr) return 0;
  parts_->changed.add(source);
  return before - (source->dead->size() - source->dead->bodies().count());
}

void DeadLetterService::add_rejected(broker::RejectedPublish rejected) {
  const LocalQueue* queue = parts_->find(rejected.queue);
  if (const SourcePtr source = parts_->sources.add_rejected(queue, std::move(rejected), parts_->step.now.instant_ms))
    parts_->changed.add(source);
}

void DeadLetterService::on_queue_left(QueueId queue) { parts_->sources.remove(queue); }

// ---- inputs from the targets ----

void DeadLetterService::on_reply(const broker::QueueEvent& event) {
  parts_->publisher.end_publishes([&](ConfirmedPublisher& publisher) { return publisher.on_reply(event); });
}

void DeadLetterService::on_peer_reset(NodeId node) {
  parts_->publisher.end_publishes([&](ConfirmedPublisher& publisher) { return publisher.on_peer_reset(node); });
}

void DeadLetterService::on_forwarded_lost(NodeId node) {
  parts_->publisher.end_publishes([&](ConfirmedPublisher& publisher) { return publisher.on_forwarded_lost(node); });
}

void DeadLetterService::on_owner_changes(std::span<const broker::OwnerChanged> moves, bool missed) {
  parts_->publisher.end_publishes([&](ConfirmedPublisher& publisher) {
    return publisher.on_owner_changes(moves, missed, parts_->catalog, parts_->self);
  });
}

// ---- work ----

std::vector<QueueId> DeadLetterService::run(Rng& rng, const HostEffects& effects) {
  std::vector<QueueId> resumed;
  if (rejected_publishes_.empty() && !has_work()) return resumed;
  for (broker::RejectedPublish& rejected : std::exchange(rejected_publishes_, {})) add_rejected(std::move(rejected));
  parts_->publisher.run(effects.queue_commands);
  for (const SourcePtr& source : parts_->changed.all()) parts_->turns.offer(source);
  parts_->turns.run(rng, effects);
  for (const SourcePtr& source : parts_->changed.take()) {
    if (source->orphans != nullptr)
      parts_->sources.end_orphan_batch(*source, parts_->step.now.instant_ms);
    else if (source->dead != nullptr)
      resumed.push_back(source->queue);
    if (source->orphans != nullptr) parts_->turns.offer(source);
  }
  return resumed;
}

bool DeadLetterService::has_work() const {
  const dead_letters::Step& step = parts_->step;
  const bool has_retries =
      parts_->publisher.deadline() <= step.now.instant_ms && !step.allowance.is_spent_for_retries();
  return !parts_->changed.empty() || has_retries || parts_->turns.has_work();
}

bool DeadLetterService::has_later_work() const { return parts_->turns.has_later_work(); }

Instant DeadLetterService::deadline() const { return std::min(parts_->publisher.deadline(), parts_->turns.deadline()); }

// ---- reads ----

void DeadLetterService::request_read(QueueId queue) { parts_->wanting_reads.add(queue); }

void DeadLetterService::request_chunks(std::size_t bytes_ahead, std::vector<broker::ChunkRequest>& loads) {
  while (!parts_->wanting_reads.empty() && parts_->reading.size() < kReadingQueuesMax) {
    LocalQueue* queue = parts_->find(parts_->wanting_reads.take());
    // The end of its election makes a queue ask again.
    if (queue == nullptr || !queue->may_read()) continue;
    const std::size_t before = loads.size();
    queue->queue->take_chunk_requests(bytes_ahead, loads, true);
    if (loads.size() != before) parts_->reading.insert(queue->ref.id);
  }
}

void DeadLetterService::on_read_ended(QueueId queue) {
  parts_->reading.erase(queue);
  parts_->publisher.on_read_ended(queue);
}

std::size_t DeadLetterService::in_flight_bytes() const { return parts_->publisher.in_flight_bytes(); }
std::size_t DeadLetterService::record_bytes() const { return parts_->sources.record_bytes(); }
std::size_t DeadLetterService::orphan_bytes() const { return parts_->sources.orphan_bytes(); }

}  // namespace warren::shard
