// The connection handshake (docs/reference/conformance.md, 8.1): authenticates the client and negotiates the
// connection's limits.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "amqp/methods.hpp"
#include "amqp/wire/frame_rules.hpp"
#include "broker/session/authentication.hpp"
#include "broker/session/session_state.hpp"

namespace warren::broker::session {

// Stores what was negotiated in the state of the session.
class Handshake {
 public:
  enum class Progress : std::uint8_t {
    waiting,  // for the next method
    delayed,  // call on_delay_over() after LoginThrottle::kDelay_ms
    tuned,    // the limits are negotiated
    opened,   // the client may use the vhost
    refused,  // no further input counts, and the socket is closed after a delay, which slows down password guessing
  };
  struct Result {
    Progress progress = Progress::waiting;
    std::optional<amqp::ProtocolError> error = {};  // for connection.close
  };

  // The client has sent a valid protocol header.
  void start(SessionState& session, const SessionContext& context);
  // Requires: !is_login_pending().
  Result step(const amqp::Method& method, SessionState& session, SessionContext& context);
  // Both require is_login_pending(). `matches`: see decide_login().
  Result on_delay_over(SessionState& session, SessionContext& context);
  Result on_password_checked(std::optional<bool> matches, SessionState& session, SessionContext& context);
  // The login waits for its delay or for a PasswordCheck, and so must further methods.
  bool is_login_pending() const { return pending_login_ != nullptr; }
  // Whether only connection.open is missing.
  bool is_opening() const { return stage_ == Stage::opening; }

 private:
  enum class Stage : std::uint8_t {
    starting,  // connection.start was sent
    securing,  // connection.secure was sent
    tuning,    // connection.tune was sent
    opening,   // connection.tune-ok was received
  };

  Result on_start_ok(const amqp::ConnectionStartOk& method, SessionState& session, SessionContext& context);
  Result on_password(Authentication login, SessionState& session, SessionContext& context);
  Result check_password(Authentication login, SessionState& session, SessionContext& context);
  Result on_login(const Authentication& login, SessionState& session, SessionContext& context);
  Result on_tune_ok(const amqp::ConnectionTuneOk& method, SessionState& session, SessionContext& context);
  static Result on_open(const amqp::ConnectionOpen& method, SessionState& session, SessionContext& context);

  Stage stage_ = Stage::starting;
  std::unique_ptr<Authentication> pending_login_;
};

}  // namespace warren::broker::session
