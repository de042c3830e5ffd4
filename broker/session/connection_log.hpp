// Log lines about client connections, in RabbitMQ's words, because operators search for them.
#pragma once

#include <string_view>

#include "broker/session/session_state.hpp"
#include "broker/session/session_timers.hpp"

namespace warren::broker::session {

// The client has sent the protocol header.
void log_accepted(const SessionState& session, SessionContext& context);

// The user may use the vhost.
void log_opened(const SessionState& session, SessionContext& context);

// `reason`: only operators get it.
void log_login_failure(const SessionState& session, std::string_view reason, SessionContext& context);

// The user's backend has not granted an access. `reason`: only operators get it.
void log_refused_access(const SessionState& session, std::string_view reason, SessionContext& context);

// The server closes the connection with this error. A refused login is ignored, because its reason was logged.
void log_connection_error(const SessionState& session, const amqp::ProtocolError& error, SessionContext& context);

// The server closes the channel with this error.
void log_channel_error(const SessionState& session, ChannelNumber channel, const amqp::ProtocolError& error,
                       SessionContext& context);

// The server closes the socket without an AMQP error.
void log_problem(const SessionState& session, std::string_view problem, SessionContext& context);

// The server closes the socket because of a timer.
void log_timeout(const SessionState& session, ConnectionState state, SessionTimers::Expired expired,
                 SessionContext& context);

// The socket is closed. In the states before `finishing_methods`, the client has not announced it.
void log_disconnect(const SessionState& session, ConnectionState state, SessionContext& context);

}  // namespace warren::broker::session
