// The dead messages of a classic queue: it gives them to the caller at once, or keeps them until their dead letters are
// confirmed.
#include <utility>

#include "broker/queue/types/classic_queue.hpp"

namespace warren::broker {
namespace {

// A length limit must hold even while the target queues accept nothing. Beyond these numbers of waiting messages and
// bytes, the queue publishes surplus messages without waiting for confirms.
constexpr std::size_t kDeadOverLimitMax = 10'000;
constexpr std::uint64_t kDeadOverLimitBytesMax = 64 << 20;

}  // namespace

void ClassicQueue::discard(QueuedMessage queued, DeathReason reason, QueueEffects& effects) {
  const bool awaits_confirm = awaits_dead_letter_confirm(queued, reason);
  effects.count_dead(reason, awaits_confirm     ? DeadLetterStrategy::at_least_once
                             : has_dead_letter_ ? DeadLetterStrategy::at_most_once
                                                : DeadLetterStrategy::disabled);
  if (awaits_confirm) return messages_.add_dead(std::move(queued), reason);
  messages_.remove(queued);
  if (has_dead_letter_) effects.dead_letters.push_back({std::move(queued.message), messages_.ref().id, reason});
}

void ClassicQueue::reject(QueuedMessage queued, QueueEffects& effects) {
  if (messages_.has_rejected()) return messages_.add_rejected(std::move(queued));
  discard(std::move(queued), DeathReason::rejected, effects);
}

void ClassicQueue::nack(const Enqueue& enqueue) {
  confirms_.reject(enqueue);
  if (enqueue.is_numbered()) messages_.track_senders().on_rejected(enqueue);
}

void ClassicQueue::reject_publish(Enqueue& enqueue, QueueEffects& effects) {
  nack(enqueue);
  if (!has_dead_letter_ || !limits_->dead_letters_rejected()) return;
  effects.count_dead(DeathReason::maxlen, DeadLetterStrategy::at_most_once);
  effects.dead_letters.push_back({std::move(enqueue.message), messages_.ref().id, DeathReason::maxlen});
}

bool ClassicQueue::awaits_dead_letter_confirm(const QueuedMessage& queued, DeathReason reason) {
  if (!has_dead_letter_ || !confirms_dead_letters_ || !messages_.needs_wal(*queued.message)) return false;
  const DeadMessages* dead = messages_.dead();
  return reason != DeathReason::maxlen || dead == nullptr ||
         (dead->waiting() < kDeadOverLimitMax && dead->waiting_bytes() < kDeadOverLimitBytesMax);
}

void ClassicQueue::send_dead_letters(QueueEffects& effects) {
  DeadMessages* all = messages_.dead();
  if (all == nullptr) return;
  effects.has_blocked_dead_letters = effects.dead_letters_full && all->waiting() != 0;
  if (effects.dead_letters_full) return;
  while (const DeadMessage* dead = all->send()) {
    const QueuedMessage& queued = dead->queued;
    const bool repeated = messages_.may_be_repeated(queued);
    messages_.record_delivered(queued);
    effects.events.emplace_back(SessionRef{kDeadLetterSession, {}, 0},
                                Delivery{queued.message,
                                         messages_.ref(),
                                         queued.position,
                                         ChannelRef{0, static_cast<ChannelNumber>(dead->reason)},
                                         {},
                                         repeated});
  }
}

void ClassicQueue::confirm_dead(const Ack& ack, QueueEffects& effects) {
  const std::size_t before = messages_.unconfirmed_dead();
  messages_.confirm_dead(ack.first, ack.last);
  if (effects.host_counts != nullptr) effects.host_counts->dead_confirmed += before - messages_.unconfirmed_dead();
}

// The dead-letter session is responsible for the messages that it was sent. The others are published once, without
// waiting for confirms.
void ClassicQueue::release_dead(QueueEffects& effects) {
  if (messages_.dead() == nullptr || !has_dead_letter_) return;
  messages_.dead()->take_waiting([&](DeadMessage&& dead) {
    if (dead.queued.message)
      effects.dead_letters.push_back({std::move(dead.queued.message), messages_.ref().id, dead.reason});
  });
}

}  // namespace warren::broker
