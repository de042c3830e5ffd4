// Sessions of external users take the replies of backends, and renew and outlast tokens.
#include <fmt/core.h>

#include <memory>
#include <utility>

#include "broker/session/connection_log.hpp"
#include "broker/session/methods/access.hpp"
#include "broker/session/methods/waiting_method.hpp"
#include "broker/session/session.hpp"

namespace warren::broker::session {
namespace {

using amqp::ReplyCode;

// For this time after the end of its token, a connection has no rights but may still renew it. Clients set their timers
// by the token's lifetime, and so are a little late.
constexpr Instant kLateRenewal_ms = 5000;

// Returns why the result of a renewal cannot replace the session's user; empty: it can.
std::string fault_of_renewal(const access::LoginResult& result, const SessionState& session, const Catalog& catalog) {
  if (result.user == nullptr) return result.reason;
  if (result.user->account() != session.account())
    return fmt::format("the token belongs to another user, '{}'", result.user->name());
  if (access::Rights(result.user).check(catalog, {session.vhost, session.vhost_name}) == access::Verdict::refused)
    return fmt::format("the token has no scope for vhost '{}'", session.vhost_name);
  return {};
}

}  // namespace

void Session::on_backend_reply(access::RequestId id, const access::BackendReply& reply, SessionContext& context) {
  if (!wants_close_) run_guarded(context, [&] { take_backend_reply(id, reply, context); });
}

void Session::take_backend_reply(access::RequestId id, const access::BackendReply& reply, SessionContext& context) {
  if (state_ == State::handshake)
    return continue_handshake(handshake_.on_backend_reply(id, reply, session_, context), context);
  if (state_ != State::running && state_ != State::finishing_methods) return;
  if (renewal_ != nullptr && state_ == State::running) {
    renewal_->on_reply(id, reply, session_, context);
    if (renewal_->result()) return finish_renewal(context);
  }
  Channel* channel = take_access_reply(id, reply, session_, channels_, context);
  if (channel == nullptr) return;
  // A client may close with many publishes that each need an answer. The deadline is for a lack of progress.
  if (state_ == State::finishing_methods) renew_close_deadline(context.now);
  channel->awaiting = ChannelWait::none;
  MethodContext ctx{session_, *channel, context};
  // A publish waits as the first deferred method.
  resume_channel(*channel, channel->method_id == amqp::BasicPublish::id ? MethodError() : retry_method(ctx), context);
}

// As in RabbitMQ, a user without a token gets update-secret-ok for any secret.
void Session::renew_token(std::string_view token, SessionContext& context) {
  const access::Principal& user = *session_.rights.user();
  if (!user.entry().uses(access::Backend::oauth2)) return session_.send(0, amqp::ConnectionUpdateSecretOk{});
  session_.may_move = false;  // the reply comes to this shard
  const ClientAddress& client = session_.client;
  renewal_ = std::make_unique<SessionLogin>(access::Credentials{user.identity().name, Secret(std::string(token)),
                                                                client.address, client.loopback, client.is_relayed},
                                            session_, context);
  renewal_->start(session_, context);
  if (renewal_->result()) finish_renewal(context);
}

void Session::finish_renewal(SessionContext& context) {
  const access::LoginResult result = *std::exchange(renewal_, nullptr)->result();
  if (const std::string fault = fault_of_renewal(result, session_, context.catalog); !fault.empty()) {
    log_problem(session_, "connection.update-secret refused: " + fault, context);
    return fail_connection(ReplyCode::not_allowed, "New secret was refused by one of the backends",
                           amqp::ConnectionUpdateSecret::id, context);
  }
  session_.set_user(result.user, context.catalog);
  timers_.end_token_at(to_instant(result.user->identity().ends_at_ms, context.now));
  session_.send(0, amqp::ConnectionUpdateSecretOk{});
  apply_new_rights(context);
}

bool Session::has_forbidden_consumers(SessionContext& context) {
  bool is_found = false;
  channels_.for_each([&](Channel& channel) {
    is_found = is_found || !forbidden_consumers(MethodContext{session_, channel, context}).empty();
  });
  return is_found;
}

void Session::apply_new_rights(SessionContext& context) {
  channels_.for_each([&](Channel& channel) {
    if (channel.closing || channel.method_id == amqp::ChannelClose::id) return;
    if (const auto& publish = channel.content.publish()) publish->cached_route = {};
    MethodContext ctx{session_, channel, context};
    if (const MethodError failure = cancel_forbidden_consumers(ctx)) {
      channel.method_id = {0, 0};
      lifecycle(context).fail(channel, *failure);
    }
  });
}

void Session::on_token_ended(SessionContext& context) {
  if (state_ != State::running && state_ != State::finishing_methods) return;
  if (!session_.rights.has_ended()) {
    session_.rights.end();
    timers_.end_token_at(context.now.instant_ms + kLateRenewal_ms);
    return apply_new_rights(context);
  }
  fail_connection(ReplyCode::not_allowed, fmt::format("the token of user '{}' has expired", session_.user()), {0, 0},
                  context);
}

}  // namespace warren::broker::session
