// Handles channel.flow, access.request and confirm.select.
#include "broker/session/methods/handlers.hpp"

namespace warren::broker::session {

using amqp::ReplyCode;

MethodError on(MethodContext& ctx, const amqp::ChannelFlow& method) {
  if (!method.active) return method_error(ReplyCode::not_implemented, "active=false");
  ctx.reply(amqp::ChannelFlowOk{.active = true});
  return {};
}

MethodError on(MethodContext& ctx, const amqp::AccessRequest&) {
  constexpr std::uint16_t kAnyTicket = 1;
  ctx.reply(amqp::AccessRequestOk{.ticket = kAnyTicket});
  return {};
}

MethodError on(MethodContext& ctx, const amqp::ConfirmSelect& method) {
  if (ctx.channel.mode == ChannelMode::transactional)
    return method_error(ReplyCode::precondition_failed, "cannot switch from tx to confirm mode");
  ctx.channel.mode = ChannelMode::confirming;
  if (!method.nowait) ctx.reply(amqp::ConfirmSelectOk{});
  return {};
}

}  // namespace warren::broker::session
