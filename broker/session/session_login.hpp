// Authenticates a session's client, at its first login or when it renews a token.
#pragma once

#include <optional>
#include <vector>

#include "broker/access/login.hpp"
#include "broker/session/session_state.hpp"

namespace warren::broker::session {

// One login attempt of a session. Passes the backend requests of its access::Login to the driver, under ids that are
// unique within the session.
class SessionLogin {
 public:
  SessionLogin(access::Credentials credentials, SessionState& session, const SessionContext& context)
      : login_(std::move(credentials), {.first_id = session.last_request_id + 1}) {
    session.last_request_id += static_cast<access::RequestId>(context.settings.logins.chain.size());
  }

  void start(const SessionState& session, SessionContext& context) {
    step(session, context, [this](const access::Login::Context& around) { login_.start(around); });
  }
  // Continues the login with a backend's reply. Ignores replies to other requests.
  void on_reply(access::RequestId id, const access::BackendReply& reply, const SessionState& session,
                SessionContext& context) {
    step(session, context, [&](const access::Login::Context& around) { login_.on_reply(id, reply, around); });
  }

  const access::Credentials& credentials() const { return login_.credentials(); }
  const std::optional<access::LoginResult>& result() const { return login_.result(); }

 private:
  void step(const SessionState& session, SessionContext& context, const auto& input) {
    std::vector<access::BackendRequest> requests;
    input({context.catalog, context.settings.logins, requests});
    for (access::BackendRequest& one : requests) context.backend_requests.push_back({session.self.id, std::move(one)});
  }

  access::Login login_;
};

}  // namespace warren::broker::session
