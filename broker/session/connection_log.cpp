#include "broker/session/connection_log.hpp"

#include <fmt/core.h>

#include <string>
#include <utility>

namespace warren::broker::session {
namespace {

std::string pid_of(const SessionState& session) { return fmt::format("<0.{}.0>", session.self.id.value); }

// "<0.17.0> (127.0.0.1:41234 -> 127.0.0.1:5672 - name, vhost: '/', user: 'guest')". `state`: appended if not empty.
std::string describe(const SessionState& session, std::string_view state = {}) {
  std::string text = fmt::format("{} ({}", pid_of(session), session.client.name);
  if (!session.provided_name.empty()) text.append(" - ").append(session.provided_name);
  if (session.vhost) text += fmt::format(", vhost: '{}', user: '{}'", session.vhost_name, session.user());
  if (!state.empty()) text.append(", state: ").append(state);
  return text + ")";
}

// "operation queue.declare caused a channel exception not_found: no queue 'q' in vhost '/'".
std::string describe(const amqp::ProtocolError& error, std::string_view object) {
  std::string code(amqp::reply_name(error.code));
  for (char& letter : code)
    if (letter >= 'A' && letter <= 'Z') letter = static_cast<char>(letter - 'A' + 'a');
  const std::string_view method = amqp::method_name(error.method);
  return fmt::format("operation {} caused a {} exception {}: {}", method.empty() ? "none" : method, object, code,
                     error.text);
}

void add(const SessionState& session, LogLevel level, LogCategory category, std::string text, SessionContext& context) {
  if (session.client.internal) return;  // the sender of the request gets its error
  LogLine line(std::move(text), level, category);
  line.pid = pid_of(session);
  line.connection = session.client.name;
  // The first error of a connection that has exceeded a limit is the one that closes it.
  if (session.is_over_limit && category == LogCategory::connection && level == LogLevel::error) {
    line.fault = LastingFault::closed_for_limit;
    ++context.counts.churn().closed_for_limit;
  }
  context.log.push_back(std::move(line));
}

// `problem`: appended if not empty.
void log_closed(const SessionState& session, LogLevel level, std::string_view problem, SessionContext& context) {
  std::string text = "closing AMQP connection " + describe(session);
  if (!problem.empty()) text.append(": ").append(problem);
  add(session, level, LogCategory::connection, std::move(text), context);
}

}  // namespace

void log_accepted(const SessionState& session, SessionContext& context) {
  add(session, LogLevel::info, LogCategory::connection, "accepting AMQP connection " + describe(session), context);
}

void log_opened(const SessionState& session, SessionContext& context) {
  const std::string& name = session.provided_name;
  const std::string start = fmt::format("connection {} ({}", pid_of(session), session.client.name);
  if (!name.empty())
    add(session, LogLevel::info, LogCategory::connection,
        fmt::format("{}) has a client-provided name: {}", start, name), context);
  add(session, LogLevel::info, LogCategory::connection,
      fmt::format("{}{}{}): user '{}' authenticated and granted access to vhost '{}'", start, name.empty() ? "" : " - ",
                  name, session.user(), session.vhost_name),
      context);
}

void log_login_failure(const SessionState& session, std::string_view reason, SessionContext& context) {
  add(session, LogLevel::error, LogCategory::connection,
      fmt::format("Error on AMQP connection {}: {}", describe(session, "starting"), reason), context);
}

void log_refused_access(const SessionState& session, std::string_view reason, SessionContext& context) {
  add(session, LogLevel::warning, LogCategory::connection,
      fmt::format("Backend {} did not grant access to user '{}' on connection {}: {}",
                  name_of(session.rights.user()->entry().authz.backend), session.user(), describe(session), reason),
      context);
}

void log_connection_error(const SessionState& session, const amqp::ProtocolError& error, SessionContext& context) {
  if (error.code == amqp::ReplyCode::access_refused) return;
  // An operator or a shutdown forces connections to close, which is no error of the client.
  const LogLevel level = error.code == amqp::ReplyCode::connection_forced ? LogLevel::warning : LogLevel::error;
  add(session, level, LogCategory::connection,
      fmt::format("Error on AMQP connection {}, channel 0: {}",
                  describe(session, session.vhost ? "running" : "opening"), describe(error, "connection")),
      context);
}

void log_channel_error(const SessionState& session, ChannelNumber channel, const amqp::ProtocolError& error,
                       SessionContext& context) {
  add(session, LogLevel::error, LogCategory::channel,
      fmt::format("Channel error on connection {}, channel {}: {}", describe(session), channel,
                  describe(error, "channel")),
      context);
}

void log_problem(const SessionState& session, std::string_view problem, SessionContext& context) {
  log_closed(session, LogLevel::error, problem, context);
}

void log_timeout(const SessionState& session, ConnectionState state, SessionTimers::Expired expired,
                 SessionContext& context) {
  constexpr std::int64_t kSecond_ms = 1000;
  if (expired == SessionTimers::Expired::unread_output)
    return log_problem(
        session,
        fmt::format("the client has not read anything for {} s", context.settings.send_timeout_ms / kSecond_ms),
        context);
  if (expired == SessionTimers::Expired::missed_heartbeats)
    return log_problem(session, fmt::format("missed heartbeats from client, timeout: {}s", session.heartbeat_s),
                       context);
  if (state < ConnectionState::running) return log_problem(session, "handshake_timeout", context);
  log_closed(session, LogLevel::info, {}, context);
}

void log_disconnect(const SessionState& session, ConnectionState state, SessionContext& context) {
  // Probes of load balancers connect and send nothing.
  if (state == ConnectionState::awaiting_header)
    log_closed(session, LogLevel::debug, "connection_closed_with_no_data_received", context);
  else if (state <= ConnectionState::running)
    log_closed(session, LogLevel::warning, "client unexpectedly closed TCP connection", context);
  else
    log_closed(session, LogLevel::info, {}, context);
}

}  // namespace warren::broker::session
