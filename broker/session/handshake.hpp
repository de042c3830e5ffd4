// The connection handshake: authenticates the client and negotiates the connection's limits.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "amqp/methods.hpp"
#include "amqp/wire/frame_rules.hpp"
#include "broker/session/mechanisms.hpp"
#include "broker/session/session_login.hpp"
#include "broker/session/session_state.hpp"

namespace warren::broker::session {

// Runs the handshake, and stores the negotiated values in the session's state.
class Handshake {
 public:
  enum class Progress : std::uint8_t {
    waiting,  // waiting for the client's next method
    delayed,  // the login is delayed; call on_delay_over() after LoginThrottle::kDelay_ms
    tuned,    // the limits are negotiated
    opened,   // the client may use the vhost
    // The client is refused. Its input is ignored, and the socket is closed after a delay that slows down password
    // guessing.
    refused,
  };
  struct Result {
    Progress progress = Progress::waiting;
    std::optional<amqp::ProtocolError> error = {};  // the error to send in connection.close, if any
  };

  // Starts the handshake after the client has sent a valid protocol header.
  void start(SessionState& session, const SessionContext& context);
  // Handles the client's next method. Requires: !is_waiting().
  Result step(const amqp::Method& method, SessionState& session, SessionContext& context);
  // Continues after the login delay. Requires: the last progress was `delayed`.
  Result on_delay_over(SessionState& session, SessionContext& context);
  // Continues with a backend's reply. Ignores an unexpected reply.
  Result on_backend_reply(access::RequestId id, const access::BackendReply& reply, SessionState& session,
                          SessionContext& context);
  // Whether the handshake is waiting for its delay or for a backend, so that further methods must wait too.
  bool is_waiting() const { return stage_ == Stage::logging_in || stage_ == Stage::asking_for_vhost; }
  // Whether only connection.open is missing.
  bool is_opening() const { return stage_ == Stage::opening; }

 private:
  enum class Stage : std::uint8_t {
    starting,          // connection.start was sent
    securing,          // connection.secure was sent
    logging_in,        // the credentials are complete, and are being checked
    tuning,            // connection.tune was sent
    opening,           // connection.tune-ok was received
    asking_for_vhost,  // the user's backend was asked whether the user may open `vhost_`
  };

  Result on_start_ok(const amqp::ConnectionStartOk& method, SessionState& session, SessionContext& context);
  Result on_credentials(ReadCredentials credentials, SessionState& session, SessionContext& context);
  Result start_login(SessionState& session, SessionContext& context);
  // Continues the handshake if the login has a result.
  Result conclude_login(SessionState& session, SessionContext& context);
  Result accept_user(access::PrincipalPtr user, SessionState& session, SessionContext& context);
  Result on_tune_ok(const amqp::ConnectionTuneOk& method, SessionState& session, SessionContext& context);
  // Opens the vhost if the user may access it. `answer` is the verdict of the user's backend, if it was asked.
  Result open_vhost(std::string_view name, access::Verdict answer, SessionState& session, SessionContext& context);

  Stage stage_ = Stage::starting;
  std::unique_ptr<SessionLogin> login_;  // the login in progress, in the stages `securing` and `logging_in`
  std::unique_ptr<std::string> vhost_;   // the name of the requested vhost, in the stage `asking_for_vhost`
};

}  // namespace warren::broker::session
