#include "broker/session/channel/shared_prefetch.hpp"

#include <algorithm>
#include <utility>

#include "broker/session/channel/consumers.hpp"
#include "broker/session/channel/partitioned_consumers.hpp"
#include "broker/session/channel/stream_consumers.hpp"
#include "broker/session/methods/handlers.hpp"

namespace warren::broker::session {
namespace {

// Asks the queue to pause the consumer, which joins the line.
void pause_consumer(MethodContext& ctx, ChannelConsumer& consumer) {
  consumer.paused = true;
  consumer.pause_acked = false;
  ctx.channel.shared_prefetch.waiting_consumers.push_back(consumer.id);
  ctx.send(consumer.queue, Pause{consumer.handle, true});
}

void resume(MethodContext& ctx, ChannelConsumer& consumer) {
  consumer.paused = false;
  if (!ctx.channel.withholds_from(consumer)) ctx.send(consumer.queue, Pause{consumer.handle, false});
}

void begin_turn(MethodContext& ctx, ChannelConsumer& consumer) {
  SharedPrefetch& shared = ctx.channel.shared_prefetch;
  shared.turn_holder = consumer.id;
  consumer.pause_acked = false;
  consumer.received = 0;
  consumer.granted = shared.limit - shared.used;
  ctx.send(consumer.queue, Pause{consumer.handle, true, consumer.granted});
}

void end_turn(MethodContext& ctx, ChannelConsumer& consumer, bool refused) {
  SharedPrefetch& shared = ctx.channel.shared_prefetch;
  shared.turn_holder = {};
  if (refused && consumer.received == 0)
    shared.waiting_consumers.insert(shared.waiting_consumers.begin(), consumer.id);
  else if (refused || consumer.received == consumer.granted)
    shared.waiting_consumers.push_back(consumer.id);
  else
    resume(ctx, consumer);
}

}  // namespace

void return_refused(MethodContext& ctx, const ChannelConsumer& consumer) {
  for (auto position = consumer.refused.rbegin(); position != consumer.refused.rend(); ++position)
    ctx.send(consumer.queue, Ack{ctx.session.self, ctx.channel.ref, *position, *position, AckOutcome::undelivered});
}

bool accept_delivery(MethodContext& ctx, ChannelConsumer& consumer, const Delivery& delivery) {
  // The queue needs no ack.
  if (consumer.no_ack) return true;
  if (consumer.stream) return accept_stream_delivery(ctx, consumer, delivery);
  SharedPrefetch& shared = ctx.channel.shared_prefetch;
  const bool waits = consumer.paused && shared.turn_holder != consumer.id;
  // Even if there is room again, later messages must not overtake those that return to the queue.
  if (waits || !consumer.refused.empty() || shared.is_full()) {
    consumer.refused.push_back(delivery.position);
    consumer.refused_bytes += delivery_window_bytes(*delivery.message);
    if (!consumer.paused) pause_consumer(ctx, consumer);
    return false;
  }
  ++shared.used;
  ++consumer.received;
  if (shared.is_full()) pause_auto_acked(ctx);
  return true;
}

void pause_auto_acked(MethodContext& ctx) {
  if (ctx.channel.shared_prefetch.auto_acked == 0 || !ctx.channel.shared_prefetch.is_full()) return;
  ctx.channel.consumers.for_each([&](ConsumerId, ChannelConsumer& consumer) {
    if (consumer.no_ack && !consumer.paused && consumer.handle && !consumer.first) pause_consumer(ctx, consumer);
  });
}

void on_pause_ok(MethodContext& ctx, const PauseOk& paused) {
  ChannelConsumer* consumer = ctx.channel.consumers.find(paused.consumer);
  if (consumer == nullptr || !consumer->paused) return;
  if (consumer->first) return on_subscription_paused(ctx, *consumer);
  consumer->pause_acked = true;
  return_refused(ctx, *consumer);
  const bool refused = !std::exchange(consumer->refused, {}).empty();
  if (refused) ctx.send(consumer->queue, WindowUpdate{consumer->handle, std::exchange(consumer->refused_bytes, 0)});
  if (ctx.channel.shared_prefetch.turn_holder == consumer->id) end_turn(ctx, *consumer, refused);
  update_pauses(ctx);
}

void update_pauses(MethodContext& ctx) {
  if (ctx.channel.partitions != nullptr) [[unlikely]]
    release_held(ctx);
  SharedPrefetch& shared = ctx.channel.shared_prefetch;
  if (shared.is_full()) return;
  const bool one_by_one = shared.limit != 0;
  for (std::size_t at = 0; at < shared.waiting_consumers.size();) {
    if (one_by_one && shared.turn_holder && shared.auto_acked == 0) return;
    ChannelConsumer* consumer = ctx.channel.consumers.find(shared.waiting_consumers[at]);
    const bool needs_turn = one_by_one && !consumer->no_ack;
    if (!consumer->pause_acked || !consumer->handle || (needs_turn && shared.turn_holder)) {
      ++at;
      continue;
    }
    shared.waiting_consumers.erase(shared.waiting_consumers.begin() + static_cast<std::ptrdiff_t>(at));
    if (needs_turn)
      begin_turn(ctx, *consumer);
    else
      resume(ctx, *consumer);
  }
}

void enter_shared_prefetch(MethodContext& ctx, ChannelConsumer& consumer) {
  SharedPrefetch& shared = ctx.channel.shared_prefetch;
  return_refused(ctx, consumer);
  consumer.refused.clear();
  consumer.refused_bytes = 0;
  if (shared.turn_holder == consumer.id) shared.turn_holder = {};
  std::erase(shared.waiting_consumers, consumer.id);
  consumer.paused = consumer.pause_acked = shared.limit != 0 && !consumer.stream;
  if (consumer.paused) shared.waiting_consumers.push_back(consumer.id);
}

void leave_shared_prefetch(MethodContext& ctx, const ChannelConsumer& consumer) {
  SharedPrefetch& shared = ctx.channel.shared_prefetch;
  return_refused(ctx, consumer);
  if (consumer.no_ack) --shared.auto_acked;
  if (shared.turn_holder == consumer.id) shared.turn_holder = {};
  if (consumer.paused) std::erase(shared.waiting_consumers, consumer.id);
}

}  // namespace warren::broker::session
