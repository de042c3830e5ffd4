// basic.qos, consume, cancel and get.
#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "amqp/frame_writer.hpp"
#include "broker/catalog/checks.hpp"
#include "broker/queue/arguments.hpp"
#include "broker/queue/string_arguments.hpp"
#include "broker/session/channel/consumers.hpp"
#include "broker/session/channel/partitioned_consumers.hpp"
#include "broker/session/channel/stream_consumers.hpp"
#include "broker/session/checks/client_limits.hpp"
#include "broker/session/checks/held_memory.hpp"
#include "broker/session/client_events.hpp"
#include "broker/session/methods/access.hpp"
#include "broker/session/methods/handlers.hpp"
#include "broker/session/methods/names.hpp"
#include "broker/session/methods/partition_walk.hpp"
#include "broker/session/methods/tracing.hpp"
#include "broker/session/methods/waiting_method.hpp"
#include "broker/session/quorum/reclaims.hpp"

namespace warren::broker::session {
namespace {

using amqp::ReplyCode;

constexpr std::string_view kGeneratedTagPrefix = "amq.ctag-";

Result<const QueueDefinition*, ClientError> readable_queue(MethodContext& ctx, const std::string& name) {
  if (MethodError failure = check_queue_permission(ctx, Permission::read, name)) return std::move(*failure);
  return find_usable_queue(ctx, name);
}

MethodError get_partitioned(MethodContext& ctx, const QueueDefinition& queue, bool no_ack) {
  if (const std::optional<PartitionDelay> delay = get_from_partitions(ctx, queue, no_ack))
    return outcome_of_delay(ctx, queue, *delay);
  GetReply none;
  return on_get_reply(ctx, none);
}

MethodError consume_direct_replies(MethodContext& ctx, const amqp::BasicConsume& method, const std::string& tag) {
  Channel& channel = ctx.channel;
  if (channel.reply_consumer) return method_error(ReplyCode::precondition_failed, "reply consumer already set");
  if (!method.no_ack) return method_error(ReplyCode::precondition_failed, "reply consumer cannot acknowledge");
  channel.reply_consumer = std::make_unique<ReplyConsumer>(ReplyConsumer{tag, ctx.step.secrets.next().front()});
  if (!method.nowait) ctx.reply(amqp::BasicConsumeOk{.consumer_tag = tag});
  return {};
}

MethodError check_new_consumer(MethodContext& ctx, const std::string& tag) {
  const Channel& channel = ctx.channel;
  const std::uint32_t most = ctx.step.settings.consumer_max_per_channel;
  if (most != 0 && channel.consumer_count() >= most) {
    ctx.session.is_over_limit = true;
    return method_error(ReplyCode::not_allowed, fmt::format("reached maximum ({}) of consumers per channel", most));
  }
  if (ctx.find_consumer(tag) != nullptr || channel.has_reply_tag(tag))
    return method_error(ReplyCode::not_allowed, "attempt to reuse consumer tag '" + tag + "'");
  return {};
}

// Whether RabbitMQ's restrictions for quorum queues and streams apply. The clients of a converted queue do not expect
// them.
bool is_restricted(const QueueDefinition& queue) { return queue.has_members() && !queue.group->is_converted; }

MethodError check_shared_prefetch(const MethodContext& ctx, const QueueDefinition& queue) {
  if (!is_restricted(queue) || ctx.channel.shared_prefetch.limit == 0) return {};
  return method_error(ReplyCode::not_implemented,
                      describe_queue(queue.name, ctx.session.vhost_name) + " does not support global qos");
}

MethodError check_get(const MethodContext& ctx, const QueueDefinition& queue) {
  const amqp::Value* single = is_restricted(queue) ? queue.arguments.find("x-single-active-consumer") : nullptr;
  if (single == nullptr || *single != amqp::Value(true)) return {};
  return method_error(ReplyCode::resource_locked,
                      fmt::format("cannot obtain access to locked {}. basic.get operations are not supported by quorum "
                                  "queues with single active consumer",
                                  describe_queue(queue.name, ctx.session.vhost_name)));
}

void announce_consumer(MethodContext& ctx, ChannelConsumer& consumer) {
  consumer.is_announced = true;
  const QueueDefinition* queue = ctx.step.catalog.queue(consumer.queue.id);
  emit_consumer_created(ctx.session, ctx.channel, consumer, queue == nullptr ? std::string_view() : queue->name,
                        ctx.step);
}

void open_consumer(MethodContext& ctx, const amqp::BasicConsume& method, const QueueDefinition& queue,
                   const std::string& tag, const ConsumerArguments& parsed) {
  ChannelConsumer consumer;
  consumer.id = ConsumerId(++ctx.session.consumers_opened);
  consumer.tag = tag;
  consumer.no_ack = method.no_ack;
  consumer.exclusive = method.exclusive && !is_restricted(queue);
  consumer.cancel_on_failover = parsed.cancel_on_failover;
  consumer.priority = parsed.priority;
  consumer.ack_limit_ms = parsed.ack_limit_ms;
  if (parsed.ack_limit_ms != 0)
    ctx.session.shortest_ack_limit_ms = std::min(ctx.session.shortest_ack_limit_ms, parsed.ack_limit_ms);
  consumer.prefetch = ctx.channel.prefetch;
  consumer.arguments = method.arguments;
  if (queue.type == QueueType::stream) open_stream_cursor(consumer, ctx.step.now);
  if (!queue.is_partition()) return subscribe(ctx, std::move(consumer), queue);
  announce_consumer(ctx, consumer);
  subscribe_to_partitions(ctx, std::move(consumer), queue);
  if (!method.nowait) ctx.reply(amqp::BasicConsumeOk{.consumer_tag = tag});
}

MethodError check_partitioned_consumer(const MethodContext& ctx, const amqp::BasicConsume& method,
                                       const QueueDefinition& queue, const ConsumerArguments& parsed) {
  if (!queue.is_partition()) return {};
  const std::shared_ptr<std::size_t>& present = ctx.session.partition_subscriptions;
  if (present && *present + queue.partitioning->partitions.size() > limits::kPartitionSubscriptionsMax)
    return method_error(
        ReplyCode::precondition_failed,
        fmt::format("reached maximum ({}) of partition subscriptions (consumers times partitions) per connection",
                    limits::kPartitionSubscriptionsMax));
  if (!method.exclusive && parsed.priority == 0) return {};
  return method_error(
      ReplyCode::precondition_failed,
      fmt::format("{} is partitioned: its consumers cannot {}", describe_queue(queue.name, ctx.session.vhost_name),
                  method.exclusive ? "be exclusive" : "use x-priority"));
}

MethodError check_consumer_memory(const MethodContext& ctx, const amqp::BasicConsume& method,
                                  const QueueDefinition& queue, const std::string& tag) {
  const std::size_t further_partitions = queue.is_partition() ? queue.partitioning->partitions.size() - 1 : 0;
  const std::size_t bytes = consumer_footprint_bytes(tag, method.arguments) +
                            further_partitions * consumer_footprint_bytes(tag, {}) +
                            (queue.type == QueueType::stream ? reserved_stream_bytes(ctx.channel.prefetch) : 0);
  const std::optional<std::string> reason = check_channel_memory(ctx.session, bytes, ctx.step);
  return reason ? method_error(ReplyCode::precondition_failed, *reason) : MethodError();
}

}  // namespace

MethodError on(MethodContext& ctx, const amqp::BasicConsume& received) {
  amqp::BasicConsume method = received;
  convert_string_arguments(method.arguments);
  if (method.no_ack && ctx.session.has_lost_socket) return {};
  Result<std::string, ClientError> name = queue_name_or_last(ctx, method.queue);
  if (!name) return name.error();
  const std::string tag = method.consumer_tag.empty() ? generate_name(kGeneratedTagPrefix, ctx.step.secrets)
                                                      : std::string(method.consumer_tag);
  if (MethodError failure = check_new_consumer(ctx, tag)) return failure;
  if (MethodError failure = check_argument_count(method.arguments)) return failure;
  if (*name == kReplyQueueName) return consume_direct_replies(ctx, method, tag);
  Result<const QueueDefinition*, ClientError> queue = readable_queue(ctx, *name);
  if (!queue) return queue.error();
  Result<ConsumerArguments, ClientError> arguments =
      check_consumer_arguments(**queue, ctx.session.vhost_name, method.arguments);
  if (!arguments) return arguments.error();
  if (MethodError failure = check_stream_consumer(ctx, method, **queue)) return failure;
  if (MethodError failure = check_partitioned_consumer(ctx, method, **queue, *arguments)) return failure;
  if (MethodError failure = check_shared_prefetch(ctx, **queue)) return failure;
  if (MethodError failure = check_consumer_memory(ctx, method, **queue, tag)) return failure;
  open_consumer(ctx, method, **queue, tag, *arguments);
  return {};
}

MethodError on_consume_accepted(MethodContext& ctx, const ConsumeOk& accepted) {
  // After the reply of a former owner, the consumer awaits the new one like any other that has subscribed again.
  const ChannelConsumer* consumer = ctx.channel.consumers.find(accepted.consumer);
  const bool is_late = consumer != nullptr && consumer->queue != accepted.queue;
  if (!is_late && !on_consume_ok(ctx, accepted)) {
    ctx.send(accepted.queue, Cancel{ctx.session.self, accepted.channel, accepted.consumer, accepted.handle});
    return {};
  }
  amqp::BasicConsume method;
  amqp::decode(amqp::method_arguments(ctx.channel.method_payload), method);
  ChannelConsumer& accepted_consumer = *ctx.channel.consumers.find(accepted.consumer);
  announce_consumer(ctx, accepted_consumer);
  if (!method.nowait) ctx.reply(amqp::BasicConsumeOk{.consumer_tag = accepted_consumer.tag});
  return {};
}

MethodError on_consume_refused(MethodContext& ctx, const ConsumeRefused& refused) {
  amqp::BasicConsume method;
  amqp::decode(amqp::method_arguments(ctx.channel.method_payload), method);
  const std::string name = method.queue.empty() ? ctx.channel.last_queue : std::string(method.queue);
  remove_consumer(ctx, refused.consumer);
  if (refused.status != RequestStatus::processed) return queue_not_found(name, ctx.session.vhost_name);
  return method_error(ReplyCode::access_refused, describe_queue(name, ctx.session.vhost_name) + " in exclusive use");
}

MethodError on(MethodContext& ctx, const amqp::BasicCancel& method) {
  Channel& channel = ctx.channel;
  const ChannelConsumer* consumer = ctx.find_consumer(method.consumer_tag);
  if (consumer != nullptr && consumer->first) consumer = next_to_cancel(ctx, consumer->first);
  if (consumer != nullptr) {
    ctx.request({consumer->queue, consumer->owner_node, consumer->id},
                Cancel{ctx.session.self, channel.ref, consumer->id, consumer->handle});
    return {};
  }
  if (channel.has_reply_tag(method.consumer_tag)) channel.reply_consumer.reset();
  if (!method.nowait) ctx.reply(amqp::BasicCancelOk{.consumer_tag = method.consumer_tag});
  return {};
}

MethodError on_cancel_ok(MethodContext& ctx, const CancelOk& cancelled) {
  const ChannelConsumer* consumer = ctx.channel.consumers.find(cancelled.consumer);
  const bool is_subscription = consumer != nullptr && consumer->first;
  remove_consumer(ctx, cancelled.consumer);
  if (is_subscription) return retry_method(ctx);
  if (ctx.channel.method_id == amqp::ChannelClose::id) {
    ctx.channel.pending_close->has_deleted_queue |= cancelled.has_deleted_queue;
    return {};
  }
  amqp::BasicCancel method;
  amqp::decode(amqp::method_arguments(ctx.channel.method_payload), method);
  // The queue may have been deleted meanwhile. The client needs no basic.cancel for that.
  std::erase(ctx.channel.cancelled_tags, method.consumer_tag);
  // The next request, through any node, must not find an auto-delete queue any more.
  if (cancelled.has_deleted_queue && ctx.awaits_other_shards()) return {};
  if (!method.nowait) ctx.reply(amqp::BasicCancelOk{.consumer_tag = method.consumer_tag});
  return {};
}

// The client confirms a basic.cancel of the server. Nothing is left to do.
MethodError on(MethodContext&, const amqp::BasicCancelOk&) { return {}; }

void on_consumer_cancelled(MethodContext& ctx, const ConsumerCancelled& lost) { cancel_consumer(ctx, lost.consumer); }

void send_consumer_cancels(MethodContext& ctx) {
  std::vector<std::string> tags = std::exchange(ctx.channel.cancelled_tags, {});
  std::sort(tags.begin(), tags.end());
  if (!ctx.session.capabilities.consumer_cancel_notify) return;
  for (const std::string& tag : tags) ctx.reply(amqp::BasicCancel{.consumer_tag = tag, .nowait = true});
}

MethodError on(MethodContext& ctx, const amqp::BasicGet& method) {
  if (method.no_ack && ctx.session.has_lost_socket) return {};
  Result<std::string, ClientError> name = queue_name_or_last(ctx, method.queue);
  if (!name) return name.error();
  Result<const QueueDefinition*, ClientError> queue = readable_queue(ctx, *name);
  if (!queue) return queue.error();
  if (MethodError failure = refuse_for_stream(ctx, **queue, "basic.get")) return failure;
  if (MethodError failure = check_get(ctx, **queue)) return failure;
  GetReply none;
  // Waiting would hold up the acks that end the limit.
  if (!method.no_ack && is_at_unacked_limit(ctx.session, ctx.channel, ctx.step)) return on_get_reply(ctx, none);
  expect_acks(ctx, **queue, 1);
  if ((*queue)->is_partition()) return get_partitioned(ctx, **queue, method.no_ack);
  ctx.request(**queue, get_request(ctx, **queue, method.no_ack));
  return {};
}

MethodError on_get_reply(MethodContext& ctx, GetReply& answer) {
  Channel& channel = ctx.channel;
  if (answer.status == RequestStatus::processed && !answer.message) {
    ctx.count(&MessageCounts::get_empty);
    ctx.reply(amqp::BasicGetEmpty{});
    return {};
  }
  amqp::BasicGet method;
  amqp::decode(amqp::method_arguments(channel.method_payload), method);
  if (answer.status != RequestStatus::processed) {
    const QueueDefinition* queue = ctx.step.catalog.queue(answer.queue.id);
    return queue == nullptr ? queue_not_found(method.queue, ctx.session.vhost_name)
                            : queue_unavailable_error(ctx, queue->name);
  }
  if (method.no_ack && !answer.no_ack && !ack_for_client(ctx, answer)) return retry_method(ctx);
  ctx.count(method.no_ack ? &MessageCounts::get_no_ack : &MessageCounts::get);
  if (method.no_ack) ctx.note_use();
  if (answer.redelivered) ctx.count(&MessageCounts::redeliver);
  const std::uint64_t tag = ++channel.delivery_tag;
  if (!method.no_ack)
    ctx.add_unacked({.tag = tag,
                     .queue = answer.queue,
                     .position = answer.position,
                     .delivered_ms = ctx.step.now.instant_ms,
                     .consumer = {}});
  ctx.reply(amqp::BasicGetOk{.delivery_tag = tag,
                             .redelivered = answer.redelivered,
                             .exchange = answer.message->exchange(),
                             .routing_key = answer.message->routing_key(),
                             .message_count = answer.remaining});
  amqp::append_content_header_frame(ctx.session.output.bytes(), channel.ref.number, answer.message->body_bytes(),
                                    delivered_properties(ctx, *answer.message, answer.counter_kind, answer.counter));
  write_body(ctx.session, channel.ref.number, answer.message);
  if (is_traced(ctx)) trace_delivery(ctx, *answer.message, answer.queue.id, answer.redelivered);
  return {};
}

MethodError on(MethodContext& ctx, const amqp::BasicQos& method) {
  Channel& channel = ctx.channel;
  if (method.prefetch_size != 0)
    return method_error(ReplyCode::not_implemented, fmt::format("prefetch_size!=0 ({})", method.prefetch_size));
  if (method.global) {
    channel.shared_prefetch.limit = method.prefetch_count;
  } else {
    channel.prefetch = method.prefetch_count;
    channel.shared_prefetch.limit = 0;
  }
  pause_auto_acked(ctx);
  update_pauses(ctx);
  ctx.reply(amqp::BasicQosOk{});
  return {};
}

}  // namespace warren::broker::session
