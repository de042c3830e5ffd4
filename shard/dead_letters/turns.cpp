#include "shard/dead_letters/turns.hpp"

#include <algorithm>
#include <utility>

#include "broker/queue/dead_letter.hpp"
#include "shard/queues/served_queue.hpp"

namespace warren::shard::dead_letters {
namespace {

using broker::DeadMessages;
using broker::RemovalReason;

// While the shard is congested, only queues with at most this much waiting get turns.
constexpr std::size_t kFewBytes = 64 << 10;
constexpr Instant kUnroutableRetry_ms = 2000;
// Each retry reads and routes all unroutable messages, so the delay grows by a millisecond for this many.
constexpr std::size_t kUnroutablePerMillisecond = 10;
// A ram node knows its delayed queues a moment before their exchanges.
constexpr Instant kExchangeRetry_ms = 100;
constexpr std::uint64_t kTurnUnits = 50;

}  // namespace

void Turns::begin_step() {
  had_slow_turn_ = false;
  if (parts_.step.conditions.is_congested) return;
  for (const SourcePtr& source : std::exchange(postponed_, {})) {
    source->has_turn = false;
    offer(source);
  }
}

bool Turns::can_route(const Source& source) {
  return source.dead != nullptr && !source.is_at_rest && source.dead->can_take_waiting() &&
         DeadLetterPublisher::has_credit(source) && !Sources::has_too_many_parked(source);
}

void Turns::offer(const SourcePtr& source) {
  if (source->dead == nullptr) return;
  if (source->dead->parked_for(DeadMessages::kNoRoute) != 0 && !std::exchange(source->has_timer, true)) {
    const Instant delay_ms = kUnroutableRetry_ms + static_cast<Instant>(source->retried / kUnroutablePerMillisecond);
    source->unroutable_in = parts_.catalog.revision();
    retries_.emplace(parts_.step.now.instant_ms + (source->is_delayed ? kExchangeRetry_ms : delay_ms), source);
  }
  if (source->has_turn || !can_route(*source)) return;
  source->has_turn = true;
  sources_[source->vhost].push_back(source);
  if (!without_credit_.contains(source->vhost)) with_turns_.add(source->vhost);
}

bool Turns::has_work() const {
  if (parts_.step.allowance.is_spent()) return false;
  return !with_turns_.empty() || (has_slow_turns() && !had_slow_turn_) || deadline() <= parts_.step.now.instant_ms;
}

void Turns::retry_unroutable() {
  while (deadline() <= parts_.step.now.instant_ms) {
    const SourcePtr source = std::move(retries_.extract(retries_.begin()).mapped());
    source->has_timer = false;
    source->unroutable_in.reset();
    if (source->dead == nullptr) continue;
    source->retried = source->dead->parked_for(DeadMessages::kNoRoute);
    source->dead->retry_unroutable();
    parts_.changed.add(source);
    offer(source);
  }
}

// The definitions have changed, and a later message has a route, so the unroutable ones probably have one too. They
// must go first. This happens at most once between two regular retries, however often definitions change.
bool Turns::retry_early(Source& source) const {
  if (!source.unroutable_in || *source.unroutable_in == parts_.catalog.revision()) return false;
  source.unroutable_in.reset();
  source.dead->retry_unroutable();
  return true;
}

void Turns::run(Rng& rng, const HostEffects& effects) {
  retry_unroutable();
  std::erase_if(without_credit_, [this](VhostId vhost) {
    const bool has_credit = parts_.publisher.has_credit(vhost);
    if (has_credit) with_turns_.add(vhost);
    return has_credit;
  });
  // First, because quick routes may use up the allowance of every step.
  if (has_slow_turns() && !parts_.step.allowance.is_spent() && !std::exchange(had_slow_turn_, true))
    take_slow_turn(rng, effects);
  while (!with_turns_.empty() && !parts_.step.allowance.is_spent()) {
    const auto waiting = sources_.find(with_turns_.take());
    if (!parts_.publisher.has_credit(waiting->first)) {
      without_credit_.insert(waiting->first);
      continue;
    }
    SourcePtr source = waiting->second.pop_front();
    if (take_turn(source, false, rng, effects)) waiting->second.push_back(std::move(source));
    if (waiting->second.empty())
      sources_.erase(waiting);
    else
      with_turns_.add(waiting->first);
  }
}

bool Turns::take_turn(const SourcePtr& source, bool is_slow_turn, Rng& rng, const HostEffects& effects) {
  parts_.step.allowance.spend(kTurnUnits);
  if (!can_route(*source)) return source->has_turn = false;
  DeadMessages& dead = *source->dead;
  const DeadMessages::Next next = dead.next();
  if (next.is_paged_out) {
    parts_.wanting_reads.add(source->queue);
    return source->has_turn = false;
  }
  if (!next.message) {
    dead.end_claim(dead.take().position, DeadMessages::Outcome::other);
    parts_.changed.add(source);
    return true;
  }
  if (parts_.step.conditions.is_congested && dead.waiting() * next.message->footprint_bytes() > kFewBytes) {
    postponed_.push_back(source);
    return false;
  }
  broker::ResumableRoute progress;
  if (std::optional<RoutedDeadLetter> routed = route(*source, next.reason, *next.message, progress, rng)) {
    source->is_slow = false;
    if (routed->targets.empty() || !retry_early(*source))
      publish(source, dead.take(), *next.message, *std::move(routed), effects);
    return true;
  }
  source->is_slow = true;
  SlowVhost& slow = slow_[source->vhost];
  if (is_slow_turn || (!slow.route && slow.sources.empty()))
    slow.route = SlowRoute{source, dead.take(), next.message, std::move(progress)};
  else
    slow.sources.push_back(source);
  return false;
}

void Turns::take_slow_turn(Rng& rng, const HostEffects& effects) {
  auto at = slow_.upper_bound(last_slow_turn_);
  if (at == slow_.end()) at = slow_.begin();
  last_slow_turn_ = at->first;
  SlowVhost& slow = at->second;
  const SourcePtr source = slow.route ? slow.route->source : slow.sources.pop_front();
  const bool is_done = slow.route ? continue_route(*slow.route, rng, effects) : take_turn(source, true, rng, effects);
  if (is_done) {
    slow.route.reset();
    source->has_turn = false;
    offer(source);
  }
  if (!slow.route && slow.sources.empty()) slow_.erase(at);
}

bool Turns::continue_route(SlowRoute& slow, Rng& rng, const HostEffects& effects) {
  Source& source = *slow.source;
  if (source.dead == nullptr) return true;
  std::optional<RoutedDeadLetter> routed = route(source, slow.dead.reason, *slow.message, slow.progress, rng);
  if (routed) publish(slow.source, slow.dead, *slow.message, *std::move(routed), effects);
  return routed.has_value();
}

std::optional<RoutedDeadLetter> Turns::route(const Source& source, broker::DeathReason reason,
                                             const broker::Message& message, broker::ResumableRoute& progress,
                                             Rng& rng) {
  const ServedQueue served(parts_.catalog, source.queue);
  WorkBudget work;
  work.refill(parts_.thresholds.route_units);
  std::optional<RoutedDeadLetter> routed =
      parts_.router.route(source, reason, message, progress, parts_.step.now, rng, work);
  const auto route_units = static_cast<std::uint64_t>(parts_.thresholds.route_units - work.units_left());
  parts_.step.allowance.spend(broker::dead_letter_units(message) + route_units);
  return routed;
}

void Turns::publish(const SourcePtr& source, broker::DeadMessage dead, const broker::Message& message,
                    RoutedDeadLetter routed, const HostEffects& effects) {
  parts_.changed.add(source);
  for (const ExchangeId history : routed.histories) effects.history.push_back({history, routed.dead_letter});
  const bool is_confirmed = needs_confirm(*source, message);
  // A cycle ends only when a dead letter returns to a queue in which it has died. Among n queues that takes n! of them.
  const bool may_multiply = !is_confirmed && message.traits().recent_deaths != 0 && routed.targets.size() > 1;
  if (may_multiply && parts_.sources.has_too_many_recurring(source->vhost))
    routed.cycles += std::exchange(routed.targets, {}).size();
  const RemovalReason unroutable =
      source->is_delayed ? RemovalReason::delayed_unroutable : RemovalReason::dead_letter_unroutable;
  const RemovalReason reason = routed.cycles != 0 ? RemovalReason::dead_letter_cycle : unroutable;
  if (routed.targets.empty() && is_confirmed &&
      parts_.router.must_keep_unroutable(*source, parts_.step.now.instant_ms)) {
    if (!source->is_delayed) parts_.removals.record_kept(reason, source->queue);
    return source->dead->park(dead, DeadMessages::kNoRoute);
  }
  if (routed.cycles != 0 || routed.targets.empty())
    parts_.removals.record(reason, source->queue, std::max<std::size_t>(routed.cycles, 1));
  if (routed.targets.empty()) return source->dead->end_claim(dead.position, DeadMessages::Outcome::unroutable);
  dead.is_shared = routed.targets.size() > 1;
  source->dead->add_claims(dead.position, routed.targets.size() - 1);
  for (const broker::QueueDefinition* target : routed.targets)
    parts_.publisher.publish(source, dead, routed.dead_letter, is_confirmed, *target, effects.queue_commands);
}

}  // namespace warren::shard::dead_letters
