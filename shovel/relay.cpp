#include "shovel/relay.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "amqp/properties.hpp"
#include "broker/session/client_address.hpp"

namespace warren::shovel {
namespace {

constexpr Instant kLongestPause_ms = 1000;
// An exchange may route to several queues. Those that accept a nacked message get another copy with each retry.
constexpr Instant kLongestPauseWithCopies_ms = 60'000;

std::size_t held_bytes(const Delivered& one) {
  return sizeof one + one.message->footprint_bytes() + one.new_properties.size();
}

// RabbitMQ's delayed exchange returns every message that it delays.
bool is_delayed_by_rabbitmq(const Client& destination, std::string_view properties) {
  amqp::PropertiesView view;
  if (destination.server_property("information").starts_with("Warren") || !amqp::scan_properties(properties, view))
    return false;
  const std::optional<amqp::Value> delay = amqp::find_in_table(view.headers, "x-delay");
  return delay && amqp::as_integer(*delay) > 0;
}

}  // namespace

// ---- the source ----

void Relay::add(Delivered delivered) {
  bytes_ += held_bytes(delivered);
  last_tag_ = delivered.tag;
  unsent_.push_back({std::move(delivered)});
}

void Relay::skip(std::uint64_t tag) { ack(last_tag_ = tag); }

void Relay::ack(std::uint64_t tag) {
  if (settings_.ack_mode == AckMode::no_ack) return;
  if (tag == acked_tag_ + 1) {
    acked_tag_ = tag;
    is_ack_due_ = true;
  } else if (source_.is_open()) {
    source_.send(amqp::BasicAck{tag, false});
  }
}

void Relay::reset_source() {
  for (Ring<Held>* messages : {&unsent_, &nacked_, &parked_}) messages->clear();
  bytes_ = last_tag_ = acked_tag_ = 0;
  is_paused_ = is_ack_due_ = false;
  retry_at_ = kNever;
  refusal_ = {};
}

// ---- publishing ----

Relay::Confirmed Relay::flush() {
  while (has_next() && !is_paused_ && sent_.size() < window_ && destination_.is_open() && destination_.can_publish()) {
    if (!sent_.empty() && (unsent_.front().is_sent_alone || sent_.front().is_sent_alone)) break;
    publish_next();
  }
  if (std::exchange(is_ack_due_, false) && source_.is_open()) source_.send(amqp::BasicAck{acked_tag_, true});
  if (empty()) acked_tag_ = last_tag_;
  plan_retry();
  return std::exchange(confirmed_, {});
}

amqp::BasicPublish Relay::method_for(const Held& held) const {
  return {.ticket =
              address_.carries_redelivered && held.redelivered ? broker::session::kRedeliveredTicket : std::uint16_t{0},
          .exchange = address_.exchange ? *address_.exchange : held.message->exchange(),
          .routing_key = address_.key ? *address_.key : held.message->routing_key(),
          .mandatory = true};
}

void Relay::publish_next() {
  if (first_sequence_ == 0) {
    destination_.call(kDataChannel, amqp::ConfirmSelect{});
    first_sequence_ = 1;
  }
  Held held = unsent_.pop_front();
  if (held.dropped_body_bytes != 0) {
    refusal_ = {fmt::format("a message of {} bytes exceeds this node's max_message_size of {}", held.dropped_body_bytes,
                            source_.body_limit())};
    return parked_.push_back(std::move(held));
  }
  if (!destination_.fits_in_frame(amqp::kContentHeadBytes + held.properties().size())) {
    refusal_ = {fmt::format("the properties of a message ({} bytes) exceed the destination's frame_max",
                            held.properties().size())};
    return parked_.push_back(std::move(held));
  }
  destination_.publish(method_for(held), held.properties(), held.message);
  held.answer = Answer::none;
  held.is_returned = false;
  held.redelivered = true;  // a queue may keep a message that it nacks
  const bool acks_now = settings_.ack_mode == AckMode::on_publish;
  if (acks_now && !std::exchange(held.is_acked, true)) ack(held.tag);
  sent_.push_back(std::move(held));
}

// ---- answers ----

void Relay::on_event(const Received& event) {
  if (const auto* confirm = event.as<amqp::BasicAck>()) {
    on_answer(confirm->delivery_tag, confirm->multiple, Answer::ack);
  } else if (const auto* nack = event.as<amqp::BasicNack>()) {
    on_answer(nack->delivery_tag, nack->multiple, Answer::nack);
  } else if (event.as<amqp::BasicReturn>()) {
    on_returned(*event.message);
  } else if (const auto* close = event.as<amqp::ChannelClose>()) {
    on_channel_closed();
    refusal_ = {fmt::format("the destination refuses a message: {}", close->reply_text)};
  }
}

void Relay::on_answer(std::uint64_t sequence, bool is_multiple, Answer answer) {
  if (sequence < first_sequence_) return;
  const std::uint64_t last = sequence - first_sequence_;
  if (last >= sent_.size()) return destination_.fail({0, "the broker has confirmed a message that it has not got"});
  for (std::size_t index = is_multiple ? 0 : last; index <= last; ++index)
    if (sent_[index].answer == Answer::none) sent_[index].answer = answer;
  for (; !sent_.empty() && sent_.front().answer != Answer::none; ++first_sequence_) settle(sent_.pop_front());
}

// A return precedes its confirm, and has no sequence number. Of equal messages any one can stand for it.
void Relay::on_returned(const broker::Message& message) {
  const auto is_similar = [&](const Held& held) {
    const amqp::BasicPublish method = method_for(held);
    return held.answer == Answer::none && !held.is_returned && method.routing_key == message.routing_key() &&
           method.exchange == message.exchange() && held.message->body() == message.body();
  };
  for (std::size_t index = 0; index < sent_.size(); ++index)
    if (is_similar(sent_[index]) && sent_[index].properties() == message.properties()) {
      sent_[index].is_returned = true;
      return;
    }
  // The broker has changed the properties.
  for (std::size_t index = 0; index < sent_.size(); ++index)
    if (is_similar(sent_[index])) sent_[index].is_returned = sent_[index].is_sent_alone = true;
}

void Relay::on_channel_closed() {
  if (sent_.size() == 1) {
    parked_.push_back(sent_.pop_front());
    parked_.back().is_sent_alone = true;
  }
  while (!sent_.empty()) {
    sent_.front().is_sent_alone = true;
    settle(sent_.pop_front());
  }
  first_sequence_ = 0;
  is_paused_ = true;
}

void Relay::settle(Held held) {
  if (held.answer != Answer::ack) {
    // Its return may have been that of an equal message.
    for (std::size_t index = 0; held.is_returned && index < sent_.size(); ++index)
      sent_[index].is_returned = sent_[index].is_returned || sent_[index].message->body() == held.message->body();
    refusal_ = {.text = "the destination rejects messages (nack): a queue is full or unavailable", .is_nack = true};
    is_paused_ = true;
    return nacked_.push_back(std::move(held));
  }
  if (held.is_returned && (!address_.drops_unroutable || method_for(held).exchange.empty())) {
    const amqp::BasicPublish method = method_for(held);
    if (parked_.empty())
      refusal_ = {fmt::format("a message is unroutable at the destination (NO_ROUTE): exchange '{}', routing key '{}'",
                              method.exchange, method.routing_key)};
    return parked_.push_back(std::move(held));
  }
  if (!held.is_acked) ack(held.tag);
  bytes_ -= held_bytes(held);
  const bool is_unroutable = held.is_returned && !is_delayed_by_rabbitmq(destination_, held.properties());
  ++(is_unroutable ? confirmed_.unroutable : confirmed_.routed);
  window_ = std::min(window_ + 1, kWindowMax);
  pause_ms_ = kFirstPause_ms;
  if (!is_paused_ && parked_.empty()) refusal_ = {};
}

// ---- retries ----

void Relay::plan_retry() {
  if (is_retrying_ || (is_paused_ ? !sent_.empty() : parked_.empty() || has_next())) return;
  const Instant delay_ms = is_paused_ ? pause_ms_ : std::max(settings_.reconnect_delay_ms, kLongestPause_ms);
  retry_at_ = std::min(retry_at_, now_.instant_ms + delay_ms);
}

void Relay::begin_retry() {
  retry_at_ = kNever;
  is_retrying_ = true;
}

void Relay::retry() {
  is_retrying_ = false;
  for (Ring<Held>& repeated = is_paused_ ? nacked_ : parked_; !repeated.empty();)
    unsent_.push_front(repeated.pop_back());
  if (empty()) refusal_ = {};
  if (!std::exchange(is_paused_, false)) return;
  window_ = 1;
  const bool may_copy = refusal_.is_nack && has_next() && !method_for(unsent_.front()).exchange.empty();
  pause_ms_ = std::min(2 * pause_ms_, may_copy ? kLongestPauseWithCopies_ms : kLongestPause_ms);
}

}  // namespace warren::shovel
