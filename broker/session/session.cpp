// Input, output and timers of a session. dispatch.cpp handles the frames.
#include "broker/session/session.hpp"

#include <algorithm>
#include <type_traits>
#include <utility>
#include <variant>

#include "amqp/frame_writer.hpp"
#include "broker/queue/undeliverable.hpp"
#include "broker/session/channel/consumers.hpp"
#include "broker/session/channel/partitioned_consumers.hpp"
#include "broker/session/checks/client_limits.hpp"
#include "broker/session/connection_log.hpp"
#include "broker/session/methods/handlers.hpp"
#include "broker/session/methods/names.hpp"
#include "broker/session/methods/waiting_method.hpp"
#include "broker/session/stale_events.hpp"

namespace warren::broker::session {
namespace {

// Events for services name no channel. A session gets one only from a peer that sends nonsense, and drops it.
template <class Event>
ChannelRef addressed_channel(const Event& event) {
  if constexpr (requires { event.channel; })
    return event.channel;
  else
    return {};
}

// Cost of a frame, in units of WorkBudget.
constexpr std::uint64_t kFrameUnits = 5;
constexpr std::uint64_t kBytesPerUnit = 64;
// The first bytes of a TLS client.
constexpr std::string_view kTlsHandshakeRecord = "\x16\x03";

// Continues the channel's method if it waits for the session's next turn.
MethodError resume_method(MethodContext& ctx) {
  ChannelWait& awaiting = ctx.channel.awaiting;
  switch (awaiting) {
    case ChannelWait::key_checks: awaiting = ChannelWait::none; return {};
    case ChannelWait::route: awaiting = ChannelWait::none; return resume_publish(ctx);
    case ChannelWait::commit_rest: awaiting = ChannelWait::none; return resume_commit(ctx);
    case ChannelWait::ack_rest: awaiting = ChannelWait::none; return continue_ack(ctx);
    default: return {};
  }
}

// Applies a change of other nodes to a channel. Returns whether its pending request must be sent again.
bool must_retry_after(MethodContext& ctx, const NodeLoss& lost) { return handle_node_down(ctx, lost); }
bool must_retry_after(MethodContext& ctx, const OwnersMoved& change) { return handle_owner_changes(ctx, change.moves); }
bool must_retry_after(MethodContext& ctx, const NodeResolved& change) {
  resume_consumers(ctx, change.found);
  return false;
}
bool must_retry_after(MethodContext& ctx, const NodeStalled& change) {
  reject_unconfirmed(ctx, change.node);
  return false;
}
bool must_retry_after(MethodContext& ctx, const ForwardedPublishesLost& change) {
  reject_forwarded_to(ctx, change.node);
  return false;
}
bool must_retry_after(MethodContext& ctx, const RouteAbandoned& route) {
  // A channel notes the new owner for its open publishes only if that is another node.
  if (route.owner == ctx.session.self.node)
    reject_unconfirmed(ctx, route.former_owner);
  else
    reject_forwarded_to(ctx, route.owner);
  return false;
}
bool must_retry_after(MethodContext& ctx, const MovesMissed& change) {
  reject_from_former_owners(ctx, change.moves);
  return false;
}
bool must_retry_after(MethodContext& ctx, const PartitionsUpdated&) {
  follow_all_partitions(ctx);
  return false;
}

bool must_retry_after(MethodContext& ctx, const WaitsEnded&) {
  return ctx.channel.probe == OwnerProbe::sent &&
         !ctx.step.catalog.node_reachable(ctx.channel.pending_request.owner_node);
}

// Runs the method that has waited for ChannelWait::cluster again. A held publish is the first deferred method.
MethodError retry_after_wait(MethodContext& ctx) {
  const amqp::MethodId method = ctx.channel.method_id;
  return method == amqp::BasicPublish::id || method == amqp::ChannelClose::id ? MethodError() : retry_method(ctx);
}

void count_bytes(SessionState& session, const SocketCounts& more, SessionContext& context) {
  // Heartbeats start no history, so that idle connections need no memory for one.
  constexpr std::uint64_t kHeartbeatBytes = 8;
  ClientCounts& counts = context.counts;
  if (more.recv_oct + more.send_oct > kHeartbeatBytes) session.sockets.enter(counts.interval(), counts.retention());
  session.sockets.now += more;
  counts.add(more, session.vhost_traffic.get());
}

const char* describe_bad_header(std::string_view header) {
  if (header.starts_with(kTlsHandshakeRecord)) return "the client uses TLS, but this is not a TLS port";
  // The fifth byte selects plain AMQP, TLS or SASL (AMQP 1.0, 2.2).
  if (header.starts_with("AMQP") && header.ends_with(std::string_view("\1\0\0", 3)))
    return "bad_version: the client speaks AMQP 1.0, but Warren supports only AMQP 0-9-1; use a client library for "
           "that";
  return "bad_header: the client does not speak AMQP 0-9-1";
}

}  // namespace

Session::Session(SessionRef self, ClientAddress peer, const SessionSettings& settings, const Now& now)
    : timers_(now.instant_ms + settings.handshake_timeout_ms) {
  session_.self = self;
  session_.client = std::move(peer);
  session_.connected_at_ms = now.wall_ms();
  session_.sockets = Tracked<SocketCounts>(interval_at(now.wall_s));
  const bool accepts_tokens = settings.logins.uses(access::Backend::oauth2);
  reader_.set_frame_max(limits::kFrameBytesMin + (accepts_tokens ? limits::kTokenBytesMax : 0));
}

void Session::receive(std::string_view bytes, SessionContext& context) {
  count_bytes(session_, {.recv_oct = bytes.size(), .recv_cnt = 1}, context);
  timers_.on_input();
  if (state_ == State::discarding_input || wants_close_) return;
  if (unprocessed_.empty() && !throttle_.is_paused()) {
    process(bytes, context);
    return;
  }
  unprocessed_.append(bytes);
  if (!throttle_.is_paused()) process_kept_input(context);
}

void Session::process_kept_input(SessionContext& context) {
  ByteBuffer input = std::move(unprocessed_);
  unprocessed_ = ByteBuffer();
  process(input.view(), context);
}

void Session::process(std::string_view bytes, SessionContext& context) {
  run_guarded(context, [&] { process_frames(bytes, context); });
}

void Session::process_frames(std::string_view bytes, SessionContext& context) {
  if (state_ == State::awaiting_header && !read_header(bytes, context)) return;
  reader_.feed(bytes);
  amqp::Frame frame;
  while (true) {
    switch (reader_.next(frame)) {
      case amqp::FrameReader::ReadStatus::need_input: return;
      case amqp::FrameReader::ReadStatus::error: return fail_framing(reader_.error(), context);
      case amqp::FrameReader::ReadStatus::frame: break;
    }
    if (InputThrottle::must_hold(frame, state_, session_, context)) [[unlikely]] {
      throttle_.hold_publish(session_, context);
      return reader_.take_unprocessed(frame, unprocessed_);
    }
    if (session_.may_move && running() && choose_shard(frame, session_, channels_, context)) [[unlikely]] {
      throttle_.pause();
      return reader_.take_unprocessed(frame, unprocessed_);
    }
    if (frame.channel != 0 && state_ == State::running) [[likely]] {
      on_channel_frame(frame, context);
    } else if (waits_for_login() && frame.is(amqp::FrameType::method)) {
      // Reading pauses only now, so that the driver notices if a waiting client disconnects.
      throttle_.pause();
      return reader_.take_unprocessed(frame, unprocessed_);
    } else {
      on_connection_frame(frame, context);
    }
    if (state_ == State::discarding_input || wants_close_) return;
    context.work.spend(kFrameUnits + frame.payload.size() / kBytesPerUnit);
    if (context.work.spent()) [[unlikely]]
      wants_turn_ = true;
    if (must_pause_reading(context)) [[unlikely]] {
      throttle_.pause();
      unprocessed_.append(reader_.take_unread());
      return;
    }
  }
}

bool Session::read_header(std::string_view& bytes, SessionContext& context) {
  if (bytes.size() < amqp::kProtocolHeaderBytes) {
    unprocessed_.append(bytes);
    return false;
  }
  const std::string_view header = bytes.substr(0, amqp::kProtocolHeaderBytes);
  bytes.remove_prefix(amqp::kProtocolHeaderBytes);
  if (header == amqp::kProtocolHeader || header == amqp::kProtocolHeader09) {
    log_accepted(session_, context);
    handshake_.start(session_, context);
    state_ = State::handshake;
    return true;
  }
  log_problem(session_, describe_bad_header(header), context);
  session_.output.bytes().append(amqp::kProtocolHeader);  // our version
  wants_close_ = true;
  return false;
}

void Session::take_turn(SessionContext& context) {
  wants_turn_ = false;
  if (state_ == State::discarding_input || wants_close_) return;
  for (const ChannelRef ref : std::exchange(session_.unfinished_channels, {})) {
    Channel* channel = channels_.find_open(ref);
    if (channel == nullptr) continue;
    if (context.work.spent()) {
      session_.finish_later(ref);
      continue;
    }
    MethodContext ctx{session_, *channel, context};
    run_guarded(context, [&] { finish_method(*channel, resume_method(ctx), context); });
    run_deferred(ref.number, context);
  }
  wants_turn_ |= !session_.unfinished_channels.empty();
  update_reading(context);
}

void Session::update_reading(SessionContext& context) {
  throttle_.update_blocked(state_, session_, context);
  if (!throttle_.is_paused() || must_pause_reading(context)) return;
  throttle_.resume();
  if (!unprocessed_.empty()) process_kept_input(context);
}

void Session::on_sent(std::size_t bytes, SessionContext& context) {
  count_bytes(session_, {.send_oct = bytes, .send_cnt = 1}, context);
  session_.unsent_bytes -= bytes;
  session_.reply_bytes -= std::min(session_.reply_bytes, bytes);
  session_.delivery_bytes -= std::min(session_.delivery_bytes, bytes);
  timers_.on_all_read();
  update_reading(context);
}

void Session::on_partial_send(const SessionContext& context) {
  timers_.expect_read(context.now.instant_ms, context.settings.send_timeout_ms);
}

void Session::on_output_taken(std::size_t bytes, const SessionContext& context) {
  session_.unsent_bytes += bytes;
  on_partial_send(context);
  timers_.on_output(context.now.instant_ms);
}

void Session::end_step(SessionContext& context) {
  if (throttle_.is_paused()) update_reading(context);
  if (holds_gets_ && !must_hold_gets(context)) [[unlikely]]
    release_gets();
  if (session_.shortest_ack_limit_ms != UINT32_MAX) [[unlikely]]
    timers_.check_unacked_within(context.now.instant_ms, session_.shortest_ack_limit_ms);
  context.flushing_channels.swap(session_.unflushed_channels);
  for (const ChannelNumber number : context.flushing_channels) {
    Channel* found = channels_.find(number);
    if (found == nullptr) continue;
    Channel& channel = *found;
    channel.unflushed = false;
    if (channel.closing) continue;
    MethodContext ctx{session_, channel, context};
    // queue.delete-ok precedes the basic.cancel of the queue's consumers.
    const bool is_deleting = channel.awaiting != ChannelWait::none && channel.method_id == amqp::QueueDelete::id;
    if (!channel.cancelled_tags.empty() && !is_deleting) send_consumer_cancels(ctx);
    if (channel.unconfirmed.has_changed()) write_confirms(ctx);
    const bool committing = channel.awaiting == ChannelWait::commit;
    if (MethodError failure = committing ? finish_commit(ctx) : MethodError())
      finish_method(channel, failure, context);
    else if (!send_window_updates(ctx) || !channel.cancelled_tags.empty())
      ctx.mark_unflushed();
    // Nothing tells a session when an alarm ends or other connections release their share, so it checks again soon.
    if (!channel.due_consumers.empty() && is_at_unacked_limit(session_, channel, context)) [[unlikely]]
      timers_.check_unacked_within(context.now.instant_ms, 0);
    wants_turn_ |= channel.awaiting == ChannelWait::commit_rest;
    if (committing && channel.awaiting == ChannelWait::none) run_deferred(number, context);
  }
  context.flushing_channels.clear();
  continue_forced_close(context);
  if (state_ == State::finishing_methods && lifecycle(context).close_consuming()) begin_close(context);
  channels_.free_removed();
  count_channels(session_, channels_.size(), context);
  count_held_memory(session_, context);
}

void Session::on_peer_change(const PeerChange& change, SessionContext& context) {
  if (state_ == State::deleting_queues) close_unless_cleanup_is_near(context);
  const auto* lost = std::get_if<NodeLoss>(&change);
  for (const ChannelNumber number : channels_.open()) {
    Channel* channel = channels_.find(number);
    if (channel == nullptr) return;  // an error has closed the connection with all its channels
    MethodContext ctx{session_, *channel, context};
    if (std::visit([&ctx](const auto& any) { return must_retry_after(ctx, any); }, change)) {
      channel->awaiting = ChannelWait::none;
      resume_channel(*channel, retry_request(ctx, lost == nullptr ? NodeLoss{} : *lost), context);
    } else {
      end_cluster_wait(*channel, context);
    }
  }
}

void Session::poll_partitions(SessionContext& context) {
  session_.poll_partitions_at = kNever;
  std::vector<ChannelRef> waiting;
  for_each_channel([&](const Channel& channel) {
    const bool may_count = channel.method_id == amqp::BasicGet::id || channel.method_id == amqp::QueueDeclare::id;
    if (channel.awaiting == ChannelWait::cluster && may_count) waiting.push_back(channel.ref);
  });
  for (const ChannelRef ref : waiting)
    if (Channel* channel = channels_.find_open(ref); channel != nullptr && running())
      end_cluster_wait(*channel, context);
}

void Session::end_cluster_wait(Channel& channel, SessionContext& context) {
  if (channel.awaiting != ChannelWait::cluster) return;
  if (is_finishing_methods()) renew_close_deadline(context.now);
  channel.awaiting = ChannelWait::none;
  MethodContext ctx{session_, channel, context};
  resume_channel(channel, retry_after_wait(ctx), context);
}

// ---- messages ----

void Session::deliver(QueueEvent& event, SessionContext& context) {
  Channel* channel = channels_.find_open(std::visit([](const auto& any) { return addressed_channel(any); }, event));
  if (is_stale(event, context.catalog) && (channel == nullptr || !takes_late_reply(*channel, event))) return;
  if (channel == nullptr) {
    reply_undeliverable(event, session_.self, context.queue_commands);
    return;
  }
  MethodContext ctx{session_, *channel, context};
  if (auto* delivery = std::get_if<Delivery>(&event)) {
    on_delivery(ctx, *delivery);
  } else if (const auto* confirmed = std::get_if<PublishConfirmed>(&event)) {
    record_confirms(ctx, confirmed->first, confirmed->last, false);
  } else if (const auto* rejected = std::get_if<PublishRejected>(&event)) {
    record_confirms(ctx, rejected->first, rejected->last, true);
  } else if (const auto* paused = std::get_if<PauseOk>(&event)) {
    on_pause_ok(ctx, *paused);
  } else if (const auto* lost = std::get_if<ConsumerCancelled>(&event)) {
    on_consumer_cancelled(ctx, *lost);
  } else if (const auto* announced = std::get_if<ActiveConsumer>(&event)) {
    on_active_consumer(ctx, *announced);
  } else if (is_awaited(*channel, event)) {
    channel->awaiting = ChannelWait::none;
    resume_channel(*channel, on_queue_reply(ctx, event), context);
  } else if (!on_resubscribe_reply(ctx, event)) {
    reply_undeliverable(event, session_.self, context.queue_commands);
  }
}

bool Session::deliver(const Rerouted& rerouted, SessionContext& context) {
  Channel* channel = channels_.find_open(rerouted.route.channel);
  if (channel == nullptr) return false;
  MethodContext ctx{session_, *channel, context};
  on_rerouted(ctx, rerouted);
  if (rerouted.was_unplaced && channel->unplaced == 0) end_cluster_wait(*channel, context);
  return true;
}

void Session::deliver(SessionMessage& message, SessionContext& context) {
  if (const auto* check = std::get_if<ReplyConsumerCheck>(&message.content)) {
    Channel* channel = channels_.find_open(check->channel);
    const bool alive =
        channel != nullptr && may_reach_reply_consumer({session_, *channel, context}, check->secret, check->vhost);
    context.session_messages.push_back({check->requester, ReplyConsumerStatus{check->requesting_channel, alive}});
    return;
  }
  if (std::holds_alternative<MemoryHolderNotice>(message.content)) return;
  if (auto* reply = std::get_if<DirectReply>(&message.content)) {
    if (Channel* channel = channels_.find_open(reply->channel)) {
      MethodContext ctx{session_, *channel, context};
      on_direct_reply(ctx, *reply);
    }
    return;
  }
  if (auto* result = std::get_if<ProposalReply>(&message.content)) {
    if (context.shared_revision) context.shared_revision = result->shared_revision;
    if (state_ == State::deleting_queues && result->channel == ChannelRef{}) return send_close_ok(context);
    Channel* channel = channels_.find_open(result->channel);
    if (channel == nullptr || channel->awaiting != ChannelWait::catalog_reply) return;
    channel->awaiting = ChannelWait::none;
    MethodContext ctx{session_, *channel, context};
    resume_channel(*channel, on_proposal_reply(ctx, *result), context);
    return;
  }
  const auto& status = std::get<ReplyConsumerStatus>(message.content);
  Channel* channel = channels_.find_open(status.channel);
  if (channel == nullptr || channel->awaiting != ChannelWait::queue_reply) return;
  // The answer to a probe may come after its method has ended.
  if (channel->probe != OwnerProbe::sent && channel->pending_request.queue.id) return;
  channel->awaiting = ChannelWait::none;
  MethodContext ctx{session_, *channel, context};
  resume_channel(*channel, on_reply_consumer_status(ctx, status), context);
}

// ---- time ----

void Session::tick(SessionContext& context) {
  using Expired = SessionTimers::Expired;
  const Instant now = context.now.instant_ms;
  // The wait limit ends a wait for the cluster, and that time must not count against the client.
  if (is_finishing_methods() && (waits_for_cluster() || has_unplaced())) renew_close_deadline(context.now);
  const Expired expired = timers_.check(now, throttle_.is_paused());
  if (expired == Expired::deadline && running() && forced_close_ != nullptr) {
    forced_close_->reads_backlog = false;
    return continue_forced_close(context);
  }
  // Heartbeats of the client do not count as reading: output that it does not read takes memory here.
  if (expired != Expired::none) {
    session_.is_over_limit |= expired == Expired::unread_output && running() && !wants_abort_;
    log_timeout(session_, state_, expired, context);
    session_.is_over_limit = false;
    abort();
  }
  if (timers_.take_login_due(now) && state_ == State::handshake && !wants_close_)
    continue_handshake(handshake_.on_delay_over(session_, context), context);
  if (timers_.take_token_ended(now) && !wants_close_) on_token_ended(context);
  if (session_.poll_partitions_at <= now) poll_partitions(context);
  if (expired == Expired::deadline || expired == Expired::unread_output) return;
  if (timers_.take_heartbeat_due(now) && session_.pending_output_bytes() == 0)
    amqp::append_heartbeat(session_.output.bytes());
  if (!timers_.is_unacked_check_due(now)) return;
  timers_.plan_unacked_check(now, context.settings.consumer_timeout_ms);
  timers_.check_unacked_within(now, session_.shortest_ack_limit_ms);
  lifecycle(context).fail_overdue();
  release_idle_buffers();
}

}  // namespace warren::broker::session
