// The deadlines of a session: handshake and close, a delayed login, the end of a token, heartbeats, unread output,
// and unacked deliveries.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/time.hpp"

namespace warren::broker::session {

class SessionTimers {
 public:
  enum class Expired : std::uint8_t {
    none,
    deadline,           // the handshake or the close took too long
    unread_output,      // the client has not read anything for too long
    missed_heartbeats,  // the client has not sent anything for too long
  };

  explicit SessionTimers(Instant deadline) : deadline_ms_(deadline) {}

  // Sets the time by which the handshake must be complete, or the socket closed.
  void set_deadline(Instant deadline) { deadline_ms_ = deadline; }

  void delay_login(Instant until) { login_ms_ = until; }
  // Returns true once, when the login delay has passed.
  bool take_login_due(Instant now) {
    if (login_ms_ > now) return false;
    login_ms_ = kNever;
    return true;
  }

  void end_token_at(Instant end) { token_ms_ = end; }
  // Returns true once, when the token has expired.
  bool take_token_ended(Instant now) {
    if (token_ms_ > now) return false;
    token_ms_ = kNever;
    return true;
  }

  // Starts the heartbeat timers. An interval of 0 disables heartbeats.
  void start_heartbeats(std::uint16_t interval_s, Instant now) {
    heartbeat_ms_ = interval_s * kSecond_ms;
    if (heartbeat_ms_ == 0) return;
    on_output(now);
    check_heartbeat_ms_ = now + heartbeat_ms_;
  }
  void stop_heartbeats() { send_heartbeat_ms_ = check_heartbeat_ms_ = kNever; }

  void on_input() { received_since_check_ = true; }
  // Called when the driver has taken output.
  void on_output(Instant now) {
    if (heartbeat_ms_ != 0) send_heartbeat_ms_ = now + heartbeat_ms_ / 2;
  }
  // Requires the client to read some output within `timeout_ms`; 0 means no limit.
  void expect_read(Instant now, Instant timeout_ms) { unread_output_ms_ = timeout_ms == 0 ? kNever : now + timeout_ms; }
  void on_all_read() { unread_output_ms_ = kNever; }

  Instant next() const {
    return std::min({deadline_ms_, login_ms_, token_ms_, send_heartbeat_ms_, check_heartbeat_ms_, check_unacked_ms_,
                     unread_output_ms_});
  }
  // Returns the first expired timer that ends the session. `paused`: the socket is not being read, so missing
  // heartbeats do not count.
  Expired check(Instant now, bool paused);
  // Whether a heartbeat must be sent, unless there is other output.
  bool take_heartbeat_due(Instant now) {
    if (send_heartbeat_ms_ > now) return false;
    on_output(now);
    return true;
  }
  // Schedules the next check for overdue unacked deliveries. `consumer_timeout_ms` is 0 if the node sets no limit, but
  // a policy may still set one.
  void plan_unacked_check(Instant now, Instant consumer_timeout_ms) {
    const Instant often_ms = consumer_timeout_ms == 0 ? kUnackedCheck_ms : consumer_timeout_ms / 2 + 1;
    check_unacked_ms_ = now + std::min(kUnackedCheck_ms, often_ms);
  }
  // Moves the next check for overdue deliveries earlier, if necessary, for a consumer with its own consumer timeout.
  void check_unacked_within(Instant now, Instant ack_limit_ms) {
    check_unacked_ms_ = std::min(check_unacked_ms_, now + std::max(kSecond_ms, ack_limit_ms / 2));
  }
  bool is_unacked_check_due(Instant now) const { return check_unacked_ms_ <= now; }

 private:
  static constexpr Instant kSecond_ms = 1000;
  static constexpr Instant kUnackedCheck_ms = 60 * kSecond_ms;
  static constexpr int kIdleChecksMax = 2;

  Instant heartbeat_ms_ = 0;
  Instant deadline_ms_;
  Instant login_ms_ = kNever;
  Instant token_ms_ = kNever;
  Instant send_heartbeat_ms_ = kNever;
  Instant check_heartbeat_ms_ = kNever;
  Instant check_unacked_ms_ = kNever;
  Instant unread_output_ms_ = kNever;
  bool received_since_check_ = false;
  int idle_checks_ = 0;
};

inline SessionTimers::Expired SessionTimers::check(Instant now, bool paused) {
  if (deadline_ms_ <= now) {
    deadline_ms_ = kNever;
    return Expired::deadline;
  }
  if (unread_output_ms_ <= now) {
    unread_output_ms_ = kNever;
    return Expired::unread_output;
  }
  if (check_heartbeat_ms_ > now) return Expired::none;
  check_heartbeat_ms_ = now + heartbeat_ms_;
  idle_checks_ = received_since_check_ || paused ? 0 : idle_checks_ + 1;
  received_since_check_ = false;
  return idle_checks_ < kIdleChecksMax ? Expired::none : Expired::missed_heartbeats;
}

}  // namespace warren::broker::session
