#include "broker/session/methods/waiting_method.hpp"

#include <concepts>
#include <string>
#include <utility>
#include <variant>

#include "amqp/codec.hpp"
#include "amqp/wire/erlang_text.hpp"
#include "broker/session/methods/access.hpp"
#include "broker/session/methods/handlers.hpp"
#include "broker/session/methods/partition_walk.hpp"

namespace warren::broker::session {
namespace {

template <class Method>
concept Handled = requires(MethodContext& ctx, const Method& method) {
  { on(ctx, method) } -> std::same_as<MethodError>;
};

// Decodes the payload of a method frame and calls its handler.
MethodError handle_method(MethodContext& ctx, std::string_view payload) {
  amqp::Method method;
  switch (amqp::decode_method(payload, method)) {
    case amqp::DecodeStatus::ok: break;
    case amqp::DecodeStatus::bad_utf8:
      ctx.channel.method_id = {0, 0};
      return method_error(amqp::ReplyCode::frame_error, "Malformed UTF-8 in shortstr");
    case amqp::DecodeStatus::too_deep: return precondition_failed(amqp::too_deep_text("arguments"));
    default:
      return method_error(amqp::ReplyCode::frame_error, amqp::cannot_decode_text(amqp::method_arguments(payload)));
  }
  return std::visit(
      [&]<class M>(const M& decoded) -> MethodError {
        if constexpr (Handled<M>)
          return on(ctx, decoded);
        else
          return method_error(amqp::ReplyCode::command_invalid, "unimplemented method");
      },
      method);
}

// Runs the handler, and keeps the payload if the method waits.
MethodError run_handler(MethodContext& ctx, std::string_view payload) {
  MethodError failure = handle_method(ctx, payload);
  if (waits_for_backend(ctx.channel)) failure.reset();
  if (failure && must_await_cluster(ctx, *failure)) {
    failure.reset();
    ctx.channel.awaiting = ChannelWait::cluster;
  }
  if (!failure && ctx.channel.awaiting != ChannelWait::none) ctx.channel.method_payload.assign(payload);
  return failure;
}

struct IsAwaited {
  const Channel& channel;

  bool by(amqp::MethodId method, const QueueRef& queue) const {
    return channel.method_id == method && channel.pending_request.queue == queue;
  }
  bool operator()(const InspectReply& e) const {
    return by(is_walking(channel) ? channel.method_id : amqp::QueueDeclare::id, e.queue);
  }
  bool operator()(const PurgeReply& e) const { return by(amqp::QueuePurge::id, e.queue); }
  bool operator()(const DeleteReply& e) const { return by(amqp::QueueDelete::id, e.queue); }
  bool operator()(const GetReply& e) const { return by(amqp::BasicGet::id, e.queue); }
  bool operator()(const ConsumeOk& e) const {
    return by(amqp::BasicConsume::id, e.queue) && channel.pending_request.consumer == e.consumer;
  }
  bool operator()(const ConsumeRefused& e) const {
    return by(amqp::BasicConsume::id, e.queue) && channel.pending_request.consumer == e.consumer;
  }
  bool operator()(const CancelOk& e) const {
    return (by(amqp::BasicCancel::id, e.queue) || by(amqp::ChannelClose::id, e.queue)) &&
           channel.pending_request.consumer == e.consumer;
  }
  template <class Other>
  bool operator()(const Other&) const {
    return false;
  }
};

}  // namespace

MethodError start_method(MethodContext& ctx, std::string_view payload) {
  ctx.channel.method_id = amqp::method_id(payload);
  ctx.channel.catalog_reply = ProposalOutcome::none;
  ctx.channel.probe = OwnerProbe::none;
  ctx.channel.generated_name.clear();
  if (ChannelPartitions* partitions = ctx.channel.partitions.get()) {
    partitions->walk.reset();
    // Other methods may change the numbers of ready messages, and the client expects to see that.
    const amqp::MethodId id = ctx.channel.method_id;
    if (id != amqp::BasicGet::id && id != amqp::BasicAck::id) partitions->last_get.reset();
  }
  return run_handler(ctx, payload);
}

MethodError retry_method(MethodContext& ctx) {
  // The decoded method refers to the payload, and the channel may keep it again.
  const std::string payload = std::move(ctx.channel.method_payload);
  return run_handler(ctx, payload);
}

MethodError on_proposal_reply(MethodContext& ctx, ProposalReply& reply) {
  Channel& channel = ctx.channel;
  if (reply.error) return std::move(reply.error);
  channel.catalog_reply = reply.changed ? ProposalOutcome::changed : ProposalOutcome::unchanged;
  if (channel.method_id == amqp::ChannelClose::id) return {};
  if (reply.changed) ctx.note_use();
  return retry_method(ctx);
}

bool takes_late_reply(const Channel& channel, const QueueEvent& event) {
  const auto* accepted = std::get_if<ConsumeOk>(&event);
  if (accepted == nullptr || channel.method_id != amqp::BasicConsume::id) return false;
  const ChannelConsumer* consumer = channel.consumers.find(accepted->consumer);
  return consumer != nullptr && consumer->no_ack && channel.pending_consumer() == consumer->id;
}

bool is_awaited(const Channel& channel, const QueueEvent& event) {
  if (channel.awaiting != ChannelWait::queue_reply || channel.probe == OwnerProbe::sent) return false;
  return std::visit(IsAwaited{channel}, event) || takes_late_reply(channel, event);
}

MethodError on_queue_reply(MethodContext& ctx, QueueEvent& event) {
  if (is_walking(ctx.channel) && add_to_walk(ctx.channel, event)) return retry_method(ctx);
  if (const auto* counted = std::get_if<InspectReply>(&event)) return on_inspect_reply(ctx, *counted);
  if (const auto* purged = std::get_if<PurgeReply>(&event)) return on_purge_reply(ctx, *purged);
  if (const auto* answer = std::get_if<DeleteReply>(&event)) return on_delete_reply(ctx, *answer);
  if (const auto* accepted = std::get_if<ConsumeOk>(&event)) return on_consume_accepted(ctx, *accepted);
  if (const auto* refused = std::get_if<ConsumeRefused>(&event)) return on_consume_refused(ctx, *refused);
  if (const auto* cancelled = std::get_if<CancelOk>(&event)) return on_cancel_ok(ctx, *cancelled);
  if (auto* answer = std::get_if<GetReply>(&event)) return on_get_reply(ctx, *answer);
  return {};
}

}  // namespace warren::broker::session
