#include "tests/broker/queue/model/queue_model.hpp"

#include <algorithm>

#include "base/limits.hpp"
#include "broker/queue/move_timeouts.hpp"

namespace warren::broker::testing {
namespace {

constexpr SessionRef kDeadLetters{kDeadLetterSession, {}, 0};

bool same_messages(const Message& a, const Message& b) {
  return a.routing_key() == b.routing_key() && a.body() == b.body() && a.properties() == b.properties();
}

}  // namespace

std::string QueueModel::check_command(const QueueCommand& command, Instant now,
                                      const std::vector<AddressedEvent>& events, RejectedPublishes& rejected) {
  start_check(now, events, rejected);
  std::visit([&](const auto& one) { on(one); }, command);
  return finish_check();
}

std::string QueueModel::check_end_of_batch(Instant now, const std::vector<AddressedEvent>& events,
                                           RejectedPublishes& rejected) {
  start_check(now, events, rejected);
  if (std::exchange(has_requeued_, false)) {
    expire();
    deliver_ready();
  }
  expire();
  reply_to_pending_gets();
  remove_finished_dead();
  end_use_batch();
  if (take_confirms(events) != std::exchange(confirms_, {})) set_error("other confirms");
  return finish_check();
}

QueueModel::ConfirmLists QueueModel::take_confirms(const std::vector<AddressedEvent>& events) {
  ConfirmLists taken;
  for (; next_event_ < events.size(); ++next_event_) {
    const auto* confirmed = std::get_if<PublishConfirmed>(&events[next_event_].event);
    const auto* rejected = std::get_if<PublishRejected>(&events[next_event_].event);
    if (confirmed == nullptr && rejected == nullptr) break;
    const ChannelRef channel = confirmed != nullptr ? confirmed->channel : rejected->channel;
    const std::uint64_t first = confirmed != nullptr ? confirmed->first : rejected->first;
    const std::uint64_t last = confirmed != nullptr ? confirmed->last : rejected->last;
    for (std::uint64_t sequence = first; sequence <= last; ++sequence)
      taken[{events[next_event_].to, channel}].push_back({sequence, confirmed != nullptr});
  }
  return taken;
}

std::string QueueModel::check_loaded(Instant now, const std::vector<AddressedEvent>& events,
                                     RejectedPublishes& rejected) {
  start_check(now, events, rejected);
  reply_to_pending_gets();
  deliver_ready();
  return finish_check();
}

std::string QueueModel::check_tick(Instant now, const std::vector<AddressedEvent>& events,
                                   RejectedPublishes& rejected) {
  start_check(now, events, rejected);
  expire();
  remove_finished_dead();
  end_use_batch();
  return finish_check();
}

void QueueModel::on(const Enqueue& enqueue) {
  const auto answer = [&](bool confirmed, bool durable = false) {
    if (enqueue.sequence == 0) return;
    (durable ? durable_confirms_ : confirms_)[{enqueue.publisher, enqueue.channel}].push_back(
        {enqueue.sequence, confirmed});
  };
  const bool limited =
      settings_.message_ttl_ms || settings_.expires_ms || settings_.max_length || settings_.max_length_bytes;
  if (limited) expire();
  if (settings_.overflow != Overflow::drop_head &&
      is_over_limit(ready_.size() + 1, ready_bytes() + enqueue.message->body_bytes())) {
    if (settings_.overflow == Overflow::reject_publish_dlx && settings_.dead_letter)
      rejected_keys_.emplace_back(enqueue.message->routing_key());
    return answer(false);
  }
  const bool durable = settings_.durable && enqueue.message->traits().persistent;
  ModelMessage message{enqueue.message};
  if (settings_.message_ttl_ms) message.deadline = now_ + *settings_.message_ttl_ms;
  const std::int64_t own_ms = enqueue.message->traits().expiration_ms;
  if (own_ms >= 0) message.deadline = std::min(message.deadline, now_ + own_ms);
  const Position position = next_position_++;
  // A no-ack delivery is final, so the message is never in the WAL.
  if (ready_.empty() && !has_requeued_ && has_ready_consumer())
    return answer(true, deliver(position, message) && durable);
  answer(true, durable);
  ready_[ready_key(position, *message.message)] = message;
  enforce_length_limit();
  expire();
  deliver_ready();
}

void QueueModel::on(const Consume& consume) {
  bool exclusive = false;
  for (const auto& [id, consumer] : consumers_) exclusive |= consumer.consume.exclusive;
  const bool in_use = exclusive || (consume.exclusive && (!consumers_.empty() || settings_.single_active_consumer));
  if (in_use) {
    if (take_event<ConsumeRefused>("refusal of a consumer").status != RequestStatus::processed)
      set_error("other reason to refuse a consumer");
    return;
  }
  const ConsumeOk& attached = take_event<ConsumeOk>("acceptance of a consumer");
  consumers_[consume.consumer.value] = {consume, attached.handle, limits::kConsumerWindowBytes};
  has_had_consumers_ = true;
  asks_again_at_ = 0;
  if (active_consumer_ == 0) active_consumer_ = consume.consumer.value;
  deliver_ready();
}

void QueueModel::on(const Cancel& cancel) {
  const bool has_left = consumers_.erase(cancel.consumer.value) != 0;
  // The reply to the last consumer of an auto-delete queue is part of the request for its deletion.
  const bool is_last = has_left && consumers_.empty() && settings_.auto_delete;
  if (is_last && !has_waiting_dead()) {
    request_deletion_if_due();
  } else {
    if (is_last) put_deletion_off();
    take_event<CancelOk>("end of a consumer");
  }
  if (!has_left) return;
  if (active_consumer_ == cancel.consumer.value) elect_active();
  if (!consumers_.empty()) return deliver_ready();
  last_used_at_ = now_;
}

void QueueModel::on(const Get& get) {
  last_used_at_ = now_;
  expire();
  if (allows_delays_ && !ready_.empty() && (!next_is_get_reply() || !pending_gets_.empty()))
    pending_gets_.push_back(get);
  else
    reply_to_get(get);
}

void QueueModel::reply_to_get(const Get& get) {
  const GetReply& answer = take_event<GetReply>("reply to get");
  if (answer.status != RequestStatus::processed) set_error("get says that the queue is gone");
  if (answer.channel != get.channel) set_error("another get was answered");
  if (ready_.empty()) {
    if (answer.message) set_error("get found a message that is not there");
    return;
  }
  const auto [place, message] = *ready_.begin();
  ready_.erase(ready_.begin());
  if (!answer.message || !same_messages(*answer.message, *message.message) || answer.position != place.second ||
      !is_flag_right(answer.redelivered, place.second, message) || answer.remaining != ready_.size())
    set_error("get gave something else");
  delivery_order_.on_delivered(priority_of(message), place.second);
  if (!get.no_ack) unacked_[place.second] = {message, get.session, get.channel};
}

bool QueueModel::next_is_get_reply() const {
  return next_event_ < events_->size() && std::holds_alternative<GetReply>((*events_)[next_event_].event);
}

void QueueModel::reply_to_pending_gets() {
  for (; !pending_gets_.empty() && (!allows_delays_ || next_is_get_reply()); pending_gets_.pop_front())
    reply_to_get(pending_gets_.front());
}

void QueueModel::on(const Ack& ack) {
  bool back = false, any = false;
  const std::set<Position> late = find_late(ack);
  for (auto at = unacked_.lower_bound(ack.first); at != unacked_.end() && at->first <= ack.last;) {
    ModelUnacked& one = at->second;
    if (one.session != ack.session || one.channel != ack.channel || one.session == kDeadLetters) {
      ++at;
      continue;
    }
    any = true;
    if (auto consumer = consumers_.find(one.consumer); consumer != consumers_.end()) --consumer->second.unacked;
    if (ack.outcome == AckOutcome::rejected) discard(at->first, one.message, DeathReason::rejected);
    if (ack.outcome == AckOutcome::requeued || late.contains(at->first)) one.message.redelivered = true;
    if (ack.outcome == AckOutcome::requeued || ack.outcome == AckOutcome::undelivered) {
      ready_[ready_key(at->first, *one.message.message)] = one.message;
      back = true;
    }
    at = unacked_.erase(at);
  }
  unacked_.merge(discarded_);
  if (back) {
    has_requeued_ = true;
    enforce_length_limit();
  } else if (any) {
    deliver_ready();
  }
}

void QueueModel::on(const WindowUpdate& update) {
  for (auto& [id, consumer] : consumers_)
    if (consumer.handle == update.handle) consumer.window += update.bytes;
  deliver_ready();
}

void QueueModel::on(const Pause& pause) {
  for (auto& [id, consumer] : consumers_)
    if (consumer.handle == pause.handle) {
      if (pause.paused && pause.after != 0) {
        consumer.consume.paused = false;
        deliver_ready(pause.after);
      }
      consumer.consume.paused = pause.paused;
      if (pause.paused && take_event<PauseOk>("reply to a pause").consumer != consumer.consume.consumer)
        set_error("other pause");
    }
  deliver_ready();
}

void QueueModel::on(const Inspect& inspect) {
  if (inspect.declared) last_used_at_ = now_;
  // A declaration cancels an auto-delete that was put off, or requested and refused.
  const bool is_leaving = is_deletion_put_off_ || asks_again_at_ != 0;
  if (inspect.declared && is_leaving && consumers_.empty()) has_had_consumers_ = false;
  if (inspect.declared) is_deletion_put_off_ = false;
  expire();
  const InspectReply& counted = take_event<InspectReply>("count");
  const bool is_gone = is_deletion_put_off_ && settings_.auto_delete && has_had_consumers_ && consumers_.empty();
  if (counted.ready != ready_.size() || counted.consumers != consumers_.size() ||
      (counted.status == RequestStatus::abandoned) != is_gone)
    set_error("inspect counted something else");
}

void QueueModel::on(const Purge&) {
  expire();
  if (take_event<PurgeReply>("reply to purge").messages != ready_.size()) set_error("purge removed another number");
  ready_.clear();
}

void QueueModel::on(const Delete& del) {
  using Status = DeleteReply::DeleteStatus;
  expire();
  const bool has_unacked =
      std::ranges::any_of(unacked_, [](const auto& one) { return one.second.session != kDeadLetters; });
  const bool is_in_use = del.if_unused && (!consumers_.empty() || (del.if_empty && has_unacked));
  if (!is_in_use && !(del.if_empty && (!ready_.empty() || has_waiting_dead()))) {
    ++deletion_requests_;
    return;
  }
  const Status verdict = is_in_use ? Status::in_use : Status::not_empty;
  const DeleteReply& answer = take_event<DeleteReply>("reply to delete");
  if (answer.status != verdict || answer.ready != ready_.size()) set_error("delete got another reply");
}

void QueueModel::start_check(Instant now, const std::vector<AddressedEvent>& events, RejectedPublishes& rejected) {
  now_ = now;
  events_ = &events;
  next_event_ = 0;
  rejected_publishes_ = &rejected;
  rejected_keys_.clear();
  error_.clear();
}

std::string QueueModel::finish_check() {
  unacked_.merge(discarded_);
  if (next_event_ != events_->size()) set_error("more events than predicted");
  const auto key_of = [](const RejectedPublish& one) { return one.message->routing_key(); };
  if (!std::ranges::equal(*rejected_publishes_, rejected_keys_, {}, key_of)) set_error("other rejected publishes");
  rejected_publishes_->clear();
  return error_;
}

template <class Event>
const Event& QueueModel::take_event(const char* kind) {
  static const Event kNone{};
  const Event* event = next_event_ < events_->size() ? std::get_if<Event>(&(*events_)[next_event_].event) : nullptr;
  if (event == nullptr) {
    set_error(std::string("no ") + kind);
    return kNone;
  }
  ++next_event_;
  return *event;
}

bool QueueModel::deliver(Position position, ModelMessage message) {
  const Delivery& delivery = take_event<Delivery>("delivery");
  if (!delivery.message || !same_messages(*delivery.message, *message.message) || delivery.position != position ||
      !is_flag_right(delivery.redelivered, position, message)) {
    set_error("another message was delivered: " + std::to_string(delivery.position) +
              (delivery.redelivered ? "*" : "") + " instead of " + std::to_string(position));
    return false;
  }
  auto chosen = consumers_.find(delivery.consumer.value);
  if (chosen == consumers_.end() || !can_receive(chosen->second)) {
    set_error("delivered to a consumer that cannot receive");
    return false;
  }
  ModelConsumer& consumer = chosen->second;
  for (auto& [id, other] : consumers_) {
    if (id == chosen->first) continue;
    if (!can_receive(other)) {
      other.deliveries_to_others.clear();
    } else if (other.consume.priority > consumer.consume.priority) {
      set_error("a higher priority was passed over");
    } else if (other.consume.priority == consumer.consume.priority && ++other.deliveries_to_others[chosen->first] > 1) {
      set_error("a consumer was passed over in its turn");
    }
  }
  consumer.deliveries_to_others.clear();
  delivery_order_.on_delivered(priority_of(message), position);
  consumer.window -= message.message->body_bytes() + limits::kDeliveryOverheadBytes;
  if (consumer.consume.no_ack) return false;
  ++consumer.unacked;
  unacked_[position] = {message, consumer.consume.session, consumer.consume.channel, chosen->first};
  return true;
}

void QueueModel::deliver_ready(std::uint32_t most) {
  for (; most > 0 && !has_requeued_ && !ready_.empty() && has_ready_consumer() && error_.empty(); --most) {
    const bool comes = next_event_ < events_->size() && std::holds_alternative<Delivery>((*events_)[next_event_].event);
    if (allows_delays_ && !comes) return;
    const auto [place, message] = *ready_.begin();
    ready_.erase(ready_.begin());
    if (message.deadline <= now_)
      discard(place.second, message, DeathReason::expired);
    else
      deliver(place.second, message);
  }
}

// A dead message is held like a delivery, whose channel number is the reason.
void QueueModel::discard(Position position, const ModelMessage& message, DeathReason reason) {
  if (!settings_.dead_letter) return;
  ++dead_count_;
  if (settings_.durable && message.message->traits().persistent)
    last_dead_[priority_of(message)] = std::max(last_dead_[priority_of(message)], position);
  waiting_dead_.push_back(position);
  discarded_[position] = {message, kDeadLetters, {0, static_cast<ChannelNumber>(reason)}};
}

std::string QueueModel::check_dead(const DeadMessage& dead, const Message& message, bool was_waiting) {
  const auto held = unacked_.find(dead.position);
  if (held == unacked_.end() || held->second.session != kDeadLetters) return "a message is not dead";
  if (!same_messages(message, *held->second.message.message) || dead.is_repeated ||
      held->second.channel.number != static_cast<ChannelNumber>(dead.reason))
    return "a dead message has changed";
  if (!was_waiting) return "";
  // Heads of several priorities that expire together may die in any order.
  const auto is_concurrent = [&](Position other) {
    const ModelUnacked& one = unacked_.at(other);
    return dead.reason == DeathReason::expired && one.channel == held->second.channel &&
           priority_of(one.message) != priority_of(held->second.message);
  };
  const auto first = std::ranges::find_if_not(waiting_dead_, is_concurrent);
  if (first == waiting_dead_.end() || *first != dead.position) return "a dead message has overtaken another";
  waiting_dead_.erase(first);
  return "";
}

void QueueModel::remove_finished_dead() {
  for (const Position position : std::exchange(finished_dead_, {})) dead_count_ -= unacked_.erase(position);
}

void QueueModel::expire() {
  for (bool again = true; std::exchange(again, false);) {
    std::set<int> seen;
    for (auto at = ready_.begin(); at != ready_.end(); ++at) {
      if (!seen.insert(at->first.first).second || at->second.deadline > now_) continue;
      discard(at->first.second, at->second, DeathReason::expired);
      ready_.erase(at);
      again = true;
      break;
    }
  }
}

void QueueModel::enforce_length_limit() {
  if (settings_.overflow != Overflow::drop_head) return;
  while (!ready_.empty() && is_over_limit(ready_.size(), ready_bytes())) {
    discard(ready_.begin()->first.second, ready_.begin()->second, DeathReason::maxlen);
    ready_.erase(ready_.begin());
  }
}

// Messages that still wait for their dead letters put the deletion off.
void QueueModel::end_use_batch() {
  if (!has_waiting_dead()) {
    if (is_deletion_put_off_) asks_again_at_ = 0;
    request_deletion_if_due();
  } else if (deletion_due() <= now_) {
    put_deletion_off();
  }
}

void QueueModel::put_deletion_off() {
  is_deletion_put_off_ = true;
  asks_again_at_ = now_ + broker::timeouts::kAwaitConsumers_ms;
}

void QueueModel::request_deletion_if_due() {
  if (deletion_due() > now_) return;
  ++deletion_requests_;
  is_deletion_put_off_ = false;
  asks_again_at_ = now_ + broker::timeouts::kAwaitConsumers_ms;
}

}  // namespace warren::broker::testing
