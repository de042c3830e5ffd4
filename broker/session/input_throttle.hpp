// Decides when a session stops processing its input, and notifies the client when it is blocked.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "amqp/wire/frame.hpp"
#include "broker/session/checks/held_memory.hpp"
#include "broker/session/session_state.hpp"

namespace warren::broker::session {

// Backpressure for one session. While it is paused, the session keeps its unprocessed input, and the driver does not
// read the socket.
class InputThrottle {
 public:
  // Whether input processing is paused.
  bool is_paused() const { return is_paused_; }
  // Whether the connection is blocked, by an alarm or by a long wait for credit.
  bool is_blocked() const { return is_blocked_; }
  // Why the connection is blocked now, in the words of connection.blocked. Requires: is_blocked().
  std::string_view blocked_reason() const { return alarm_reason_.empty() ? wait_reason_ : alarm_reason_; }

  // Whether the frame is a publish that must wait for an alarm or for storage. A connection is read up to its first
  // publish, so that its consumers can continue. As in RabbitMQ, alarms do not block a publish of an operator.
  static bool must_hold(const amqp::Frame& frame, ConnectionState state, const SessionState& session,
                        const SessionContext& context) {
    if (alarms_of(session, context) == kNoAlarm && !context.publishers_paused) [[likely]]
      return false;
    if (session.client.internal && !context.publishers_paused) return false;
    return state == ConnectionState::running && frame.channel != 0 && frame.is(amqp::FrameType::method) &&
           frame.payload.size() >= amqp::kMethodHeadBytes && amqp::method_id(frame.payload) == amqp::BasicPublish::id;
  }
  // Whether the client has so much unread output that its methods must wait, because they may add more.
  static bool is_at_output_limit(const SessionState& session, const SessionContext& context) {
    if (!has_long_output(session)) return false;
    // Deliveries do not stop the input, or a worker that publishes before it reads again would deadlock.
    const bool is_memory_short = (context.alarms & kMemoryAlarm) != 0;
    const std::size_t own_max =
        is_memory_short ? limits::kOutputInAlarmBytesMax : limits::kOutputBytesMax + session.delivery_bytes;
    return session.pending_output_bytes() > own_max || exceeds_output_share(session, context);
  }
  // Whether input must pause before the next frame of any type. A closing connection pauses only for its unsent output,
  // so that it can still receive the rest of the close handshake.
  bool must_pause(ConnectionState state, const SessionState& session, const SessionContext& context) const {
    if (is_at_output_limit(session, context)) [[unlikely]]
      return true;
    if (state != ConnectionState::running) return false;
    if ((is_window_full_ && !has_hung_up_) || holds_bodies_ || session.wanted_shard) return true;
    return (holds_publish_ && (alarms_of(session, context) != kNoAlarm || context.publishers_paused)) ||
           (session.deferred_bytes > limits::kDeferredBytesMax && !has_hung_up_);
  }

  // Whether the input waits for an alarm or a failed disk, which may last indefinitely.
  bool waits_for_alarm(const SessionState& session, const SessionContext& context) const {
    return (holds_publish_ || holds_bodies_) && alarms_of(session, context) != kNoAlarm;
  }
  // Called when the client has closed its socket, so no more input can come than the socket buffers hold. From now on
  // the input does not wait for credit or for the replies of queues.
  void on_hang_up() { has_hung_up_ = true; }

  void pause() { is_paused_ = true; }
  // Pauses before a frame for which must_hold() is true.
  void hold_publish(SessionState& session, const SessionContext& context) {
    is_paused_ = holds_publish_ = true;
    if (alarms_of(session, context) != kNoAlarm) block(session, context);
  }
  void resume() { is_paused_ = holds_publish_ = false; }
  // Sets whether this connection's messages fill the flow-control window to another shard or node.
  void set_window_full(bool on, ConnectionState state) {
    is_window_full_ = on;
    is_wait_reported_ &= on;
    if (on && state == ConnectionState::running) is_paused_ = true;
  }
  // Sends connection.blocked because the flow-control window has been full for a while. `reason` must fit into a short
  // string.
  void report_wait(std::string_view reason, ConnectionState state, SessionState& session) {
    if (state != ConnectionState::running) return;
    is_wait_reported_ = true;
    wait_reason_ = reason;
    if (!std::exchange(is_blocked_, true) && session.capabilities.connection_blocked)
      session.send(0, amqp::ConnectionBlocked{.reason = reason});
  }
  // Sets whether the rest of partly received messages must wait for memory.
  void hold_bodies(bool on) {
    holds_bodies_ = on;
    is_paused_ |= on;
  }
  // Sends connection.blocked or connection.unblocked if the alarms have changed.
  void update_blocked(ConnectionState state, SessionState& session, const SessionContext& context) {
    if (alarms_of(session, context) == kNoAlarm) alarm_reason_ = {};
    if (is_blocked_ && !is_wait_reported_ && alarms_of(session, context) == kNoAlarm) {
      is_blocked_ = false;
      if (session.capabilities.connection_blocked) session.send(0, amqp::ConnectionUnblocked{});
    }
    if (state == ConnectionState::running && waits_for_alarm(session, context)) block(session, context);
  }
  // Lifts all blocks, because the connection is closing with an error and its publishes no longer matter.
  void on_close_sent() { is_blocked_ = holds_publish_ = holds_bodies_ = is_window_full_ = is_wait_reported_ = false; }

 private:
  // The alarms that block the publishes of this connection.
  static std::uint8_t alarms_of(const SessionState& session, const SessionContext& context) {
    return context.alarms | (session.waits_for_disk ? kDiskAlarm : kNoAlarm);
  }
  void block(SessionState& session, const SessionContext& context) {
    const bool memory = (alarms_of(session, context) & kMemoryAlarm) != 0;
    const bool disk = (context.alarms & kDiskAlarm) != 0;
    alarm_reason_ = memory && disk ? "low on memory & low on disk"
                    : memory       ? "low on memory"
                    : disk         ? "low on disk"
                                   : "a disk is failing or unresponsive";
    if (!std::exchange(is_blocked_, true) && session.capabilities.connection_blocked)
      session.send(0, amqp::ConnectionBlocked{.reason = alarm_reason_});
  }

  // The connection.blocked reason for an alarm, a literal; empty if no alarm blocks the connection.
  std::string_view alarm_reason_;
  std::string wait_reason_;  // the connection.blocked reason from the last report_wait()
  bool is_paused_ = false;
  bool holds_publish_ = false;  // the unprocessed input begins with a publish; only while is_paused_
  bool holds_bodies_ = false;
  bool is_window_full_ = false;
  bool has_hung_up_ = false;
  bool is_wait_reported_ = false;  // report_wait() was called, and the flow-control window is still full
  // Whether the connection is blocked. Set by the first publish during an alarm or by report_wait(), and cleared when
  // both causes have ended.
  bool is_blocked_ = false;
};

}  // namespace warren::broker::session
