// Passes the dead messages of the queues to the DeadLetterPublisher, at the pace of the DeadLetterLines.
#include <algorithm>
#include <utility>
#include <variant>

#include "shard/queues/queue_host.hpp"

namespace warren::shard {
namespace {

using Outcome = DeadLetterAttempt::Outcome;

// The limit of DeadLetterLines::is_overflowing() and take_slow_surplus().
std::size_t waiting_dead_bytes_max(const Thresholds& thresholds) {
  return std::max(thresholds.dead_held_line_bytes, thresholds.unacked_bytes);
}

}  // namespace

bool QueueHost::has_too_many_dead(VhostId vhost) const {
  return dead_letter_publisher_.is_full(vhost) || dead_letter_lines_.is_full(vhost);
}

void QueueHost::unblock_dead_letters() {
  std::erase_if(blocked_dead_letters_, [this](const auto& entry) {
    const auto& [vhost, queues] = entry;
    if (has_too_many_dead(vhost)) return false;
    for (const QueueId id : queues)
      if (LocalQueue* hosted = find(id)) mark_dirty(*hosted);
    return true;
  });
}

void QueueHost::publish_dead_letter(const broker::Delivery& dead, const Now& now, Rng& rng, HostEffects effects) {
  const LocalQueue* hosted = find(dead.queue.id);
  if (hosted == nullptr) return;
  const broker::QueueDefinition* queue = catalog_.queue(dead.queue.id);
  admit_dead({dead, queue == nullptr ? VhostId() : queue->vhost, hosted->dead_letters}, now, rng, effects);
}

void QueueHost::publish_dead_letters(const Now& now, Rng& rng, const HostEffects& effects) {
  for (broker::DeadLetter& letter : std::exchange(at_most_once_dead_letters_, {})) {
    const LocalQueue* hosted = find(letter.queue);
    if (hosted == nullptr || hosted->dead_letters == nullptr)
      removals_.record(removal_reason(letter.reason), letter.queue);
    else
      admit_dead({std::move(letter), hosted->dead_letters->vhost, hosted->dead_letters}, now, rng, effects);
  }
  while (std::optional<DeadLetterLines::Dead> dead = dead_letter_lines_.take_next()) {
    const QueueId source = dead->queue();
    take_quick_turn(*std::move(dead), now, rng, effects);
    continue_after_line(source);
  }
  continue_slow_route(now, rng, effects);
  if (dead_letter_publisher_.has_source_requests())
    dead_letter_publisher_.ask_sources([this](const auto& request) { return ask_source(request); });
  unblock_dead_letters();
}

bool QueueHost::ask_source(const DeadLetterPublisher::SourceRequest& request) {
  LocalQueue* hosted = find(request.source.id);
  if (hosted == nullptr || hosted->ref != request.source) return false;
  mark_dirty(*hosted);
  if (request.kind == DeadLetterPublisher::SourceRequest::Kind::recall)
    return hosted->queue->recall_dead(request.position);
  // A message that is set aside ends with its queue. So the publisher keeps those of a queue that may end at any time.
  return !hosted->is_exclusive && !deletions_.contains(hosted->ref.id) &&
         hosted->queue->set_dead_aside(request.position);
}

// While a queue has a line, it reads no dead messages, and may keep those that need no confirm.
void QueueHost::continue_after_line(QueueId source) {
  if (dead_letter_lines_.has_line(source)) return;
  may_need_chunks_.push_back(source);
  if (LocalQueue* hosted = find(source)) mark_dirty(*hosted);
}

void QueueHost::admit_dead(DeadLetterLines::Dead dead, const Now& now, Rng& rng, const HostEffects& effects) {
  if (!dead_letter_lines_.may_pass(dead))
    dead_letter_lines_.add(std::move(dead));
  else
    take_quick_turn(std::move(dead), now, rng, effects);
}

void QueueHost::take_quick_turn(DeadLetterLines::Dead dead, const Now& now, Rng& rng, const HostEffects& effects) {
  broker::ResumableRoute route;
  const DeadLetterAttempt attempt = try_publish(dead, route, now, rng, effects);
  switch (attempt.outcome) {
    case Outcome::done: return;
    case Outcome::searching: return dead_letter_lines_.put_back(std::move(dead));
    case Outcome::held: return dead_letter_lines_.hold(std::move(dead), attempt.busy_target);
  }
}

void QueueHost::continue_slow_route(const Now& now, Rng& rng, const HostEffects& effects) {
  const std::optional<DeadLetterLines::SlowTurn> turn = dead_letter_lines_.begin_slow_turn();
  if (!turn) return;
  const DeadLetterAttempt attempt = try_publish(turn->dead, turn->route, now, rng, effects);
  if (attempt.outcome != Outcome::searching) {
    DeadLetterLines::Dead dead = dead_letter_lines_.end_slow_route();
    const QueueId source = dead.queue();
    if (attempt.outcome == Outcome::held) dead_letter_lines_.hold(std::move(dead), attempt.busy_target);
    continue_after_line(source);
    return;
  }
  for (const DeadLetterLines::Dead& dead : dead_letter_lines_.take_slow_surplus(waiting_dead_bytes_max(thresholds_))) {
    removals_.record(broker::RemovalReason::dead_letter_unconfirmed, dead.queue());
    continue_after_line(dead.queue());
  }
}

DeadLetterAttempt QueueHost::try_publish(const DeadLetterLines::Dead& dead, broker::ResumableRoute& route,
                                         const Now& now, Rng& rng, const HostEffects& effects) {
  const ServedQueue served(catalog_, dead.queue());
  const std::size_t before = effects.queue_commands.size();
  WorkBudget work;
  work.refill(thresholds_.route_units);
  DeadLetterEffects out{effects.queue_commands, effects.history, route, work};
  out.is_busy = dead_letter_lines_.busy_targets_for(dead);
  DeadLetterAttempt attempt;
  if (const auto* letter = std::get_if<broker::DeadLetter>(&dead.event)) {
    out.is_overflowing = dead_letter_lines_.is_overflowing(dead.vhost, waiting_dead_bytes_max(thresholds_));
    attempt = dead_letter_publisher_.publish_at_most_once(*letter, *dead.source, now, rng, out);
  } else {
    // A queue that has a new owner or a new epoch sends the message again. A deleted one cannot.
    const auto& kept = std::get<broker::Delivery>(dead.event);
    if (const LocalQueue* hosted = find(kept.queue.id); hosted != nullptr && hosted->ref == kept.queue)
      attempt = dead_letter_publisher_.publish_at_least_once(kept, hosted->dead_letters, now, rng, out);
    else if (dead.source != nullptr && catalog_.queue(kept.queue.id) == nullptr)
      attempt = dead_letter_publisher_.publish_at_least_once(kept, dead.source, now, rng, out);
  }
  dead_letter_lines_.pay(dead.message(), thresholds_.route_units - work.units_left(),
                         effects.queue_commands.size() - before);
  return attempt;
}

}  // namespace warren::shard
