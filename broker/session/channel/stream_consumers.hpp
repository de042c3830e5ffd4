// The session's side of stream consumers. It remembers each consumer's last delivery, so that a resubscribed consumer
// continues after it.
#pragma once

#include <string_view>

#include "broker/session/channel/method_context.hpp"

namespace warren::broker::session {

// Returns RabbitMQ's error for a method that streams do not support, if the queue is a stream. `method` is a name such
// as "basic.get".
MethodError refuse_for_stream(const MethodContext& ctx, const QueueDefinition& queue, std::string_view method);

// Returns an error if the queue is a stream and this basic.consume is not valid for a stream.
MethodError check_stream_consumer(const MethodContext& ctx, const amqp::BasicConsume& method,
                                  const QueueDefinition& queue);

// Turns a new consumer into a stream consumer. Requires: check_stream_consumer() has passed.
void open_stream_cursor(ChannelConsumer& consumer, const Now& now);

// Changes the arguments of a consume request, so that the stream starts delivering at the cursor.
void set_stream_start(const StreamCursor& cursor, amqp::Table& arguments);

// Records the start offset from the stream's reply. Returns false if the reply belongs to an earlier request, which
// started at another offset.
bool accept_stream_start(StreamCursor& cursor, const ConsumeOk& accepted);

// Returns whether the stream delivery must be passed on to the client.
bool accept_stream_delivery(MethodContext& ctx, ChannelConsumer& consumer, const Delivery& delivery);

// Returns the memory to charge when a stream consumer with this prefetch count subscribes. It covers the records of the
// first deliveries in advance, because a stream can deliver its messages to any number of consumers, and they cannot
// start paused.
std::size_t reserved_stream_bytes(std::uint16_t prefetch);

}  // namespace warren::broker::session
