#include "broker/session/channel/stream_consumers.hpp"

#include <fmt/core.h>

#include <utility>

#include "broker/queue/stream/reader_arguments.hpp"
#include "broker/session/channel/consumers.hpp"
#include "broker/session/methods/names.hpp"

namespace warren::broker::session {

MethodError refuse_for_stream(const MethodContext& ctx, const QueueDefinition& queue, std::string_view method) {
  if (queue.type != QueueType::stream) return {};
  return method_error(
      amqp::ReplyCode::not_implemented,
      fmt::format("{} not supported by stream queues {}", method, describe_queue(queue.name, ctx.session.vhost_name)));
}

MethodError check_stream_consumer(const MethodContext& ctx, const amqp::BasicConsume& method,
                                  const QueueDefinition& queue) {
  if (queue.type != QueueType::stream) return {};
  const std::string where = describe_queue(queue.name, ctx.session.vhost_name);
  if (const auto parsed = parse_reader_arguments(method.arguments, ctx.step.now.wall_s); !parsed)
    return precondition_failed(
        fmt::format("invalid arg '{}' for {}: {}", parsed.error().name, where, parsed.error().detail));
  if (ctx.channel.prefetch == 0)
    return precondition_failed(fmt::format("consumer prefetch count is not set for '{}'", where));
  return method.no_ack ? refuse_for_stream(ctx, queue, "automatic acknowledgement") : MethodError();
}

void open_stream_cursor(ChannelConsumer& consumer, const Now& now) {
  StreamCursor& cursor = *(consumer.stream = std::make_shared<StreamCursor>());
  // An interval and a time in the future would mean something else to a later owner.
  const ReaderStart start = parse_reader_arguments(consumer.arguments, now.wall_s)->start;
  if (start.kind != ReaderStart::Kind::time) return;
  cursor.start = start.time_s > now.wall_s ? amqp::Value("next")
                                           : amqp::Value(amqp::Timestamp{static_cast<std::uint64_t>(start.time_s)});
}

void set_stream_start(const StreamCursor& cursor, amqp::Table& arguments) {
  if (cursor.next_offset)
    arguments.set(kStreamOffsetArgument, static_cast<std::int64_t>(*cursor.next_offset));
  else if (cursor.start)
    arguments.set(kStreamOffsetArgument, *cursor.start);
}

bool accept_stream_start(StreamCursor& cursor, const ConsumeOk& accepted) {
  if (cursor.next_offset && cursor.next_offset != accepted.offset) return false;
  cursor.next_offset = accepted.offset;
  cursor.received = 0;
  return true;
}

bool accept_stream_delivery(MethodContext& ctx, ChannelConsumer& consumer, const Delivery& delivery) {
  StreamCursor& cursor = *consumer.stream;
  if (handle_of_receipt(delivery.position) != consumer.handle) return false;
  if (delivery.position == stream_receipt(consumer.handle, cursor.received)) {
    ++cursor.received;
    cursor.next_offset = delivery.counter + 1;
    // A stream takes no message back, so a shared limit that was set later counts this one and cannot refuse it.
    ++ctx.channel.shared_prefetch.used;
    return true;
  }
  // The owner has dropped deliveries while it took this node for unreachable.
  const QueueDefinition* queue = ctx.step.catalog.queue(consumer.queue.id);
  if (queue == nullptr || queue->ref != consumer.queue || ctx.channel.pending_consumer() == consumer.id) return false;
  ctx.send(consumer.queue, Cancel{ctx.session.self, ctx.channel.ref, consumer.id, consumer.handle});
  resubscribe(ctx, consumer, *queue);
  return false;
}

std::size_t reserved_stream_bytes(std::uint16_t prefetch) {
  return 2 * std::min<std::size_t>(prefetch, limits::kOrdinaryUnackedMax) * sizeof(UnackedDelivery);
}

}  // namespace warren::broker::session
