// Queue events for the client (deliveries and confirms), and the end of a channel.
#include <fmt/core.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "amqp/frame_writer.hpp"
#include "amqp/properties.hpp"
#include "base/work_budget.hpp"
#include "broker/session/channel/partitioned_consumers.hpp"
#include "broker/session/checks/held_memory.hpp"
#include "broker/session/client_events.hpp"
#include "broker/session/methods/handlers.hpp"
#include "broker/session/methods/names.hpp"
#include "broker/session/methods/tracing.hpp"
#include "broker/session/stale_events.hpp"

namespace warren::broker::session {
namespace {

// A window update covers at least this many bytes, so that a queue gets one for many deliveries.
constexpr std::int64_t kWindowUpdateBytesMin = limits::kConsumerWindowBytes / 4;

// The headers that the broker adds to a message, beginning with the least important.
constexpr std::string_view kBrokerHeaders[] = {
    "x-routed-by",         "timestamp_in_ms",        "x-last-death-exchange", "x-last-death-queue",
    "x-last-death-reason", "x-first-death-exchange", "x-first-death-queue",   "x-first-death-reason",
    "x-redelivered",       "x-delivery-count",       "x-stream-offset",       "x-death",
};

// A content header cannot be split, and a client closes the connection on a frame that is too large.
bool fits_in_frame(const SessionState& session, std::string_view properties) {
  return amqp::kContentHeadBytes + properties.size() <= session.body_frame_bytes();
}

// Omits as many of the broker's headers as a frame requires. If even the publisher's own properties are too large, all
// are delivered, as in RabbitMQ.
std::string_view without_broker_headers(MethodContext& ctx, const Message& message, std::string_view properties) {
  Result<amqp::Properties, amqp::DecodeError> decoded = amqp::decode_properties(properties);
  if (!decoded) return message.properties();
  ByteBuffer& encoded = ctx.step.properties;
  for (const std::string_view name : kBrokerHeaders) {
    if (decoded->headers.find(name) == nullptr) continue;
    decoded->headers.erase(name);
    encoded.clear();
    amqp::encode_properties(*decoded, encoded);
    WorkBudget::spend_from_all(encoded.size());
    if (fits_in_frame(ctx.session, encoded.view())) return encoded.view();
  }
  return message.properties();
}

// Out of line, so that delivered_properties() is small enough to be inlined into each delivery.
[[gnu::noinline]] std::string_view rewritten_properties(MethodContext& ctx, const Message& message, CounterKind kind,
                                                        std::uint64_t counter) {
  std::string_view properties = message.properties();
  if (kind != CounterKind::none) {
    ctx.step.properties.clear();
    amqp::copy_with_header(properties, kind == CounterKind::delivery_count ? "x-delivery-count" : "x-stream-offset",
                           static_cast<std::int64_t>(counter), ctx.step.properties);
    properties = ctx.step.properties.view();
  }
  return fits_in_frame(ctx.session, properties) ? properties : without_broker_headers(ctx, message, properties);
}

// A delivery of an older epoch. The new owner delivers the message again, unless it needed no ack: then the mirrors
// may have removed it, and this is its last copy. The flag says that it may be a repeat, or out of order.
void on_late_delivery(MethodContext& ctx, ChannelConsumer& consumer, Delivery& delivery) {
  if (!consumer.no_ack || ctx.channel.pending_consumer() == consumer.id) return;
  delivery.redelivered = true;
  // It has not used the window of the new owner.
  consumer.unreported_bytes -= delivery_window_bytes(*delivery.message);
  write_delivery(ctx, consumer, delivery);
}

}  // namespace

void on_delivery(MethodContext& ctx, Delivery& delivery) {
  Channel& channel = ctx.channel;
  ChannelConsumer* consumer = channel.consumers.find(delivery.consumer);
  if (consumer == nullptr) {
    if (!is_stale(delivery.queue, ctx.step.catalog))
      ctx.send(delivery.queue,
               Ack{ctx.session.self, channel.ref, delivery.position, delivery.position, AckOutcome::undelivered});
    return;
  }
  if (delivery.queue != consumer->queue) return on_late_delivery(ctx, *consumer, delivery);
  if (consumer->first ? admit_delivery(ctx, *consumer, delivery) : accept_delivery(ctx, *consumer, delivery))
    write_delivery(ctx, *consumer, delivery);
}

std::string_view delivered_properties(MethodContext& ctx, const Message& message, CounterKind kind,
                                      std::uint64_t counter) {
  if (kind == CounterKind::none && fits_in_frame(ctx.session, message.properties())) [[likely]]
    return message.properties();
  return rewritten_properties(ctx, message, kind, counter);
}

void write_delivery(MethodContext& ctx, ChannelConsumer& consumer, const Delivery& delivery) {
  Channel& channel = ctx.channel;
  if (!consumer.no_ack)
    ctx.add_unacked({.tag = channel.delivery_tag + 1,
                     .queue = delivery.queue,
                     .position = delivery.position,
                     .delivered_ms = ctx.step.now.instant_ms,
                     .consumer = consumer.id,
                     .ack_limit_ms = consumer.ack_limit_ms});
  ctx.count(consumer.no_ack ? &MessageCounts::deliver_no_ack : &MessageCounts::deliver);
  if (consumer.no_ack) ctx.note_use();
  if (delivery.redelivered) ctx.count(&MessageCounts::redeliver);
  const Message& message = *delivery.message;
  amqp::append_deliver(ctx.session.output.bytes(), channel.ref.number, consumer.tag, ++channel.delivery_tag,
                       delivery.redelivered, message.encoded_names(),
                       delivered_properties(ctx, message, delivery.counter_kind, delivery.counter),
                       message.body_bytes());
  write_body(ctx.session, channel.ref.number, delivery.message);
  ctx.session.delivery_bytes += message.body_bytes();
  if (is_traced(ctx)) [[unlikely]]
    trace_delivery(ctx, message, delivery.queue.id, delivery.redelivered);
  consumer.unreported_bytes += delivery_window_bytes(message);
  if (consumer.until_first_update > 0) --*consumer.until_first_update;
  if (consumer.unreported_bytes >= kWindowUpdateBytesMin || has_long_properties(message) ||
      consumer.until_first_update == 0)
    ctx.request_window_update(consumer);
}

void on_direct_reply(MethodContext& ctx, DirectReply& reply) {
  Channel& channel = ctx.channel;
  if (!may_reach_reply_consumer(ctx, reply.secret, reply.vhost)) return;
  const Message& message = *reply.message;
  ctx.session.delivery_bytes += message.body_bytes();
  ctx.session.reply_bytes = ctx.session.unread_reply_bytes() + message.footprint_bytes();
  amqp::append_deliver(ctx.session.output.bytes(), channel.ref.number, channel.reply_consumer->tag,
                       ++channel.delivery_tag, false, message.encoded_names(), message.properties(),
                       message.body_bytes());
  write_body(ctx.session, channel.ref.number, reply.message);
}

void record_confirms(MethodContext& ctx, std::uint64_t first, std::uint64_t last, bool rejected) {
  Channel& channel = ctx.channel;
  if (channel.mode == ChannelMode::transactional)
    channel.transaction->unconfirmed.on_confirm(first, last, rejected);
  else
    channel.unconfirmed.on_confirm(first, last, rejected);
  ctx.mark_unflushed();
}

void write_confirms(MethodContext& ctx) {
  std::vector<ConfirmFrame>& frames = ctx.step.confirm_frames;
  frames.clear();
  ctx.channel.unconfirmed.flush(frames);
  for (const ConfirmFrame& frame : frames) {
    if (frame.rejected) {
      ctx.reply(amqp::BasicNack{.delivery_tag = frame.tag, .multiple = frame.multiple, .requeue = true});
    } else {
      ctx.reply(amqp::BasicAck{.delivery_tag = frame.tag, .multiple = frame.multiple});
      ctx.count(&MessageCounts::confirm, frame.publishes);
      ctx.note_use();
    }
  }
}

bool send_window_updates(MethodContext& ctx) {
  Channel& channel = ctx.channel;
  if (channel.due_consumers.empty()) return true;
  if (ctx.session.pending_output_bytes() >= limits::kOutputHighWaterBytes) return false;
  const bool is_at_limit = is_at_unacked_limit(ctx.session, channel, ctx.step);
  std::erase_if(channel.due_consumers, [&](ConsumerId id) {
    ChannelConsumer* consumer = channel.consumers.find(id);
    if (consumer == nullptr) return true;
    consumer->is_at_limit = is_at_limit && !consumer->no_ack;
    if (consumer->is_at_limit || (consumer->starts_paused && !consumer->handle)) return false;
    consumer->window_update_due = false;
    if (std::exchange(consumer->starts_paused, false) && !consumer->paused && !channel.is_close_waiting)
      ctx.send(consumer->queue, Pause{consumer->handle, false});
    // With no bytes, the consumer has resubscribed since, and has a full window.
    if (consumer->unreported_bytes == 0) return true;
    consumer->until_first_update.reset();
    ctx.send(consumer->queue, WindowUpdate{consumer->handle, std::exchange(consumer->unreported_bytes, 0)});
    return true;
  });
  return channel.due_consumers.empty();
}

ClientError consumer_timeout_error(ChannelNumber channel, std::int64_t timeout_ms) {
  return {amqp::ReplyCode::precondition_failed,
          fmt::format(
              "delivery acknowledgement on channel {} timed out. Timeout value used: {} ms. This timeout value can be "
              "configured, see consumers doc guide to learn more",
              channel, timeout_ms)};
}

void abandon_channel(MethodContext& ctx) {
  Channel& channel = ctx.channel;
  ++ctx.step.counts.churn().channel_closed;
  emit_channel_closed(ctx.session, channel, ctx.step);
  if (std::vector<AddressedCommand>& commands = ctx.step.queue_commands; channel.consumers.size() > commands.capacity())
    commands.reserve(commands.size() + channel.consumers.size());
  // Cancel consumers first, so that they do not get the requeued messages again.
  channel.consumers.for_each([&](ConsumerId id, const ChannelConsumer& consumer) {
    if (consumer.handle) ctx.send(consumer.queue, Cancel{ctx.session.self, channel.ref, id, consumer.handle});
    return_refused(ctx, consumer);
  });
  if (channel.partitions != nullptr) abandon_partitions(ctx);
  // When the budget is spent, the commands are sent in turns, so that those of other clients do not wait behind them.
  constexpr std::uint64_t kCancelUnits = 1000;
  ctx.step.work.spend(kCancelUnits * channel.consumers.size());
  constexpr std::size_t kFreedAtOnceMax = 1000;
  ctx.session.consumer_bytes -= std::exchange(channel.consumer_bytes, 0);
  EndedConsumers ended{std::exchange(channel.consumers, {}), std::exchange(channel.consumer_tags, {})};
  if (ended.tags.size() > kFreedAtOnceMax) ctx.step.ended_consumers.push_back(std::move(ended));
  channel.shared_prefetch.waiting_consumers.clear();
  channel.shared_prefetch.turn_holder = {};
  channel.reply_consumer.reset();
  if (channel.awaiting == ChannelWait::commit_rest) detach_commit(ctx);
  if (channel.transaction) discard_transaction(ctx);
  channel.transaction.reset();
  channel.mode = ChannelMode::plain;
  undo_acks(ctx, channel.parked_acks);
  requeue_all(ctx);
  for (std::size_t i = 0; i < channel.deferred.size(); ++i) ctx.session.deferred_bytes -= channel.deferred[i].bytes;
  channel.deferred.clear();
  channel.interrupted_publish.reset();
  channel.unplaced = 0;
  channel.probe = OwnerProbe::none;
  channel.awaiting = ChannelWait::none;
}

}  // namespace warren::broker::session
