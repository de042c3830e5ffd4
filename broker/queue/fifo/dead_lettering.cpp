#include "broker/queue/fifo/dead_lettering.hpp"

#include <utility>

namespace warren::broker {

void DeadLettering::discard(FifoMessages& messages, QueuedMessage queued, DeathReason reason,
                            QueueEffects& effects) const {
  count(messages, reason, messages.needs_wal(*queued.message), effects);
  if (!has_target_) return messages.remove(queued);
  const Priority priority = messages.priority_of(queued);
  const std::size_t body_bytes = queued.message->body_bytes();
  messages.add_dead(priority, std::move(queued), body_bytes, reason);
}

void DeadLettering::reject_paged(FifoMessages& messages, const UnackedMessage& rejected, QueueEffects& effects) const {
  count(messages, DeathReason::rejected, messages.is_durable(), effects);
  if (!has_target_) return messages.remove_paged(rejected.priority, rejected.queued.position);
  messages.add_dead(rejected.priority, {{}, rejected.queued.position, 1}, rejected.body_bytes, DeathReason::rejected);
}

void DeadLettering::count(const FifoMessages& messages, DeathReason reason, bool is_stored,
                          QueueEffects& effects) const {
  using enum DeadLetterStrategy;
  if (has_target_) return effects.count_dead(reason, is_confirmed_ && is_stored ? at_least_once : at_most_once);
  effects.count_dead(reason, disabled);
  effects.record_removal(removal_reason(reason), messages.ref().id);
}

}  // namespace warren::broker
