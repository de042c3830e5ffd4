// Copies the messages of traced vhosts to the topic exchange amq.rabbitmq.trace, as RabbitMQ's firehose does. A copy is
// not confirmed or returned, and is never traced itself.
#pragma once

#include <span>
#include <string_view>

#include "broker/session/channel/method_context.hpp"

namespace warren::broker::session {

bool is_vhost_traced(const MethodContext& ctx);
// Whether firehose tracing is on for the session's vhost. Costs only one comparison while no vhost is traced.
inline bool is_traced(const MethodContext& ctx) {
  return ctx.step.catalog.tenants().has_traced_vhost() && is_vhost_traced(ctx);
}

// Traces a message that the client has published to these queues. `more_keys`: the keys from the headers CC and BCC.
// Uses the router. Requires: is_traced().
void trace_publish(MethodContext& ctx, const Message& message, std::span<const std::string_view> more_keys,
                   std::span<const QueueRef> queues);
// Traces a delivery from the queue to the client. Requires: is_traced(). Under a memory or disk alarm, which stops
// publishers but not consumers, nothing is traced.
void trace_delivery(MethodContext& ctx, const Message& message, QueueId queue, bool redelivered);

}  // namespace warren::broker::session
