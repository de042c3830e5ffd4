// The server side of one client connection, as a state machine without I/O.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "amqp/frame_reader.hpp"
#include "base/exception_guard.hpp"
#include "broker/session/channel/channel_lifecycle.hpp"
#include "broker/session/channel/channels.hpp"
#include "broker/session/channel/method_context.hpp"
#include "broker/session/handshake.hpp"
#include "broker/session/input_throttle.hpp"
#include "broker/session/session_state.hpp"
#include "broker/session/session_timers.hpp"
#include "broker/session/shard_choice.hpp"

namespace warren::broker::session {

// The state machine of one client connection. The driver passes it the socket's input, sends output(), reads while
// wants_reading(), and closes the socket when wants_close() and the output is sent. Each step ends with end_step().
class Session {
 public:
  Session(SessionRef self, ClientAddress peer, const SessionSettings& settings, const Now& now);

  // ---- inputs ----

  // Processes bytes from the socket, and keeps those that it cannot process yet.
  void receive(std::string_view bytes, SessionContext& context);
  // Called when the socket has accepted `bytes` more bytes of the output.
  void on_sent(std::size_t bytes, SessionContext& context);
  // Called when the socket was full and has accepted only a part of the output.
  void on_partial_send(const SessionContext& context);
  // Called when the socket is closed. Returns true if methods from the client still wait for a backend or for a queue's
  // deletion; on_disconnect() must then be postponed while is_finishing_methods().
  bool outlast_socket(SessionContext& context);
  // Called when the socket is closed. Requeues unacked deliveries and deletes the session's exclusive queues. The
  // session may be destroyed afterwards.
  void on_disconnect(SessionContext& context);
  // Called when the client has closed a socket that is not being read. The session processes the remaining input
  // without waiting for credit, and then gets on_disconnect(). If an alarm blocks that input and the session has
  // unacked deliveries, it drops the input and aborts.
  void on_hang_up(SessionContext& context);
  // Checks whether the client is still there by sending a heartbeat, unless other output is pending. If the client's
  // process has ended, its host answers with a TCP reset, which discards the unread input. The end of stream may never
  // arrive, because it can be stuck behind input that the socket cannot take.
  void probe_client();
  // Frees the buffers, cached routes and statistics histories that the session can work without.
  void drop_caches();
  // These handle events from queues, and messages from the controller or another session. If the channel is gone,
  // undeliverable messages return to their queue.
  void deliver(QueueEvent& event, SessionContext& context);
  void deliver(SessionMessage& message, SessionContext& context);
  // Handles a publish that was routed again. Returns false if its channel has closed.
  bool deliver(const Rerouted& rerouted, SessionContext& context);
  void on_peer_change(const PeerChange& change, SessionContext& context);
  // Handles the reply to one of this session's SessionRequests.
  void on_backend_reply(access::RequestId id, const access::BackendReply& reply, SessionContext& context);
  // Whether a consumer of this connection is subscribed to one of the queues.
  bool consumes_from(const std::set<QueueId>& queues) const;
  // Whether the user may no longer read the queue of a consumer. Asks no backend.
  bool has_forbidden_consumers(SessionContext& context);
  // Applies changed permissions: drops the cached routes, and cancels the consumers that are no longer allowed.
  void apply_new_rights(SessionContext& context);
  // Runs the timers. Call it when next_deadline() has passed.
  void tick(SessionContext& context);
  // Pauses or resumes reading the socket. Call it when alarms or the state of storage may have changed.
  void update_reading(SessionContext& context);
  // Pauses input while `on`, because this connection's messages fill the flow-control window to another shard or node.
  // Call update_reading() afterwards.
  void pause_input(bool on) { throttle_.set_window_full(on, state_); }
  // Sends connection.blocked with this reason, a short string. The connection stays blocked until pause_input(false).
  void report_wait(std::string_view reason) { throttle_.report_wait(reason, state_, session_); }
  // Blocks the connection as an alarm would while `on`, because it has published to a queue whose disk has failed. Call
  // update_reading() afterwards.
  void wait_for_disk(bool on) { session_.waits_for_disk = on; }
  // Pauses input while `on`, so that partly received messages take no more memory. end_step() must follow.
  void hold_bodies(bool on) { throttle_.hold_bodies(on); }
  // Continues work that exceeded an earlier step's work budget. Call it at most once per step, while wants_turn().
  void take_turn(SessionContext& context);
  // Processes no further input until the next turn.
  void yield() { wants_turn_ = true; }
  // Closes the connection on the broker's initiative, and tells the client `reason`.
  void force_close(std::string_view reason, SessionContext& context,
                   amqp::ReplyCode code = amqp::ReplyCode::connection_forced);
  // Ends the connection at once, and drops its output.
  void abort() { wants_close_ = wants_abort_ = true; }
  // Called when the session has moved to this shard. It resumes its input at the end of the step.
  void on_moved(ShardIndex shard, SessionContext& context) { enter_shard(shard, session_, context); }
  // Removes the session's held memory from the counts of the shard that it leaves.
  void uncount(ConnectionCounts& counts) { uncount_held_memory(session_, counts); }
  // Sends confirms and window updates. Call after each batch of inputs.
  void end_step(SessionContext& context);

  // ---- state for the driver ----

  Output& output() { return session_.output; }
  // Called when the driver has taken the output.
  void on_output_taken(std::size_t bytes, const SessionContext& context);
  // A buffer into which the driver can read body bytes directly, to avoid a copy. Valid until the next input.
  std::span<char> body_space() const {
    return throttle_.is_paused() ? std::span<char>() : channels_.body_space(reader_);
  }
  bool wants_reading() const { return !throttle_.is_paused() && !wants_close_; }
  bool wants_close() const { return wants_close_; }
  // Whether work that exceeded the budget is left for take_turn().
  bool wants_turn() const { return wants_turn_; }
  // Whether the driver must close the socket without waiting for the output to be sent.
  bool wants_abort() const { return wants_abort_; }
  Instant next_deadline() const { return std::min(timers_.next(), session_.poll_partitions_at); }
  const SessionState& session_state() const { return session_; }
  std::size_t channels() const { return channels_.size(); }
  bool running() const { return state_ == State::running; }
  bool has_login() const { return session_.rights.user() != nullptr; }
  // Whether force_close() was called, and still waits for the methods that the client has already sent.
  bool is_forced_to_close() const { return forced_close_ != nullptr; }
  bool is_finishing_methods() const { return state_ == State::finishing_methods && !wants_close_; }
  // The memory of the client's partly received messages; 0 for an internal connection or one that is not running.
  std::size_t incomplete_bytes() const {
    return running() && !session_.client.internal ? channels_.incomplete_bytes() : 0;
  }
  // The memory of the publishes in open transactions. Visits all channels.
  std::uint64_t transaction_bytes() const {
    std::uint64_t bytes = 0;
    channels_.for_each(
        [&bytes](const Channel& channel) { bytes += channel.transaction ? channel.transaction->open_bytes : 0; });
    return bytes;
  }
  // An estimate of the memory that closing this connection would free. Visits all channels.
  std::uint64_t held_bytes() const;
  // Whether this connection has unacked deliveries, consumers or exclusive queues, for which other clients may be
  // waiting. Visits all channels.
  bool holds_resources() const;
  bool has_unacked_deliveries() const { return session_.unacked != 0; }
  // Whether the connection's publishes are blocked, for example by an alarm.
  bool blocked() const { return throttle_.is_blocked(); }
  // The reason given in connection.blocked. Requires: blocked().
  std::string_view blocked_reason() const { return throttle_.blocked_reason(); }
  // Returns the channel with this number, or null.
  const Channel* channel(ChannelNumber number) const { return channels_.find(number); }
  // Calls visit(const Channel&) for each open channel, in no particular order.
  template <class Visit>
  void for_each_channel(Visit&& visit) const {
    channels_.for_each(visit);
  }

 private:
  // Delay before the socket of a client that violates the protocol or fails to log in is closed.
  static constexpr std::int64_t kProtocolErrorDelay_ms = 3000;

  using State = ConnectionState;

  // Frees the empty per-channel buffers, which otherwise keep the size of the largest burst.
  void release_idle_buffers();

  // Runs work that the client has asked for. If a library throws, the connection is aborted and the node continues.
  template <class Work>
  void run_guarded(SessionContext& context, Work&& work) {
    guard_exceptions(work, [&](std::string_view description) { abort_after_exception(description, context); });
  }

  // Repeats the methods that may be waiting for an unresponsive partition.
  void poll_partitions(SessionContext& context);
  // Runs the channel's method again if it waits for a change in the cluster (ChannelWait::cluster).
  void end_cluster_wait(Channel& channel, SessionContext& context);

  void process(std::string_view bytes, SessionContext& context);
  void process_frames(std::string_view bytes, SessionContext& context);
  void process_kept_input(SessionContext& context);
  bool must_pause_reading(const SessionContext& context) const {
    return wants_turn_ || (forced_close_ != nullptr && !forced_close_->reads_backlog) ||
           throttle_.must_pause(state_, session_, context);
  }
  bool read_header(std::string_view& bytes, SessionContext& context);

  // Handles a frame for the connection itself, or one that is not valid in the current state.
  void on_connection_frame(const amqp::Frame& frame, SessionContext& context);
  void on_connection_method(const amqp::Frame& frame, SessionContext& context);
  void continue_handshake(const Handshake::Result& result, SessionContext& context);

  // ---- tokens (external_user.cpp) ----
  void take_backend_reply(access::RequestId id, const access::BackendReply& reply, SessionContext& context);
  void renew_token(std::string_view token, SessionContext& context);
  void finish_renewal(SessionContext& context);
  void on_token_ended(SessionContext& context);
  // Whether the connection's methods must wait for a login or a token renewal to finish.
  bool waits_for_login() const {
    return state_ == State::handshake ? handshake_.is_waiting() : running() && renewal_ != nullptr;
  }

  // ---- closing (closing.cpp) ----
  void fail_connection(amqp::ReplyCode code, std::string_view text, amqp::MethodId method, SessionContext& context);
  void fail_framing(std::string_view text, SessionContext& context);
  void discard_input(SessionContext& context, std::int64_t delay_ms);
  void abort_after_exception(std::string_view description, SessionContext& context);
  void close_when_idle(SessionContext& context);
  void continue_forced_close(SessionContext& context);
  void close_now(std::string_view reason, SessionContext& context, amqp::ReplyCode code);
  // Whether any channel waits for a change in the cluster (ChannelWait::cluster).
  bool waits_for_cluster() const;
  // Whether a channel has publishes that are in no queue yet; see Channel::unplaced.
  bool has_unplaced() const;
  void renew_close_deadline(const Now& now);
  void begin_close(SessionContext& context);
  void close_unless_cleanup_is_near(SessionContext& context);
  void send_close_ok(SessionContext& context);
  void close_channel(Channel& channel, SessionContext& context);
  void fail_with(const amqp::ProtocolError& error, SessionContext& context);

  // ---- channels (dispatch.cpp) ----
  ChannelLifecycle lifecycle(SessionContext& context) { return {session_, channels_, context}; }
  void on_channel_frame(const amqp::Frame& frame, SessionContext& context);
  void on_method(Channel& channel, std::string_view payload, SessionContext& context);
  void on_closing_method(Channel& channel, amqp::MethodId id, SessionContext& context);
  void run_method(Channel& channel, std::string_view payload, SessionContext& context);
  void run_deferred(ChannelNumber number, SessionContext& context);
  // Whether a deferred basic.get must wait for the client to read, like a method that is still in the socket.
  bool must_hold_gets(const SessionContext& context) const {
    return !session_.has_lost_socket && InputThrottle::is_at_output_limit(session_, context);
  }
  // Lets the channels run their deferred methods in the next turn.
  void release_gets();
  void finish_method(Channel& channel, const MethodError& failure, SessionContext& context);
  void defer_method(Channel& channel, DeferredMethod command, std::size_t bytes, SessionContext& context);
  void resume_channel(Channel& channel, const MethodError& failure, SessionContext& context);

  struct ForcedClose {
    std::string reason;
    amqp::ReplyCode code;
    // Reading had paused, and is resumed to process the client's backlog until the close deadline.
    bool reads_backlog = false;
  };

  SessionState session_;
  State state_ = State::awaiting_header;
  Handshake handshake_;
  std::unique_ptr<SessionLogin> renewal_;      // the token renewal (connection.update-secret) in progress, or null
  std::unique_ptr<ForcedClose> forced_close_;  // the force_close() that waits for deferred methods, or null
  SessionTimers timers_;
  amqp::FrameReader reader_;
  ByteBuffer unprocessed_;  // unprocessed input: a part of the protocol header, or bytes received during a pause
  InputThrottle throttle_;
  bool holds_gets_ = false;  // a channel has stopped before a deferred basic.get because of must_hold_gets()
  bool wants_turn_ = false;  // the work budget ran out, so take_turn() must continue the work
  bool wants_close_ = false;
  bool wants_abort_ = false;

  Channels channels_;
};

}  // namespace warren::broker::session
