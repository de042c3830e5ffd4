// Closes channels and connections (amqp.md 1.11).
#include <algorithm>
#include <string>
#include <utility>

#include "broker/session/channel/consumers.hpp"
#include "broker/session/checks/client_limits.hpp"
#include "broker/session/connection_log.hpp"
#include "broker/session/methods/handlers.hpp"
#include "broker/session/session.hpp"

namespace warren::broker::session {
namespace {

constexpr std::int64_t kCloseWait_s = 30;

// Returns "NAME - explanation", truncated to the size of a short string.
std::string reply_text(amqp::ReplyCode code, std::string_view text) {
  constexpr std::string_view kEllipsis = "...";
  std::string whole(amqp::reply_name(code));
  if (!text.empty()) whole.append(" - ").append(text);
  if (whole.size() > limits::kReplyTextBytesMax) {
    whole.resize(limits::kReplyTextBytesMax - kEllipsis.size());
    whole.append(kEllipsis);
  }
  return whole;
}

Instant close_deadline(const SessionState& core, const Now& now) {
  const std::int64_t wait_s =
      core.heartbeat_s == 0 ? kCloseWait_s : std::min<std::int64_t>(core.heartbeat_s, kCloseWait_s);
  return now.instant_ms + wait_s * 1000;
}

}  // namespace

void Session::abandon_channels(SessionContext& context) {
  channels_.remove_all([&](Channel& channel) {
    MethodContext ctx{session_, channel, context};
    abandon_channel(ctx);
  });
  session_.unflushed_channels.clear();
  session_.deferred_bytes = 0;
}

void Session::on_disconnect(SessionContext& context) {
  abandon_channels(context);
  count_channels(session_, 0, context);
  if (session_.owns_exclusive_queues) context.proposals.push_back({{}, {}, DeleteExclusiveQueues{session_.self}});
  session_.owns_exclusive_queues = false;
  // tick() has logged why a connection is aborted.
  if (!wants_abort_) log_disconnect(session_, wants_close_ ? State::close_sent : state_, context);
  wants_close_ = true;
}

void Session::fail_connection(amqp::ReplyCode code, std::string_view text, amqp::MethodId method,
                              SessionContext& context) {
  abandon_channels(context);
  if (session_.owns_exclusive_queues) context.proposals.push_back({{}, {}, DeleteExclusiveQueues{session_.self}});
  session_.owns_exclusive_queues = false;
  const std::string whole = reply_text(code, text);
  session_.send(0, amqp::ConnectionClose{.reply_code = static_cast<std::uint16_t>(code),
                                         .reply_text = whole,
                                         .class_id = method.class_id,
                                         .method_id = method.method_id});
  log_connection_error(session_, {code, std::string(text), method}, context);
  state_ = State::close_sent;
  blocked_ = publish_blocked_ = input_paused_ = false;
  timers_.set_deadline(close_deadline(session_, context.now));
}

void Session::fail_framing(std::string_view text, SessionContext& context) {
  if (state_ == State::running) fail_connection(amqp::ReplyCode::frame_error, text, {0, 0}, context);
  discard_input(context, kProtocolErrorDelay_ms);
}

void Session::discard_input(SessionContext& context, std::int64_t delay_ms) {
  state_ = State::discarding_input;
  timers_.set_deadline(context.now.instant_ms + delay_ms);
  timers_.stop_heartbeats();
  unprocessed_.release();
}

// The channels first process their deferred methods, which arrived before connection.close: publishes and acks among
// them must not be lost.
void Session::close_when_idle(SessionContext& context) {
  state_ = State::finishing_methods;
  timers_.set_deadline(close_deadline(session_, context.now));
  if (close_channels(context)) begin_close(context);
}

// Once all channels are idle, closes those with consumers. Returns whether all are idle.
bool Session::close_channels(SessionContext& context) {
  if (!channels_.idle()) return false;
  for (const ChannelNumber number : channels_.open())
    if (Channel* channel = channels_.find(number); channel != nullptr && channel->consumers.size() != 0)
      close_channel(*channel, context);
  return channels_.idle();
}

void Session::begin_close(SessionContext& context) {
  abandon_channels(context);
  state_ = State::deleting_queues;
  if (!session_.owns_exclusive_queues) return send_close_ok(context);
  session_.owns_exclusive_queues = false;
  context.proposals.push_back({session_.self, {}, DeleteExclusiveQueues{session_.self}});
}

void Session::send_close_ok(SessionContext& context) {
  session_.send(0, amqp::ConnectionCloseOk{});
  state_ = State::close_ok_sent;
  timers_.set_deadline(close_deadline(session_, context.now));
}

void Session::force_close(std::string_view reason, SessionContext& context) {
  if (state_ == State::running)
    fail_connection(amqp::ReplyCode::connection_forced, reason, {0, 0}, context);
  else if (state_ != State::close_sent)
    wants_close_ = true;
}

void Session::fail_channel(Channel& channel, const ClientError& error, SessionContext& context) {
  MethodContext ctx{session_, channel, context};
  abandon_channel(ctx);
  channel.closing = true;
  log_channel_error(session_, channel.ref.number, {error.code, error.text, channel.method_id}, context);
  const std::string text = reply_text(error.code, error.text);
  session_.send(channel.ref.number, amqp::ChannelClose{.reply_code = static_cast<std::uint16_t>(error.code),
                                                       .reply_text = text,
                                                       .class_id = channel.method_id.class_id,
                                                       .method_id = channel.method_id.method_id});
}

void Session::close_channel(Channel& channel, SessionContext& context) {
  MethodContext ctx{session_, channel, context};
  channel.method_id = amqp::ChannelClose::id;
  const bool connection_ends = state_ == State::finishing_methods;
  if (cancel_auto_delete_consumers(ctx, !connection_ends)) return;  // resume_channel() calls close_channel() again
  Ring<DeferredItem> later;
  if (!connection_ends) later = std::move(channel.deferred);
  abandon_channel(ctx);
  if (!connection_ends) session_.send(channel.ref.number, amqp::ChannelCloseOk{});
  if (later.empty())
    channels_.remove(channel);
  else
    reopen_channel(channel, std::move(later), context);
}

// Methods have arrived after channel.close: the client may reuse the channel number at once (amqp.md 1.11).
void Session::reopen_channel(Channel& closed, Ring<DeferredItem> later, SessionContext& context) {
  const DeferredItem first = later.pop_front();
  session_.deferred_bytes -= first.bytes;
  const auto* payload = std::get_if<std::string>(&first.command);
  const amqp::MethodId id = payload == nullptr ? amqp::BasicPublish::id : amqp::method_id(*payload);
  if (id != amqp::ChannelOpen::id)
    return fail_connection(amqp::ReplyCode::channel_error, "expected 'channel.open'", id, context);
  ++context.counts.churn().channel_created;
  auto open = std::make_unique<Channel>(ChannelRef{++session_.channels_opened, closed.ref.number});
  open->content = std::move(closed.content);
  open->deferred = std::move(later);
  channels_.remove(closed);
  session_.send(open->ref.number, amqp::ChannelOpenOk{});
  channels_.insert(std::move(open));
}

}  // namespace warren::broker::session
