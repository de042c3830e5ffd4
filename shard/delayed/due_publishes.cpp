// How DeadLetterPublisher publishes the due messages of delayed queues.
#include <utility>

#include "broker/catalog/assignment/partitions.hpp"
#include "shard/queues/dead_letter_publisher.hpp"

namespace warren::shard {

DeadLetterAttempt DeadLetterPublisher::publish_delayed(const broker::Delivery& held,
                                                       const broker::QueueDefinition& source, Instant now, Rng& rng,
                                                       DeadLetterEffects effects) {
  Letter letter{held.queue, held.position, held.channel};
  const broker::Exchange* exchange = catalog_.find_exchange(source.vhost, source.name);
  // A ram node knows its queues before their exchanges.
  if (exchange == nullptr) {
    ack(letter, effects.queue_commands, broker::AckOutcome::requeued);
    return {};
  }
  const broker::DueMessage due = broker::make_due(*held.message);
  const std::optional<Route> found = route(due, *exchange, rng, effects);
  const DeadLetterAttempt attempt = begin_publish(found, effects);
  if (attempt.outcome != DeadLetterAttempt::Outcome::done) return attempt;
  if (found->queues.empty()) {
    ack(letter, effects.queue_commands, broker::AckOutcome::rejected);
    return {};
  }
  letter.message = due.message;
  letter.route = catalog_.route_basis(now);
  letter.unconfirmed = static_cast<std::uint32_t>(found->queues.size());
  letter.due = Due{due.waited_ms};
  const LetterId id = ++last_letter_;
  letters_.emplace(id, std::move(letter));
  for (const broker::QueueDefinition* to : found->queues)
    if (const auto backlog = backlogs_.find(to->ref.id);
        backlog != backlogs_.end() && !backlog->second.deferred.empty())
      defer(to->ref.id, id, held.redelivered, now);
    else
      send(id, *to, held.redelivered, now, effects.queue_commands);
  return {};
}

std::optional<DeadLetterPublisher::Route> DeadLetterPublisher::route(const broker::DueMessage& due,
                                                                     const broker::Exchange& exchange, Rng& rng,
                                                                     DeadLetterEffects effects) {
  Route found{due.message};
  for (const QueueId id : due.only_to)
    if (const broker::QueueDefinition* queue = catalog_.queue(id); queue && queue->vhost == exchange.definition.vhost)
      found.queues.push_back(&broker::current_partition(catalog_, *queue, *due.message));
  if (!due.only_to.empty()) return found;
  const auto queues = effects.route.find(router_, exchange, due.message, due.keys, rng, effects.work);
  if (!queues) return std::nullopt;
  // A route that took several steps may have queues that were deleted meanwhile.
  for (const QueueRef& ref : *queues)
    if (const broker::QueueDefinition* queue = catalog_.queue(ref.id)) found.queues.push_back(queue);
  for (const ExchangeId history : router_.history_exchanges()) found.histories.push_back(history);
  return found;
}

// All refusing queues of a letter take the same way. Otherwise its retry would wait for the queue that keeps it here.
bool DeadLetterPublisher::leave_to_retry(QueueId target, LetterId id, bool repeated) {
  Letter& letter = letters_.at(id);
  if (!letter.due || letter.due->is_kept || target == letter.source.id) return false;
  Due& due = *letter.due;
  const std::size_t weight = broker::due_weight(*letter.message);
  if (due.refused.empty() && kept_weight_ + weight <= broker::kRefusedWeightMax) {
    due.is_kept = true;
    kept_weight_ += weight;
    return false;
  }
  due.refused.push_back(target);
  due.is_repeated |= repeated;
  if (--letter.unconfirmed == 0) schedule_retry(id);
  return true;
}

// The delayed queue becomes the last target, so the message is acked only when its retry is confirmed.
void DeadLetterPublisher::schedule_retry(LetterId id) {
  Letter& letter = letters_.at(id);
  letter.message = broker::make_retry(*letter.message, std::exchange(letter.due->refused, {}), letter.due->waited_ms);
  letter.unconfirmed = 1;
  retries_.push_back(id);
}

void DeadLetterPublisher::send_retries(Instant now, std::vector<broker::AddressedCommand>& queue_commands) {
  for (const LetterId id : std::exchange(retries_, {})) {
    const Letter& letter = letters_.at(id);
    if (const broker::QueueDefinition* source = catalog_.queue(letter.source.id); source && !letter.source_moved)
      send(id, *source, letter.due->is_repeated, now, queue_commands);
    else
      finish(id, false, queue_commands);
  }
}

}  // namespace warren::shard
