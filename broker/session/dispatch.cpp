// Passes frames to the method handlers, channel by channel.
#include <fmt/core.h>

#include <cstring>
#include <utility>
#include <variant>

#include "amqp/wire/erlang_text.hpp"
#include "amqp/wire/frame_rules.hpp"
#include "broker/session/channel/consumers.hpp"
#include "broker/session/methods/handlers.hpp"
#include "broker/session/methods/names.hpp"
#include "broker/session/methods/waiting_method.hpp"
#include "broker/session/session.hpp"

namespace warren::broker::session {
namespace {

using amqp::FrameType;
using amqp::ReplyCode;
using Step = amqp::ContentAssembler::Step;

constexpr amqp::MethodId kPublish = amqp::BasicPublish::id;

// Cost of a method in addition to its frames, in units of WorkBudget: for the class basic, and for all others.
constexpr std::uint64_t kBasicUnits = 5;
constexpr std::uint64_t kDefinitionUnits = 1000;

bool is_get(const DeferredMethod& method) {
  const auto* payload = std::get_if<std::string>(&method);
  return payload != nullptr && amqp::method_id(*payload) == amqp::BasicGet::id;
}

}  // namespace

void Session::on_connection_frame(const amqp::Frame& frame, SessionContext& context) {
  if (frame.channel == 0 && frame.is(FrameType::method) && amqp::is_well_placed(frame))
    return on_connection_method(frame, context);
  if (state_ == State::handshake && handshake_.is_opening() && frame.channel != 0)
    return fail_connection(ReplyCode::unexpected_frame,
                           fmt::format("type {}, {}", frame.type, amqp::octets_text(frame.payload)), {0, 0}, context);
  if (state_ == State::handshake) {
    if (!frame.is(FrameType::heartbeat)) discard_input(context, kProtocolErrorDelay_ms);
    return;
  }
  if (state_ == State::running && !amqp::is_well_placed(frame)) fail_with(amqp::misplaced_frame(frame), context);
}

void Session::on_connection_method(const amqp::Frame& frame, SessionContext& context) {
  amqp::Method method;
  const amqp::DecodeStatus status = amqp::decode_method(frame.payload, method);
  if (state_ == State::handshake) {
    if (status != amqp::DecodeStatus::ok) return discard_input(context, kProtocolErrorDelay_ms);
    return continue_handshake(handshake_.step(method, session_, context), context);
  }
  if (std::holds_alternative<amqp::ConnectionCloseOk>(method) && state_ == State::close_sent) {
    wants_close_ = true;
    return;
  }
  if (std::holds_alternative<amqp::ConnectionClose>(method)) {
    if (state_ == State::close_sent || state_ == State::close_ok_sent)
      return session_.send(0, amqp::ConnectionCloseOk{});
    if (state_ == State::running) close_when_idle(context);
    return;
  }
  if (state_ != State::running) return;
  if (status == amqp::DecodeStatus::unknown_method) {
    wants_close_ = true;
    return;
  }
  if (status != amqp::DecodeStatus::ok)
    return fail_connection(ReplyCode::frame_error, amqp::cannot_decode_text(amqp::method_arguments(frame.payload)),
                           amqp::method_id(frame.payload), context);
  if (const auto* update = std::get_if<amqp::ConnectionUpdateSecret>(&method))
    return renew_token(update->new_secret, context);
  fail_connection(ReplyCode::channel_error, "unexpected method in connection state running",
                  amqp::method_id(frame.payload), context);
}

void Session::continue_handshake(const Handshake::Result& result, SessionContext& context) {
  if (result.error) fail_with(*result.error, context);
  if (result.progress == Handshake::Progress::refused) return discard_input(context, kProtocolErrorDelay_ms);
  const Instant now = context.now.instant_ms;
  if (result.progress == Handshake::Progress::delayed) {
    timers_.delay_login(now + access::LoginThrottle::kDelay_ms);
  } else if (result.progress == Handshake::Progress::tuned) {
    // The headers of a restored message may have grown beyond what a client can send.
    reader_.set_frame_max(session_.client.link == LinkRole::migration ? 0 : session_.frame_max);
    timers_.start_heartbeats(session_.heartbeat_s, now);
  } else if (result.progress == Handshake::Progress::opened) {
    state_ = State::running;
    timers_.set_deadline(kNever);
    timers_.end_token_at(to_instant(session_.rights.user()->identity().ends_at_ms, context.now));
    timers_.plan_unacked_check(now, context.settings.consumer_timeout_ms);
  }
}

void Session::fail_with(const amqp::ProtocolError& error, SessionContext& context) {
  fail_connection(error.code, error.text, error.method, context);
}

void Session::on_channel_frame(const amqp::Frame& frame, SessionContext& context) {
  if (!amqp::is_well_placed(frame)) [[unlikely]]
    return fail_with(amqp::misplaced_frame(frame), context);
  Channel* const found = channels_.find(frame.channel);
  if (found == nullptr) [[unlikely]] {
    if (const auto error = lifecycle(context).open(frame)) fail_with(*error, context);
    return;
  }
  Channel& channel = *found;
  ContentReader& content = channel.content;
  Step step = Step::more;
  if (frame.is(FrameType::body)) {
    step = content.body(frame.payload, frame.last);
  } else if (frame.is(FrameType::header)) {
    const std::string address =
        channel.reply_consumer ? own_reply_address(MethodContext{session_, channel, context}) : std::string();
    PropertyRules rules{session_.user(), session_.impersonator, address};
    // A migrated message has arrived at the other broker.
    if (context.settings.arrival_headers.is_on() && session_.client.link != LinkRole::migration) [[unlikely]] {
      rules.adds_headers = &context.settings;
      rules.now_ms = context.now.wall_ms();
    }
    step = content.header(frame.payload, rules, channel.closing ? 0 : context.settings.max_message_size,
                          context.properties);
  } else if (step = content.method(); step == Step::complete) {
    return on_method(channel, frame.payload, context);
  }
  if (step == Step::error) return fail_with(content.error(), context);
  if (step != Step::complete) return channels_.add_incomplete(channel, frame);
  channels_.end_incomplete(channel);
  std::unique_ptr<IncomingPublish>& publish = content.publish();
  if (channel.closing) return publish.reset();
  if (channel.awaiting == ChannelWait::none && channel.deferred.empty()) [[likely]] {
    MethodContext ctx{session_, channel, context};
    channel.method_id = kPublish;
    finish_method(channel, on_publish(ctx, publish), context);
    // The channel keeps the publish for reuse, but must not keep its routing keys or a refused body.
    if (publish && (publish->extras || publish->builder)) [[unlikely]] {
      publish->extras.reset();
      publish->builder = MessageBuilder();
    }
  } else {
    const std::size_t bytes = publish->footprint_bytes();
    defer_method(channel, std::move(publish), bytes, context);
  }
}

// ---- methods ----

void Session::on_method(Channel& channel, std::string_view payload, SessionContext& context) {
  const amqp::MethodId id = amqp::method_id(payload);
  if (id == kPublish) {
    const std::string_view arguments = amqp::method_arguments(payload);
    if (!channel.content.begin_publish(arguments))
      fail_connection(ReplyCode::frame_error, amqp::cannot_decode_text(arguments), id, context);
    return;
  }
  if (channel.closing) return on_closing_method(channel, id, context);
  if (channel.awaiting == ChannelWait::none && channel.deferred.empty()) return run_method(channel, payload, context);
  if (id == amqp::ChannelClose::id) {
    MethodContext ctx{session_, channel, context};
    withhold_deliveries(ctx);
  }
  defer_method(channel, std::string(payload), payload.size(), context);
}

void Session::on_closing_method(Channel& channel, amqp::MethodId id, SessionContext& context) {
  // A channel.close that crosses ours is answered, but only close-ok frees the channel number.
  if (id == amqp::ChannelClose::id) return session_.send(channel.ref.number, amqp::ChannelCloseOk{});
  if (id == amqp::ChannelCloseOk::id) return channels_.remove(channel);
  if (id == amqp::ChannelOpen::id) fail_connection(ReplyCode::channel_error, "second 'channel.open' seen", id, context);
}

void Session::run_method(Channel& channel, std::string_view payload, SessionContext& context) {
  const amqp::MethodId id = amqp::method_id(payload);
  if (id == amqp::ChannelOpen::id)
    return fail_connection(ReplyCode::channel_error, "second 'channel.open' seen", id, context);
  if (id == amqp::ChannelClose::id) return close_channel(channel, context);
  if (amqp::method_name(id).empty()) {
    wants_close_ = true;
    return;
  }
  context.work.spend(id.class_id == amqp::BasicAck::id.class_id ? kBasicUnits : kDefinitionUnits);
  MethodContext ctx{session_, channel, context};
  finish_method(channel, start_method(ctx, payload), context);
}

void Session::defer_method(Channel& channel, DeferredMethod command, std::size_t bytes, SessionContext& context) {
  if (channel.awaiting == ChannelWait::commit || channel.awaiting == ChannelWait::commit_rest) {
    const auto* payload = std::get_if<std::string>(&command);
    return fail_connection(ReplyCode::channel_error, "unexpected command while processing 'tx.commit'",
                           payload != nullptr ? amqp::method_id(*payload) : kPublish, context);
  }
  channel.deferred.push_back({std::move(command), bytes});
  session_.deferred_bytes += bytes;
}

void Session::run_deferred(ChannelNumber number, SessionContext& context) {
  // A method may close the channel or the connection, or replace the channel by a new one.
  while (!wants_abort_ && (state_ == State::running || state_ == State::finishing_methods)) {
    Channel* found = channels_.find(number);
    if (found == nullptr) return;
    Channel& channel = *found;
    if (channel.closing || channel.awaiting != ChannelWait::none || channel.deferred.empty()) return;
    if (context.work.spent()) {
      session_.finish_later(channel.ref);
      wants_turn_ = true;
      return;
    }
    if (is_get(channel.deferred.front().command) && must_hold_gets(context)) {
      holds_gets_ = true;
      return;
    }
    DeferredItem waiting = channel.deferred.pop_front();
    session_.deferred_bytes -= waiting.bytes;
    run_guarded(context, [&] {
      if (const auto* payload = std::get_if<std::string>(&waiting.command))
        return run_method(channel, *payload, context);
      MethodContext ctx{session_, channel, context};
      channel.method_id = kPublish;
      finish_method(channel, on_publish(ctx, std::get<std::unique_ptr<IncomingPublish>>(waiting.command)), context);
    });
  }
}

void Session::release_gets() {
  holds_gets_ = false;
  for_each_channel([&](const Channel& channel) {
    if (channel.awaiting == ChannelWait::none && !channel.deferred.empty()) session_.finish_later(channel.ref);
  });
  wants_turn_ = true;
}

void Session::resume_channel(Channel& channel, const MethodError& failure, SessionContext& context) {
  const ChannelNumber number = channel.ref.number;
  if (channel.method_id == amqp::ChannelClose::id)
    close_channel(channel, context);
  else
    finish_method(channel, failure, context);
  run_deferred(number, context);
}

void Session::finish_method(Channel& channel, const MethodError& failure, SessionContext& context) {
  wants_turn_ |= !session_.unfinished_channels.empty();
  // An idle channel must not keep its last method, which can be as large as a frame.
  if (!channel.method_payload.empty() && (failure || channel.awaiting == ChannelWait::none)) [[unlikely]]
    std::string().swap(channel.method_payload);
  if (!failure) [[likely]]
    return;
  if (amqp::is_connection_error(failure->code))
    fail_connection(failure->code, failure->text, channel.method_id, context);
  else
    lifecycle(context).fail(channel, *failure);
}

}  // namespace warren::broker::session
