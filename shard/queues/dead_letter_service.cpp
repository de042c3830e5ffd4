#include "shard/queues/dead_letter_service.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "shard/queues/served_queue.hpp"

namespace warren::shard {
namespace {

using Outcome = DeadLetterAttempt::Outcome;

// The limit of DeadLetterLines::is_overflowing() and take_slow_surplus().
std::size_t waiting_dead_bytes_max(const Thresholds& thresholds) {
  return std::max(thresholds.dead_held_line_bytes, thresholds.unacked_bytes);
}

}  // namespace

LocalQueue* DeadLetterService::find(QueueId id) const {
  const std::unique_ptr<LocalQueue>* found = queues_.find(id);
  return found == nullptr ? nullptr : found->get();
}

void DeadLetterService::on_batch_ended(const LocalQueue& queue, const broker::QueueEffects& reported) {
  // A queue may still have dead messages when a policy has taken its dead-letter exchange away.
  const VhostId vhost = queue.dead_letters == nullptr ? VhostId() : queue.dead_letters->vhost;
  backlogs_.set(queue.ref.id, vhost, reported.dead_backlog_bytes);
  if (reported.has_blocked_dead_letters) blocked_[vhost].insert(queue.ref.id);
}

void DeadLetterService::on_source_left(QueueId queue) {
  backlogs_.set(queue, {}, 0);
  publisher_.on_source_left(queue);
}

void DeadLetterService::request_chunks(std::size_t bytes_ahead, std::vector<broker::ChunkRequest>& loads) {
  while (const std::optional<QueueId> id = reads_.take_turn()) {
    LocalQueue* hosted = find(*id);
    // The end of its election, or of its line, makes a queue ask again.
    if (hosted == nullptr || !hosted->may_read() || lines_.has_line(*id)) continue;
    if (hosted->dead_letters != nullptr && lines_.is_full(hosted->dead_letters->vhost)) {
      blocked_[hosted->dead_letters->vhost].insert(*id);
      continue;
    }
    const std::size_t before = loads.size();
    hosted->queue->take_chunk_requests(bytes_ahead, loads, true);
    if (loads.size() != before) reads_.begin_read(*id);
  }
}

void DeadLetterService::unblock() {
  std::erase_if(blocked_, [this](const auto& entry) {
    const auto& [vhost, queues] = entry;
    if (is_full(vhost)) return false;
    for (const QueueId id : queues) resumed_.push_back({id});
    return true;
  });
}

void DeadLetterService::publish(const broker::Delivery& dead, const Now& now, Rng& rng, const HostEffects& effects) {
  const LocalQueue* hosted = find(dead.queue.id);
  if (hosted == nullptr) return;
  const broker::QueueDefinition* queue = catalog_.queue(dead.queue.id);
  admit({dead, queue == nullptr ? VhostId() : queue->vhost, hosted->dead_letters}, now, rng, effects);
}

std::vector<DeadLetterService::Resumed> DeadLetterService::end_batch(const Now& now, Rng& rng,
                                                                     const HostEffects& effects) {
  for (broker::DeadLetter& letter : std::exchange(at_most_once_, {})) {
    const LocalQueue* hosted = find(letter.queue);
    if (hosted == nullptr || hosted->dead_letters == nullptr)
      removals_.record(removal_reason(letter.reason), letter.queue);
    else
      admit({std::move(letter), hosted->dead_letters->vhost, hosted->dead_letters}, now, rng, effects);
  }
  while (std::optional<DeadLetterLines::Dead> dead = lines_.take_next()) {
    const QueueId source = dead->queue();
    take_quick_turn(*std::move(dead), now, rng, effects);
    continue_after_line(source);
  }
  continue_slow_route(now, rng, effects);
  if (publisher_.has_source_requests())
    publisher_.ask_sources([this](const auto& request) { return ask_source(request); });
  unblock();
  return std::exchange(resumed_, {});
}

bool DeadLetterService::ask_source(const DeadLetterPublisher::SourceRequest& request) {
  LocalQueue* hosted = find(request.source.id);
  if (hosted == nullptr || hosted->ref != request.source) return false;
  resumed_.push_back({hosted->ref.id});
  if (request.kind == DeadLetterPublisher::SourceRequest::Kind::recall)
    return hosted->queue->recall_dead(request.position);
  // A message that is set aside ends with its queue. So the publisher keeps those of a queue that may end at any time.
  return !hosted->is_exclusive && !deletions_.contains(hosted->ref.id) &&
         hosted->queue->set_dead_aside(request.position);
}

// While a queue has a line, it reads no dead messages, and may keep those that need no confirm.
void DeadLetterService::continue_after_line(QueueId source) {
  if (!lines_.has_line(source)) resumed_.push_back({source, true});
}

void DeadLetterService::admit(DeadLetterLines::Dead dead, const Now& now, Rng& rng, const HostEffects& effects) {
  if (!lines_.may_pass(dead))
    lines_.add(std::move(dead));
  else
    take_quick_turn(std::move(dead), now, rng, effects);
}

void DeadLetterService::take_quick_turn(DeadLetterLines::Dead dead, const Now& now, Rng& rng,
                                        const HostEffects& effects) {
  broker::ResumableRoute route;
  const DeadLetterAttempt attempt = try_publish(dead, route, now, rng, effects);
  switch (attempt.outcome) {
    case Outcome::done: return;
    case Outcome::searching: return lines_.put_back(std::move(dead));
    case Outcome::held: return lines_.hold(std::move(dead), attempt.busy_target);
  }
}

void DeadLetterService::continue_slow_route(const Now& now, Rng& rng, const HostEffects& effects) {
  const std::optional<DeadLetterLines::SlowTurn> turn = lines_.begin_slow_turn();
  if (!turn) return;
  const DeadLetterAttempt attempt = try_publish(turn->dead, turn->route, now, rng, effects);
  if (attempt.outcome != Outcome::searching) {
    DeadLetterLines::Dead dead = lines_.end_slow_route();
    const QueueId source = dead.queue();
    if (attempt.outcome == Outcome::held) lines_.hold(std::move(dead), attempt.busy_target);
    continue_after_line(source);
    return;
  }
  for (const DeadLetterLines::Dead& dead : lines_.take_slow_surplus(waiting_dead_bytes_max(thresholds_))) {
    removals_.record(broker::RemovalReason::dead_letter_unconfirmed, dead.queue());
    continue_after_line(dead.queue());
  }
}

DeadLetterAttempt DeadLetterService::try_publish(const DeadLetterLines::Dead& dead, broker::ResumableRoute& route,
                                                 const Now& now, Rng& rng, const HostEffects& effects) {
  const ServedQueue served(catalog_, dead.queue());
  const std::size_t before = effects.queue_commands.size();
  WorkBudget work;
  work.refill(thresholds_.route_units);
  DeadLetterEffects out{effects.queue_commands, effects.history, route, work};
  out.is_busy = lines_.busy_targets_for(dead);
  DeadLetterAttempt attempt;
  if (const auto* letter = std::get_if<broker::DeadLetter>(&dead.event)) {
    out.is_overflowing = lines_.is_overflowing(dead.vhost, waiting_dead_bytes_max(thresholds_));
    attempt = publisher_.publish_at_most_once(*letter, *dead.source, now, rng, out);
  } else {
    // A queue that has a new owner or a new epoch sends the message again. A deleted one cannot.
    const auto& kept = std::get<broker::Delivery>(dead.event);
    if (const LocalQueue* hosted = find(kept.queue.id); hosted != nullptr && hosted->ref == kept.queue)
      attempt = publisher_.publish_at_least_once(kept, hosted->dead_letters, now, rng, out);
    else if (dead.source != nullptr && catalog_.queue(kept.queue.id) == nullptr)
      attempt = publisher_.publish_at_least_once(kept, dead.source, now, rng, out);
  }
  lines_.pay(dead.message(), thresholds_.route_units - work.units_left(), effects.queue_commands.size() - before);
  return attempt;
}

}  // namespace warren::shard
