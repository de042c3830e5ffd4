// Closes connections.
#include <algorithm>
#include <string>
#include <utility>

#include "amqp/frame_writer.hpp"
#include "broker/session/checks/client_limits.hpp"
#include "broker/session/client_events.hpp"
#include "broker/session/connection_log.hpp"
#include "broker/session/session.hpp"

namespace warren::broker::session {
namespace {

constexpr std::int64_t kCloseWait_s = 30;
// How long a forced close goes on reading the input that a wait for the cluster has left in the socket.
constexpr Instant kReadBacklog_ms = 1000;

Instant close_deadline(const SessionState& core, const Now& now) {
  const std::int64_t wait_s =
      core.heartbeat_s == 0 ? kCloseWait_s : std::min<std::int64_t>(core.heartbeat_s, kCloseWait_s);
  return now.instant_ms + wait_s * 1000;
}

// Whether the channel waits for the cluster with work that matters even if its client has gone. A lone request for a
// message or a count does not, and would keep the client's unacked messages from other consumers.
bool has_lasting_work(const Channel& channel) {
  const bool only_asks = channel.method_id == amqp::BasicGet::id || channel.method_id == amqp::QueueDeclare::id;
  return channel.awaiting == ChannelWait::cluster && !(only_asks && channel.deferred.empty() && channel.unplaced == 0);
}

}  // namespace

void Session::renew_close_deadline(const Now& now) { timers_.set_deadline(close_deadline(session_, now)); }

// A script may publish and exit at once. Its messages must not be lost only because the broker has made them wait.
bool Session::outlast_socket(SessionContext& context) {
  if (wants_close_ || (state_ != State::running && state_ != State::finishing_methods) || channels_.idle())
    return false;
  bool must_finish = session_.remote_access != nullptr;
  for_each_channel([&](const Channel& channel) { must_finish |= has_lasting_work(channel); });
  if (!must_finish) return false;
  session_.has_lost_socket = true;
  close_when_idle(context);
  return is_finishing_methods();
}

bool Session::waits_for_cluster() const {
  bool waits = false;
  for_each_channel([&](const Channel& channel) { waits |= channel.awaiting == ChannelWait::cluster; });
  return waits;
}

bool Session::has_unplaced() const {
  bool has_any = false;
  for_each_channel([&](const Channel& channel) { has_any |= channel.unplaced != 0; });
  return has_any;
}

bool Session::holds_resources() const {
  bool holds = session_.owns_exclusive_queues || has_unacked_deliveries();
  for_each_channel([&](const Channel& channel) { holds |= channel.consumer_count() != 0; });
  return holds;
}

bool Session::consumes_from(const std::set<QueueId>& queues) const {
  bool is_found = false;
  for_each_channel([&](const Channel& channel) {
    channel.consumers.for_each(
        [&](ConsumerId, const ChannelConsumer& consumer) { is_found |= queues.contains(consumer.queue.id); });
  });
  return is_found;
}

// Even a client that has disabled heartbeats must accept them (AMQP 0-9-1, 4.2.7).
void Session::probe_client() {
  if (running() && session_.pending_output_bytes() == 0) amqp::append_heartbeat(session_.output.bytes());
}

void Session::on_hang_up(SessionContext& context) {
  if (!throttle_.waits_for_alarm(session_, context)) {
    throttle_.on_hang_up();
    return update_reading(context);
  }
  // Dropping the publishes is the lesser harm only if other consumers wait for this client's messages.
  if (!has_unacked_deliveries()) return;
  log_problem(session_, "client closed the TCP connection while it was blocked; its unread publishes are dropped",
              context);
  abort();
}

void Session::on_disconnect(SessionContext& context) {
  lifecycle(context).abandon_all();
  count_channels(session_, 0, context);
  if (session_.owns_exclusive_queues) context.proposals.push_back({{}, {}, DeleteExclusiveQueues{session_.self}});
  session_.owns_exclusive_queues = false;
  emit_connection_closed(session_, context);
  // The reason for an abort has already been logged.
  if (!wants_abort_) log_disconnect(session_, wants_close_ ? State::close_sent : state_, context);
  wants_close_ = true;
}

void Session::fail_connection(amqp::ReplyCode code, std::string_view text, amqp::MethodId method,
                              SessionContext& context) {
  lifecycle(context).abandon_all();
  if (session_.owns_exclusive_queues) context.proposals.push_back({{}, {}, DeleteExclusiveQueues{session_.self}});
  session_.owns_exclusive_queues = false;
  const std::string full_text = reply_text(code, text);
  session_.send(0, amqp::ConnectionClose{.reply_code = static_cast<std::uint16_t>(code),
                                         .reply_text = full_text,
                                         .class_id = method.class_id,
                                         .method_id = method.method_id});
  log_connection_error(session_, {code, std::string(text), method}, context);
  session_.is_over_limit = false;
  state_ = State::close_sent;
  throttle_.on_close_sent();
  renew_close_deadline(context.now);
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

// The output may end in the middle of a frame, so not even connection.close can follow it. on_disconnect() requeues the
// unacked deliveries, as after any lost connection.
void Session::abort_after_exception(std::string_view description, SessionContext& context) {
  context.log.push_back(closed_after_exception("AMQP connection " + session_.client.name, description));
  unprocessed_.release();
  abort();
}

// The channels first process their deferred methods, which arrived before connection.close: publishes and acks among
// them must not be lost.
void Session::close_when_idle(SessionContext& context) {
  state_ = State::finishing_methods;
  renew_close_deadline(context.now);
  if (!channels_.idle()) return lifecycle(context).on_close_waiting();
  if (lifecycle(context).close_consuming()) begin_close(context);
}

void Session::begin_close(SessionContext& context) {
  lifecycle(context).abandon_all();
  state_ = State::deleting_queues;
  if (!session_.owns_exclusive_queues) return send_close_ok(context);
  session_.owns_exclusive_queues = false;
  context.proposals.push_back({session_.self, {}, DeleteExclusiveQueues{session_.self}});
  close_unless_cleanup_is_near(context);
}

// The client gets its answer even if the queues can be deleted only when a majority is back.
void Session::close_unless_cleanup_is_near(SessionContext& context) {
  const ClusterState& cluster_state = context.catalog.cluster_state();
  const Instant now = context.now.instant_ms;
  if (!cluster_state.allows(Activity::clean_up, now) && !cluster_state.must_await(Activity::clean_up, now))
    send_close_ok(context);
}

void Session::send_close_ok(SessionContext& context) {
  session_.send(0, amqp::ConnectionCloseOk{});
  state_ = State::close_ok_sent;
  renew_close_deadline(context.now);
}

// A publish that waits for the cluster holds up the later ones of its channel, which may have a route. They would have
// been enqueued long ago, so the waits end first, and the connection closes when those publishes are processed.
void Session::force_close(std::string_view reason, SessionContext& context, amqp::ReplyCode code) {
  if (forced_close_ != nullptr) return;
  session_.is_closed_by_broker = true;
  session_.is_over_limit = running() && code == amqp::ReplyCode::resource_error;
  if (!(running() || is_finishing_methods()) || !waits_for_cluster()) return close_now(reason, context, code);
  forced_close_ =
      std::make_unique<ForcedClose>(ForcedClose{std::string(reason), code, running() && throttle_.is_paused()});
  if (forced_close_->reads_backlog) timers_.set_deadline(context.now.instant_ms + kReadBacklog_ms);
  on_peer_change(WaitsEnded{}, context);
  continue_forced_close(context);
}

void Session::continue_forced_close(SessionContext& context) {
  if (forced_close_ == nullptr || (forced_close_->reads_backlog && running()) || !session_.unfinished_channels.empty())
    return;
  const std::unique_ptr<ForcedClose> close = std::move(forced_close_);
  close_now(close->reason, context, close->code);
  update_reading(context);
}

void Session::close_now(std::string_view reason, SessionContext& context, amqp::ReplyCode code) {
  if (state_ == State::running)
    fail_connection(code, reason, {0, 0}, context);
  else if (state_ != State::close_sent)
    wants_close_ = true;
}

void Session::close_channel(Channel& channel, SessionContext& context) {
  if (const auto error = lifecycle(context).close(channel, state_ == State::finishing_methods))
    fail_with(*error, context);
}

}  // namespace warren::broker::session
