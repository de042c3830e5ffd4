// The commands of a FIFO queue, and deliveries to its consumers.
#include <algorithm>
#include <utility>
#include <vector>

#include "amqp/properties.hpp"
#include "base/work_budget.hpp"
#include "broker/queue/dead_letter.hpp"
#include "broker/queue/fifo/fifo_queue.hpp"

namespace warren::broker {
namespace {

std::uint32_t as_count(std::size_t size) { return static_cast<std::uint32_t>(size); }

}  // namespace

// ---- publishes ----

void FifoQueue::on(Enqueue& enqueue, const Now& now, QueueEffects& effects) {
  if (enqueue.is_numbered() &&
      !confirms_.admit(enqueue, messages_.track_senders(), messages_.ref(), messages_.is_durable(), effects))
    return;
  if (!every_rule(&DeliveryRule::admit, enqueue)) return nack(enqueue);
  std::optional<DeduplicationKey> key;
  if (deduplicator_ != nullptr) [[unlikely]] {
    const Deduplicator::Verdict verdict = deduplicate(enqueue, now, effects);
    if (verdict.is_duplicate) return;
    key = verdict.key;
  }
  const Admission admission = limits_ == nullptr ? Admission::accepted : check_limits(enqueue, now, effects);
  if (admission == Admission::rejected) return;
  const bool is_dead_lettered = admission == Admission::dead_lettered;
  const std::int64_t ttl_ms = limits_ == nullptr ? kUnlimited : limits_->message_ttl_ms();
  const Instant deadline = message_deadline(*enqueue.message, ttl_ms, now.instant_ms);
  if (consumers_ != nullptr) consumers_->begin_deliveries(now.instant_ms);
  QueueConsumer* const consumer = is_dead_lettered ? nullptr : find_waiting_consumer(effects);
  // A no-ack delivery is final, so the message needs neither the WAL nor a mirror, unless a majority must agree or
  // its key must be remembered.
  const bool is_final = consumer != nullptr && consumer->no_ack && effects.majority == Majority::not_needed && !key;
  const bool is_recorded = (messages_.needs_wal(*enqueue.message) || messages_.is_mirrored()) && !is_final;
  confirms_.accept(enqueue, is_recorded);
  QueuedMessage queued = messages_.accept(std::move(enqueue.message), enqueue.redelivered, deadline, now);
  effects.count(&MessageCounts::publish);
  if (is_recorded && messages_.needs_wal(*queued.message)) effects.count_disk_write();
  if (is_recorded) messages_.record_enqueued(queued, wal_bypass_for(enqueue), now, effects);
  if (key && !is_dead_lettered) [[unlikely]]
    add_key(*key, queued, now, effects);
  if (consumer != nullptr) return deliver(*consumer, std::move(queued), effects, is_recorded || key);
  if (is_dead_lettered) return discard(std::move(queued), DeathReason::maxlen, effects);
  const bool head_is_cold = !messages_.ready().empty() && !messages_.ready().available();
  messages_.ready().push(std::move(queued));
  enforce_length_limit(effects);
  // A message with a time to live of 0 expires here, unless older messages precede it.
  discard_expired_if_room(now.instant_ms, effects);
  // A message of a higher priority can be delivered while the chunk of the head is being read.
  if (head_is_cold) deliver_ready(now, effects);
}

void FifoQueue::nack(const Enqueue& enqueue) {
  confirms_.reject(enqueue);
  if (enqueue.is_numbered()) messages_.track_senders().on_rejected(enqueue);
}

FifoQueue::Admission FifoQueue::check_limits(Enqueue& enqueue, const Now& now, QueueEffects& effects) {
  for (DeliveryRule* rule : rules())
    if (rule->prepare_limits(*limits_, *enqueue.message)) blocked_by_ = Blocker::requeue_in_batch;
  discard_expired_if_room(now.instant_ms, effects);
  const bool is_migrated = enqueue.origin == PublishOrigin::migration;
  // A resent publish must not push out a confirmed message, because it may only be a duplicate.
  const bool may_displace = enqueue.may_be_duplicate && limits_->drops_head() && ready_count() != 0;
  // Nor must any publish add to dead messages whose records are at their limit.
  const bool needs_room = may_displace || enqueue.origin == PublishOrigin::moved ||
                          (messages_.has_too_many_dead() && limits_->drops_head());
  const bool lacks_room = needs_room && !limits_->has_room(*enqueue.message, limited_length());
  if (lacks_room ||
      !limits_->admit(*enqueue.message, is_migrated, messages_.ready().size(), messages_.ready().body_bytes())) {
    nack(enqueue);
    return Admission::rejected;
  }
  if (!is_full_for(*enqueue.message)) return Admission::accepted;
  limits_->on_full(*enqueue.message);
  const bool becomes_dead_letter = dead_lettering_.has_target() && limits_->dead_letters_rejected();
  // The dead-letter session repeats rejected publishes, and each time there would be another dead letter. So the queue
  // accepts the message and dead-letters it.
  if (becomes_dead_letter && enqueue.publisher.id == kDeadLetterSession) return Admission::dead_lettered;
  nack(enqueue);
  if (becomes_dead_letter) {
    effects.count_dead(DeathReason::maxlen, DeadLetterStrategy::at_most_once);
    // Rejected publishes cannot be paged out, so a step must not reject more than it can dead-letter.
    WorkBudget::spend_from_all(dead_letter_units(*enqueue.message));
    effects.rejected_publishes.push_back({std::move(enqueue.message), messages_.ref().id});
  }
  return Admission::rejected;
}

QueueLimits::Length FifoQueue::limited_length() const {
  QueueLimits::Length length{ready_count(), ready_body_bytes()};
  // Dead messages that wait for a target count too, or they would have no bound.
  if (const DeadMessages* dead = dead_lettering_.is_mandatory() ? messages_.dead() : nullptr) {
    length.count += dead->size();
    length.body_bytes += dead->body_bytes();
  }
  return length;
}

bool FifoQueue::is_full_for(const Message& message) const {
  const QueueLimits::Length length = limited_length();
  return limits_->rejects(message, length.count, length.body_bytes);
}

QueueConsumer* FifoQueue::find_waiting_consumer(QueueEffects& effects) {
  if (!messages_.ready().empty() || blocked_by_ != Blocker::none || consumers_ == nullptr) return nullptr;
  if (!every_rule(&DeliveryRule::may_skip_line, *consumers_)) return nullptr;
  return consumers_->next(effects.deferred_consumers, messages_.ref().id);
}

// ---- deduplication ----

void FifoQueue::update_deduplicator(const QueueSettings& settings) {
  if (!settings.deduplication) return deduplicator_.reset();
  if (deduplicator_ != nullptr)
    return deduplicator_->apply_settings(*settings.deduplication, messages_.next_position());
  deduplicator_ = std::make_unique<Deduplicator>(*settings.deduplication);
}

Deduplicator::Verdict FifoQueue::deduplicate(const Enqueue& enqueue, const Now& now, QueueEffects& effects) {
  // A key without a window must not outlast the TTL of its message.
  discard_expired_if_room(now.instant_ms, effects);
  const Deduplicator::Verdict verdict = deduplicator_->check(enqueue, messages_.keys(), messages_.unacked(),
                                                             now.instant_ms, any_rule(&DeliveryRule::awaits_reclaims));
  if (!verdict.is_duplicate) return verdict;
  if (effects.host_counts != nullptr) ++effects.host_counts->duplicates;
  confirms_.accept_repeat(enqueue, messages_.ref().id, messages_.needs_wal(*enqueue.message), effects);
  return verdict;
}

void FifoQueue::add_key(DeduplicationKey key, const QueuedMessage& queued, const Now& now, QueueEffects& effects) {
  key.position = queued.position;
  // The message may expire far behind the head, or while it is paged out.
  key.is_deadline = !key.has_window && queued.deadline != kNever && effects.feature_level >= kKeyDeadlines.level;
  if (key.is_deadline) key.time = queued.deadline;
  messages_.add_key(key, now, effects);
  deduplicator_->trim(*messages_.keys(), now);
}

void FifoQueue::trim_keys(const Now& now, const QueueEffects& effects) {
  if (is_at_rest(effects.phase)) return;
  if (deduplicator_ == nullptr) return messages_.keys()->forget({1, messages_.next_position()});
  deduplicator_->trim(*messages_.keys(), now);
}

// ---- consumers ----

void FifoQueue::on(const Consume& consume, const Now& now, QueueEffects& effects) {
  if (consumers_ == nullptr) consumers_ = std::make_unique<Consumers>(single_active_, first_handle_serial_);
  if (any_rule(&DeliveryRule::chooses_active_consumer)) consumers_->set_chosen_outside(true);
  if (!consumers_->can_add(consume.exclusive)) {
    effects.events.push_back({consume.session, ConsumeRefused{messages_.ref(), consume.channel, consume.consumer}});
    return;
  }
  // Without a backlog, the limit would only expire or drop the messages of a burst.
  const bool starts_slowly =
      consume.no_ack && ready_count() > limits::kFirstDeliveriesMax && effects.feature_level >= kSlowStart.level;
  const ConsumerHandle handle = consumers_->add(consume, starts_slowly);
  if (use_ != nullptr) use_->add_consumer(consume.session.node);
  effects.events.push_back({consume.session, ConsumeOk{messages_.ref(), consume.channel, consume.consumer, handle}});
  for (DeliveryRule* rule : rules())
    rule->on_consumer_added(consume, *consumers_, any_rule(&DeliveryRule::awaits_reclaims), now, effects);
  deliver_ready(now, effects);
}

void FifoQueue::on(const Cancel& cancel, const Now& now, QueueEffects& effects) {
  const std::size_t before = consumers();
  const bool left = consumers_ != nullptr && consumers_->erase(cancel);
  if (left && use_ != nullptr) use_->remove_consumers(cancel.session.node, before - consumers());
  AddressedEvent reply{cancel.session, CancelOk{messages_.ref(), cancel.channel, cancel.consumer}};
  // end_use_batch() deletes the queue once it need not be kept any longer.
  if (left && is_abandoned() && !must_be_kept(now, effects)) {
    use_->on_deletion_requested(now.instant_ms);
    effects.deletions.push_back({messages_.ref(), DeletionCause::auto_delete, std::move(reply)});
  } else {
    if (left && is_abandoned()) use_->on_deletion_put_off(now.instant_ms);
    effects.events.push_back(std::move(reply));
  }
  if (left) on_consumers_removed(now, effects);
}

void FifoQueue::on_consumers_removed(const Now& now, QueueEffects& effects) {
  if (consumers_->size() > 0) return deliver_ready(now, effects);  // Another consumer may be active now.
  touch(now.instant_ms);
  if (messages_.ready().empty()) messages_.ready().clear();  // Frees the capacity for a backlog.
}

// ---- basic.get ----

void FifoQueue::on(const Get& get, const Now& now, QueueEffects& effects) {
  touch(now.instant_ms);
  discard_expired(now.instant_ms, effects);
  if (must_get_wait(effects) || (!messages_.ready().empty() && !pending_gets_.empty()))
    pending_gets_.push_back(get);
  else
    reply_to_get(get, effects);
}

bool FifoQueue::must_get_wait(const QueueEffects& effects) {
  // Without a majority the wait could last for any time, so the get is refused.
  if (any_rule(&DeliveryRule::awaits_reclaims)) return effects.majority != Majority::lost;
  // This may bring a paged-out message to the head.
  for (DeliveryRule* rule : rules()) (void)rule->prepare_head();
  return !messages_.ready().empty() && !messages_.ready().available();
}

template <class Event>
void FifoQueue::set_delivery_count(Event& event, const QueuedMessage& queued) const {
  if (queued.redelivered == 0) [[likely]]
    return;
  for (const DeliveryRule* rule : rules()) event.counter += rule->delivery_count(queued);
  if (event.counter != 0) event.counter_kind = CounterKind::delivery_count;
}

void FifoQueue::reply_to_get(const Get& get, QueueEffects& effects) {
  GetReply reply;
  reply.queue = messages_.ref();
  reply.channel = get.channel;
  reply.no_ack = get.no_ack;
  const ConsumerChannel channel{get.session, get.channel};
  if (effects.majority == Majority::lost) {
    reply.status = RequestStatus::undeliverable;
  } else if (messages_.ready().empty() || !every_rule(&DeliveryRule::may_serve_get, channel) ||
             !every_rule(&DeliveryRule::prepare_head)) {
    effects.count(&MessageCounts::get_empty);
    reply.remaining = as_count(ready_count());
  } else {
    for (DeliveryRule* rule : rules()) rule->on_delivered(channel, {});
    QueuedMessage queued = messages_.ready().pop();
    effects.count(get.no_ack ? &MessageCounts::get_no_ack : &MessageCounts::get);
    if (queued.redelivered != 0) effects.count(&MessageCounts::redeliver);
    reply.position = queued.position;
    reply.redelivered = queued.redelivered;
    reply.remaining = as_count(ready_count());
    reply.message = queued.message;
    set_delivery_count(reply, queued);
    delivery_order_.on_delivered(messages_.priority_of(queued), queued.position);
    if (get.no_ack) {
      messages_.remove(queued);
    } else {
      messages_.record_delivered(queued);
      messages_.unacked().add({std::move(queued), {}, channel});
    }
    on_head_changed(effects);
  }
  effects.events.push_back({get.session, std::move(reply)});
}

void FifoQueue::reply_to_pending_gets(const Now& now, QueueEffects& effects) {
  std::size_t answered = 0;
  for (; answered < pending_gets_.size(); ++answered) {
    discard_expired(now.instant_ms, effects);
    if (must_get_wait(effects)) break;
    reply_to_get(pending_gets_[answered], effects);
  }
  pending_gets_.erase(pending_gets_.begin(), pending_gets_.begin() + static_cast<std::ptrdiff_t>(answered));
}

// ---- other commands ----

void FifoQueue::on(const Ack& ack, const Now& now, QueueEffects& effects) {
  const bool goes_back = ack.outcome == AckOutcome::requeued || ack.outcome == AckOutcome::undelivered;
  const ConsumerChannel consumer_channel{ack.session, ack.channel};
  UnackedMessages& unacked = messages_.unacked();
  const std::size_t held_before = unacked.size();
  std::vector<UnackedMessage> undelivered;
  unacked.take(ack.first, ack.last, consumer_channel, [&](UnackedMessage&& delivery) {
    if (delivery.consumer) consumers_->on_acked(delivery.consumer);
    if (ack.outcome == AckOutcome::requeued && delivery.queued.redelivered != 0)
      note_repeated_requeue(delivery.queued, effects);
    if (ack.outcome == AckOutcome::undelivered)
      undelivered.push_back(std::move(delivery));
    else if (ack.outcome == AckOutcome::requeued && ack.cause != RequeueCause::broker)
      requeue(std::move(delivery), effects);
    else
      finish_delivery(std::move(delivery), ack.outcome, effects);
  });
  // Last first: DeliveryOrder is exact only for descending positions.
  for (; !undelivered.empty(); undelivered.pop_back()) {
    for (DeliveryRule* rule : rules()) rule->on_undelivered();
    finish_delivery(std::move(undelivered.back()), ack.outcome, effects);
  }
  if (unacked.size() == held_before) return;
  if (ack.outcome == AckOutcome::acked) effects.count(&MessageCounts::ack, held_before - unacked.size());
  if (!goes_back) return deliver_ready(now, effects);
  end_requeue(ack.cause, false, now, effects);
}

void FifoQueue::on(const WindowUpdate& update, const Now& now, QueueEffects& effects) {
  if (consumers_ == nullptr) return;
  consumers_->add_window(update.handle, update.bytes);
  deliver_ready(now, effects);
}

void FifoQueue::on(const Pause& pause, const Now& now, QueueEffects& effects) {
  if (consumers_ == nullptr) return;
  if (pause.paused && pause.after != 0) {
    consumers_->pause(pause.handle, false);
    deliver_ready(now, effects, pause.after);
  }
  const QueueConsumer* consumer = consumers_->pause(pause.handle, pause.paused);
  if (consumer != nullptr && pause.paused)
    effects.events.push_back({consumer->session, PauseOk{messages_.ref(), consumer->channel, consumer->id}});
  deliver_ready(now, effects);
}

void FifoQueue::on(const Inspect& inspect, const Now& now, QueueEffects& effects) {
  if (inspect.declared) touch(now.instant_ms);
  if (inspect.declared && auto_delete_) use_->on_declared();
  discard_expired_if_room(now.instant_ms, effects);
  std::size_t counted = consumers();
  if (inspect.counts_demand && counted != 0)
    counted = any_rule(&DeliveryRule::is_paused) ? 0 : consumers_->count_waiting();
  // A client that finds this queue would rely on it, but it stays only for its dead letters. A link waits for
  // consumers.
  const bool is_leaving = is_abandoned() && use_->is_put_off() && !inspect.counts_demand;
  const RequestStatus status = is_leaving ? RequestStatus::abandoned : RequestStatus::processed;
  effects.events.push_back({inspect.session, InspectReply{messages_.ref(), inspect.channel, as_count(ready_count()),
                                                          as_count(counted), status}});
}

void FifoQueue::on(const Purge& purge, const Now& now, QueueEffects& effects) {
  for (DeliveryRule* rule : rules()) rule->release_all();
  discard_expired(now.instant_ms, effects);
  const std::uint32_t messages = as_count(messages_.ready().size());
  messages_.remove_ready(effects.dropped);
  effects.record_removal(RemovalReason::purged, messages_.ref().id, messages);
  effects.events.push_back({purge.session, PurgeReply{messages_.ref(), purge.channel, messages}});
}

void FifoQueue::on(const Delete& del, const Now& now, QueueEffects& effects) {
  using Status = DeleteReply::DeleteStatus;
  discard_expired(now.instant_ms, effects);
  const std::uint32_t ready = as_count(ready_count());
  const bool has_consumers = consumers() > 0 || (use_ != nullptr && !use_->nodes().empty());
  // A channel that closes cancels its consumers before it returns their messages. In between, a client that sets both
  // conditions must not find the queue unused and empty.
  const bool has_unacked = messages_.unacked().size() > held_back();
  const bool is_in_use = del.if_unused && (has_consumers || (del.if_empty && has_unacked));
  const bool is_empty = ready == 0 && messages_.dead() == nullptr;
  if (!is_in_use && (is_empty || !del.if_empty)) return effects.accept_deletion(messages_.ref(), del, ready);
  // RabbitMQ reports "in use" before "not empty".
  effects.events.push_back(
      {del.session, DeleteReply{messages_.ref(), del.channel, is_in_use ? Status::in_use : Status::not_empty, ready}});
}

void FifoQueue::on(const Barrier& barrier, const Now&, QueueEffects& effects) {
  effects.events.push_back({barrier.session, BarrierPassed{messages_.ref()}});
}

// ---- deliveries ----

void FifoQueue::deliver(QueueConsumer& consumer, QueuedMessage queued, QueueEffects& effects, bool is_recorded) {
  for (DeliveryRule* rule : rules()) rule->on_delivered({consumer.session, consumer.channel}, consumer.handle);
  effects.count(consumer.no_ack ? &MessageCounts::deliver_no_ack : &MessageCounts::deliver);
  if (queued.redelivered != 0) effects.count(&MessageCounts::redeliver);
  consumers_->on_delivered(consumer, *queued.message, effects.window_reserve, effects.replication != nullptr);
  delivery_order_.on_delivered(messages_.priority_of(queued), queued.position);
  Delivery delivery{{}, messages_.ref(), queued.position, consumer.channel, consumer.id, queued.redelivered != 0};
  set_delivery_count(delivery, queued);
  if (consumer.no_ack) {
    if (is_recorded)
      messages_.remove(queued);
    else
      messages_.forget(queued);
    delivery.message = std::move(queued.message);
    effects.events.emplace_back(consumer.session, std::move(delivery));
    return;
  }
  messages_.record_delivered(queued);
  delivery.message = queued.message;
  effects.events.emplace_back(consumer.session, std::move(delivery));
  messages_.unacked().add({std::move(queued), consumer.handle, {consumer.session, consumer.channel}});
}

void FifoQueue::deliver_ready(const Now& now, QueueEffects& effects, std::uint32_t most) {
  if (effects.majority == Majority::lost)
    blocked_by_ = Blocker::no_majority;
  else if (any_rule(&DeliveryRule::pauses_deliveries, consumers_.get()))
    blocked_by_ = Blocker::rule;
  if (blocked_by_ != Blocker::none || consumers_ == nullptr) return;
  consumers_->begin_deliveries(now.instant_ms);
  if (!every_rule(&DeliveryRule::may_serve, *consumers_)) return;
  for (; most > 0 && every_rule(&DeliveryRule::prepare_head) && messages_.ready().available(); --most) {
    QueueConsumer* consumer = consumers_->next(effects.deferred_consumers, messages_.ref().id);
    if (consumer == nullptr) return;
    QueuedMessage queued = messages_.ready().pop();
    if (queued.deadline <= now.instant_ms)
      discard(std::move(queued), DeathReason::expired, effects);
    else
      deliver(*consumer, std::move(queued), effects);
    on_head_changed(effects);
  }
}

// ---- the end of a delivery ----

void FifoQueue::requeue(UnackedMessage&& delivery, QueueEffects& effects) {
  if (!any_rule(&DeliveryRule::take_requeued, delivery))
    finish_delivery(std::move(delivery), AckOutcome::requeued, effects);
}

void FifoQueue::note_repeated_requeue(const QueuedMessage& queued, QueueEffects& effects) {
  effects.count(&MessageCounts::requeued_again);
  amqp::PropertiesView properties;
  if (queued.message) amqp::scan_properties(queued.message->properties(), properties);
  if (repeated_message_id_ == nullptr) repeated_message_id_ = std::make_unique<std::string>();
  *repeated_message_id_ = properties.message_id.empty() ? properties.correlation_id : properties.message_id;
}

void FifoQueue::end_requeue(RequeueCause cause, bool may_be_in_use, const Now& now, QueueEffects& effects) {
  for (DeliveryRule* rule : rules()) rule->end_requeue(cause, may_be_in_use, now);
  on_head_changed(effects);
  blocked_by_ = Blocker::requeue_in_batch;
  enforce_length_limit(effects);
}

void FifoQueue::finish_delivery(UnackedMessage&& delivery, AckOutcome outcome, QueueEffects& effects) {
  QueuedMessage& queued = delivery.queued;
  if (outcome == AckOutcome::rejected)
    for (DeliveryRule* rule : rules()) rule->on_rejected(queued.position);
  if (!queued.message) return finish_paged_delivery(std::move(delivery), outcome, effects);
  switch (outcome) {
    case AckOutcome::acked: return messages_.remove(queued);
    case AckOutcome::rejected: return discard(std::move(queued), DeathReason::rejected, effects);
    case AckOutcome::requeued: queued.redelivered = 1; break;
    case AckOutcome::undelivered:
      if (delivery_order_.undo_delivery(messages_.priority_of(queued), queued.position)) queued.redelivered = 1;
      break;
  }
  const Priority priority = messages_.priority_of(queued);
  messages_.ready().requeue(priority, {std::move(queued)});
}

void FifoQueue::finish_paged_delivery(UnackedMessage&& delivery, AckOutcome outcome, QueueEffects& effects) {
  QueuedMessage& queued = delivery.queued;
  const Position position = queued.position;
  if (outcome == AckOutcome::rejected) return dead_lettering_.reject_paged(messages_, delivery, effects);
  if (outcome == AckOutcome::acked) return messages_.remove_paged(delivery.priority, position);
  if (outcome == AckOutcome::requeued || delivery_order_.undo_delivery(delivery.priority, position))
    queued.redelivered = 1;
  messages_.ready().requeue(delivery.priority, {std::move(queued), delivery.body_bytes});
}

}  // namespace warren::broker
