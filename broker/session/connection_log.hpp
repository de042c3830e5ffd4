// Log lines about client connections, in RabbitMQ's words, because operators search for them.
#pragma once

#include <string_view>

#include "broker/session/session_state.hpp"
#include "broker/session/session_timers.hpp"

namespace warren::broker::session {

// Logs a new connection, once the client has sent the protocol header.
void log_accepted(const SessionState& session, SessionContext& context);

// Logs that the user was authenticated and granted access to the vhost.
void log_opened(const SessionState& session, SessionContext& context);

// Logs a refused login. `reason` is for operators only, and is not sent to the client.
void log_login_failure(const SessionState& session, std::string_view reason, SessionContext& context);

// Logs that the user's backend has refused an access. `reason` is for operators only.
void log_refused_access(const SessionState& session, std::string_view reason, SessionContext& context);

// Logs that the server closes the connection with this error. A refused login is ignored, because its reason was
// already logged.
void log_connection_error(const SessionState& session, const amqp::ProtocolError& error, SessionContext& context);

// Logs that the server closes the channel with this error.
void log_channel_error(const SessionState& session, ChannelNumber channel, const amqp::ProtocolError& error,
                       SessionContext& context);

// Logs that the server closes the socket without an AMQP error.
void log_problem(const SessionState& session, std::string_view problem, SessionContext& context);

// Logs that the server closes the socket because of a timeout.
void log_timeout(const SessionState& session, ConnectionState state, SessionTimers::Expired expired,
                 SessionContext& context);

// Logs that the socket is closed. In the states before `finishing_methods`, the close is unexpected.
void log_disconnect(const SessionState& session, ConnectionState state, SessionContext& context);

}  // namespace warren::broker::session
