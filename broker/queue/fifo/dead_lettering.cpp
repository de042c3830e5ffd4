#include "broker/queue/fifo/dead_lettering.hpp"

#include <utility>
#include <vector>

namespace warren::broker {
namespace {

// A length limit must hold even while the target queues accept nothing. Beyond these numbers of waiting messages and
// bytes, the queue publishes surplus messages without waiting for confirms. So it does while DeadMessages::is_full().
constexpr std::size_t kDeadOverLimitMax = 10'000;
constexpr std::uint64_t kDeadOverLimitBytesMax = 64 << 20;

void deliver_dead(const FifoMessages& messages, const DeadMessage& dead, ConsumerId consumer, bool is_repeated,
                  QueueEffects& effects) {
  const ChannelRef reason{0, static_cast<ChannelNumber>(dead.reason)};
  effects.events.emplace_back(
      SessionRef{kDeadLetterSession, {}, 0},
      Delivery{dead.queued.message, messages.ref(), dead.queued.position, reason, consumer, is_repeated});
}

}  // namespace

void DeadLettering::discard(FifoMessages& messages, QueuedMessage queued, DeathReason reason,
                            QueueEffects& effects) const {
  const bool needs_confirm = is_confirmed_ && messages.needs_wal(*queued.message);
  const bool is_kept = must_keep(messages, queued, reason, needs_confirm, effects);
  effects.count_dead(reason, is_kept && needs_confirm ? DeadLetterStrategy::at_least_once
                             : has_target_            ? DeadLetterStrategy::at_most_once
                                                      : DeadLetterStrategy::disabled);
  if (is_kept) return messages.add_dead(std::move(queued), reason, needs_confirm);
  messages.remove(queued);
  if (has_target_)
    effects.dead_letters.push_back({std::move(queued.message), messages.ref().id, reason});
  else
    effects.record_removal(removal_reason(reason), messages.ref().id);
}

void DeadLettering::reject(FifoMessages& messages, QueuedMessage queued, QueueEffects& effects) const {
  if (messages.has_rejected()) return messages.add_rejected(std::move(queued));
  discard(messages, std::move(queued), DeathReason::rejected, effects);
}

bool DeadLettering::must_keep(const FifoMessages& messages, const QueuedMessage& queued, DeathReason reason,
                              bool needs_confirm, const QueueEffects& effects) const {
  if (!has_target_) return false;
  if (effects.dead_letters_held) return true;
  const DeadMessages* dead = messages.dead();
  const bool would_overtake = dead != nullptr && dead->has_held();
  if (!needs_confirm && !would_overtake) return false;
  // A backlog from before the limit cannot grow, so all of it is kept.
  return reason != DeathReason::maxlen || dead == nullptr || messages.precedes_limits(queued.position) ||
         (dead->backlog() < kDeadOverLimitMax && dead->backlog_bytes() < kDeadOverLimitBytesMax && !dead->is_full());
}

void DeadLettering::send(FifoMessages& messages, Instant now, QueueEffects& effects) const {
  DeadMessages* all = messages.dead();
  if (all == nullptr) return;
  all->set_shard_full(effects.dead_backlog_full);
  // The dead-letter session limits its recalls itself, and needs them to free its own memory.
  while (const DeadMessage* dead = all->next_recalled()) deliver_dead(messages, *dead, kRecalledDead, true, effects);
  send_waiting(messages, now, effects);
  if (messages.dead() != nullptr) effects.dead_backlog_bytes = messages.dead()->record_bytes();
}

void DeadLettering::send_waiting(FifoMessages& messages, Instant now, QueueEffects& effects) {
  DeadMessages* all = messages.dead();
  effects.has_blocked_dead_letters = effects.dead_letters_full && all->waiting() != 0;
  if (effects.dead_letters_full) return all->postpone_retry(now);
  // The end of the shard's line makes the queue continue.
  if (effects.dead_letters_held && all->has_held()) return all->postpone_retry(now);
  const auto next = [&] {
    const DeadMessage* again = all->send_again(now);
    return again == nullptr ? all->send() : again;
  };
  std::vector<Position> released;
  // Until they are removed below, the released messages count as sent, which limits their number.
  while (const DeadMessage* dead = next()) {
    const QueuedMessage& queued = dead->queued;
    if (!dead->needs_confirm) {
      effects.dead_letters.push_back({queued.message, messages.ref().id, dead->reason});
      released.push_back(queued.position);
      continue;
    }
    const bool repeated = messages.may_be_repeated(queued);
    messages.record_delivered(queued);
    deliver_dead(messages, *dead, {}, repeated, effects);
  }
  // No confirm will come for them, so the queue must ask for its next turn.
  effects.has_blocked_dead_letters = !released.empty() && all->waiting() != 0;
  for (const Position position : released) messages.confirm_dead(position, position);
}

void DeadLettering::on_ack(FifoMessages& messages, const Ack& ack, Instant now, QueueEffects& effects) const {
  if (messages.dead() == nullptr) return;
  if (ack.outcome == AckOutcome::undelivered) return messages.dead()->on_unroutable(ack.first, ack.last, now);
  const std::size_t before = messages.unconfirmed_dead();
  messages.confirm_dead(ack.first, ack.last);
  if (effects.host_counts != nullptr) effects.host_counts->dead_confirmed += before - messages.unconfirmed_dead();
}

bool DeadLettering::is_behind(const FifoMessages& messages) const {
  if (!has_target_) return false;
  const DeadMessages* dead = messages.dead();
  const bool lacks_route = dead != nullptr && dead->retry_at() != kNever;
  if (lacks_route) return false;
  if (messages.has_rejected() || (dead != nullptr && dead->backlog() != 0)) return true;
  for (std::size_t number = 0; number < messages.ready().level_count(); ++number)
    if (const PriorityLevel& level = messages.ready().level(static_cast<Level>(number));
        level.hides_deadline() && !level.is_evicted())
      return true;
  return false;
}

// The dead-letter session is responsible for the messages that it was sent. The others are published once, without
// waiting for confirms.
void DeadLettering::release(FifoMessages& messages, QueueEffects& effects) const {
  if (messages.dead() == nullptr || !has_target_) return;
  messages.dead()->take_waiting([&](DeadMessage&& dead) {
    if (dead.queued.message)
      effects.dead_letters.push_back({std::move(dead.queued.message), messages.ref().id, dead.reason});
  });
}

}  // namespace warren::broker
