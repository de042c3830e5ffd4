#include "broker/session/channel/channel_lifecycle.hpp"

#include <fmt/core.h>

#include <memory>
#include <utility>

#include "broker/session/channel/consumers.hpp"
#include "broker/session/checks/client_limits.hpp"
#include "broker/session/checks/consumer_timeout.hpp"
#include "broker/session/client_events.hpp"
#include "broker/session/connection_log.hpp"
#include "broker/session/methods/handlers.hpp"

namespace warren::broker::session {

using amqp::ProtocolError;
using amqp::ReplyCode;

std::string reply_text(amqp::ReplyCode code, std::string_view text) {
  constexpr std::string_view kEllipsis = "...";
  std::string full_text(amqp::reply_name(code));
  if (!text.empty()) full_text.append(" - ").append(text);
  if (full_text.size() > limits::kReplyTextBytesMax) {
    full_text.resize(limits::kReplyTextBytesMax - kEllipsis.size());
    full_text.append(kEllipsis);
  }
  return full_text;
}

std::optional<ProtocolError> ChannelLifecycle::open(const amqp::Frame& frame) {
  const std::size_t most = session_.channel_max;
  const auto over_limit = [this](std::string reason) {
    session_.is_over_limit = true;
    return ProtocolError{ReplyCode::not_allowed, std::move(reason)};
  };
  if (most != 0 && channels_.size() >= most)
    return over_limit(fmt::format("number of channels opened ({}) has reached the negotiated channel_max ({})",
                                  channels_.size(), most));
  if (!frame.is(amqp::FrameType::method)) {
    amqp::ContentAssembler unopened;
    unopened.body({}, true);
    return unopened.error();
  }
  const amqp::MethodId id = amqp::method_id(frame.payload);
  if (id != amqp::ChannelOpen::id) return ProtocolError{ReplyCode::channel_error, "expected 'channel.open'", id};
  count_channels(session_, channels_.size(), context_);
  if (std::optional<std::string> reason = check_channels(session_, context_)) return over_limit(*std::move(reason));
  ++context_.counts.churn().channel_created;
  auto opened = std::make_unique<Channel>(ChannelRef{++session_.channels_opened, frame.channel});
  opened->opened_in = context_.counts.interval();
  opened->prefetch = session_.client.internal ? 0 : context_.settings.default_consumer_prefetch;
  channels_.insert(std::move(opened));
  emit_channel_created(session_, frame.channel, context_);
  session_.send(frame.channel, amqp::ChannelOpenOk{});
  return {};
}

std::optional<ProtocolError> ChannelLifecycle::close(Channel& channel, bool connection_ends) {
  MethodContext ctx{session_, channel, context_};
  channel.method_id = amqp::ChannelClose::id;
  if (channel.unplaced != 0 && !session_.is_closed_by_broker) {
    channel.awaiting = ChannelWait::cluster;
    withhold_deliveries(ctx);
    return {};
  }
  // The client may have opened the channel again, and published on it, before it closed its connection.
  connection_ends &= channel.deferred.empty();
  if (cancel_auto_delete_consumers(ctx, !connection_ends)) return {};
  Ring<DeferredItem> later;
  if (!connection_ends) later = std::move(channel.deferred);
  abandon_channel(ctx);
  if (!connection_ends) session_.send(channel.ref.number, amqp::ChannelCloseOk{});
  if (!later.empty()) return reopen(channel, std::move(later));
  channels_.remove(channel);
  return {};
}

// Methods have arrived after channel.close: the client may reuse the channel number at once.
std::optional<ProtocolError> ChannelLifecycle::reopen(Channel& closed, Ring<DeferredItem> later) {
  const DeferredItem first = later.pop_front();
  session_.deferred_bytes -= first.bytes;
  const auto* payload = std::get_if<std::string>(&first.command);
  const amqp::MethodId id = payload == nullptr ? amqp::BasicPublish::id : amqp::method_id(*payload);
  if (id != amqp::ChannelOpen::id) return ProtocolError{ReplyCode::channel_error, "expected 'channel.open'", id};
  ++context_.counts.churn().channel_created;
  auto opened = std::make_unique<Channel>(ChannelRef{++session_.channels_opened, closed.ref.number});
  opened->opened_in = context_.counts.interval();
  opened->prefetch = session_.client.internal ? 0 : context_.settings.default_consumer_prefetch;
  opened->content = std::move(closed.content);
  opened->deferred = std::move(later);
  channels_.remove(closed);
  emit_channel_created(session_, opened->ref.number, context_);
  session_.send(opened->ref.number, amqp::ChannelOpenOk{});
  channels_.insert(std::move(opened));
  return {};
}

bool ChannelLifecycle::close_consuming() {
  if (!channels_.idle()) return false;
  for (const ChannelNumber number : channels_.open())
    if (Channel* channel = channels_.find(number); channel != nullptr && channel->consumers.size() != 0)
      (void)close(*channel, true);  // only reopening can fail
  return channels_.idle();
}

void ChannelLifecycle::on_close_waiting() {
  channels_.for_each([&](Channel& channel) {
    MethodContext ctx{session_, channel, context_};
    withhold_deliveries(ctx);
  });
}

void ChannelLifecycle::fail(Channel& channel, const ClientError& error) {
  bool has_deferred_close = false;
  for (std::size_t index = 0; index < channel.deferred.size(); ++index)
    if (const auto* payload = std::get_if<std::string>(&channel.deferred[index].command))
      has_deferred_close |= amqp::method_id(*payload) == amqp::ChannelClose::id;
  MethodContext ctx{session_, channel, context_};
  abandon_channel(ctx);
  channel.closing = true;
  log_channel_error(session_, channel.ref.number, {error.code, error.text, channel.method_id}, context_);
  const std::string text = reply_text(error.code, error.text);
  session_.send(channel.ref.number, amqp::ChannelClose{.reply_code = static_cast<std::uint16_t>(error.code),
                                                       .reply_text = text,
                                                       .class_id = channel.method_id.class_id,
                                                       .method_id = channel.method_id.method_id});
  // The client's channel.close has crossed ours, and must be answered although the other deferred methods are dropped.
  if (has_deferred_close) session_.send(channel.ref.number, amqp::ChannelCloseOk{});
}

void ChannelLifecycle::fail_overdue() {
  AckDeadlines deadlines(context_.catalog, context_.settings.consumer_timeout_ms, context_.now.instant_ms);
  channels_.for_each([&](Channel& channel) {
    if (channel.closing || channel.method_id == amqp::ChannelClose::id) return;
    const std::int64_t limit_ms = deadlines.overdue_limit_ms(channel.unacked);
    if (limit_ms == 0) return;
    channel.method_id = {0, 0};
    fail(channel, consumer_timeout_error(channel.ref.number, limit_ms));
  });
}

void ChannelLifecycle::abandon_all() {
  channels_.remove_all([&](Channel& channel) {
    MethodContext ctx{session_, channel, context_};
    abandon_channel(ctx);
  });
  session_.unflushed_channels.clear();
  session_.deferred_bytes = 0;
}

}  // namespace warren::broker::session
