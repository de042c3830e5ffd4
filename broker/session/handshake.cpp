#include "broker/session/handshake.hpp"
#include "broker/session/checks/client_limits.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <utility>

#include "amqp/emulated_release.hpp"

#include "broker/catalog/cluster_name.hpp"
#include "broker/session/client_events.hpp"
#include "broker/session/connection_log.hpp"

namespace warren::broker::session {
namespace {

using amqp::ReplyCode;

constexpr std::string_view kProduct = "RabbitMQ";

constexpr std::string_view kCapabilities[] = {
    "publisher_confirms",           "exchange_exchange_bindings", "basic.nack",
    "consumer_cancel_notify",       "connection.blocked",         "consumer_priorities",
    "authentication_failure_close", "per_consumer_qos",           "direct_reply_to",
};

amqp::Table server_properties(const SessionSettings& settings, const Catalog& catalog) {
  amqp::Table capabilities;
  for (const std::string_view capability : kCapabilities) capabilities.set(capability, true);
  amqp::Table properties;
  properties.set("capabilities", std::move(capabilities));
  properties.set("cluster_name", cluster_name_of(catalog, settings.cluster_name));
  properties.set("copyright", "The authors of Warren");
  properties.set("information", "Warren, a clustered AMQP 0-9-1 broker");
  properties.set("platform", "C++20");
  properties.set("product", kProduct);
  properties.set("version", kEmulatedRelease);
  return properties;
}

bool has_capability(const amqp::Table& capabilities, std::string_view name) {
  const amqp::Value* value = capabilities.find(name);
  const bool* flag = value == nullptr ? nullptr : value->get<bool>();
  return flag != nullptr && *flag;
}

ClientCapabilities read_capabilities(const amqp::Table& properties) {
  const amqp::Value* value = properties.find("capabilities");
  const amqp::Table* table = value == nullptr ? nullptr : value->get<amqp::Table>();
  if (table == nullptr) return {};
  return {has_capability(*table, "authentication_failure_close"), has_capability(*table, "consumer_cancel_notify"),
          has_capability(*table, "connection.blocked")};
}

std::string read_name(const amqp::Table& properties) {
  const amqp::Value* value = properties.find("connection_name");
  const std::string* name = value == nullptr ? nullptr : value->text();
  return name == nullptr ? std::string() : *name;
}

// A link that reaches this node through its AMQP port is recognized by the product that it names.
bool is_brokers_own(const ClientAddress& client, const amqp::Table& properties) {
  if (client.link != LinkRole::none) return true;
  if (client.internal) return client.is_health_check;
  const amqp::Value* product = properties.find("product");
  return product != nullptr && product->text() != nullptr && *product->text() == "Warren";
}

// Takes far less memory than the table. Requires: the table was decoded from a frame.
std::string encode(const amqp::Table& table) {
  constexpr std::size_t kLengthBytes = 4;
  ByteBuffer bytes;
  amqp::encode_table(table, bytes);
  return std::string(bytes.view().substr(kLengthBytes));
}

// Whether a value of tune-ok is within the server's offer. Zero means "no limit" on both sides.
template <class Number>
bool is_within_offer(Number offered, Number chosen, Number least) {
  if (chosen == 0) return offered == 0;
  return chosen >= least && (offered == 0 || chosen <= offered);
}

// `user`: as for LoginThrottle.
void count_guess(access::LoginThrottle::User user, const ClientAddress& peer, SessionContext& context) {
  if (context.logins == nullptr || !context.logins->record_failure(peer.address, user, context.now.instant_ms)) return;
  const std::string who = user ? fmt::format("for user '{:.255}'", *user) : "with tokens";
  context.log.push_back(
      {fmt::format("too many failed logins {} from {}: further attempts are delayed", who, peer.address),
       LogLevel::warning, LogCategory::connection});
}

void report_failed_login(std::string_view user, std::string_view reason, const SessionState& session,
                         SessionContext& context) {
  ++context.counts.churn().logins_refused;
  log_login_failure(session, reason, context);
  emit_login(session, user.substr(0, limits::kExternalNameBytesMax), reason, context);
}

// The client learns neither the backend nor the reason.
Handshake::Result refusal_for(const SessionState& session) {
  if (!session.capabilities.authentication_failure_close) return {Handshake::Progress::refused};
  std::string text = fmt::format(
      "Login was refused using authentication mechanism {}. For details see the broker logfile.", session.mechanism);
  return {Handshake::Progress::refused, amqp::ProtocolError{ReplyCode::access_refused, std::move(text), {0, 0}}};
}

access::PrincipalPtr shared_with_last_login(access::PrincipalPtr user, SessionContext& context) {
  if (!user->entry().is_internal()) return user;
  access::PrincipalPtr& last = context.last_local_user;
  if (last == nullptr || last->account() != user->account()) last = std::move(user);
  return last;
}

}  // namespace

void Handshake::start(SessionState& session, const SessionContext& context) {
  std::string mechanisms;
  for (const std::string& mechanism : context.settings.auth_mechanisms)
    if (is_mechanism_offered(context.settings, mechanism, session.client))
      mechanisms.append(mechanisms.empty() ? "" : " ").append(mechanism);
  session.send(0, amqp::ConnectionStart{.version_major = 0,
                                        .version_minor = 9,
                                        .server_properties = server_properties(context.settings, context.catalog),
                                        .mechanisms = mechanisms,
                                        .locales = "en_US"});
}

Handshake::Result Handshake::step(const amqp::Method& method, SessionState& session, SessionContext& context) {
  const auto* start_ok = std::get_if<amqp::ConnectionStartOk>(&method);
  const auto* secure_ok = std::get_if<amqp::ConnectionSecureOk>(&method);
  const auto* tune_ok = std::get_if<amqp::ConnectionTuneOk>(&method);
  const auto* open = std::get_if<amqp::ConnectionOpen>(&method);
  if (stage_ == Stage::starting && start_ok != nullptr) return on_start_ok(*start_ok, session, context);
  if (stage_ == Stage::securing && secure_ok != nullptr)
    return on_credentials(add_challenge_response(login_->credentials(), secure_ok->response), session, context);
  if (stage_ == Stage::tuning && tune_ok != nullptr) return on_tune_ok(*tune_ok, session, context);
  if (stage_ != Stage::opening) return {Progress::refused};
  if (open != nullptr) return open_vhost(open->virtual_host, access::Verdict::unknown, session, context);
  return {Progress::waiting,
          amqp::ProtocolError{ReplyCode::channel_error, "unexpected method in connection state opening",
                              amqp::method_id(method)}};
}

Handshake::Result Handshake::on_start_ok(const amqp::ConnectionStartOk& method, SessionState& session,
                                         SessionContext& context) {
  session.capabilities = read_capabilities(method.client_properties);
  session.provided_name = read_name(method.client_properties);
  session.is_user = !is_brokers_own(session.client, method.client_properties);
  session.client.is_relayed = method.client_properties.find(kRelayedProperty) != nullptr;
  std::string properties = encode(method.client_properties);
  if (context.client_properties == nullptr || *context.client_properties != properties)
    context.client_properties = std::make_shared<const std::string>(std::move(properties));
  session.client_properties = context.client_properties;
  session.mechanism = std::string(method.mechanism);
  if (session.client.user != nullptr) return accept_user(std::move(session.client.user), session, context);
  ReadCredentials credentials = read_credentials(method.mechanism, method.response, session.client, context.settings);
  if (!credentials || method.mechanism != kChallengeMechanism)
    return on_credentials(std::move(credentials), session, context);
  login_ = std::make_unique<SessionLogin>(*std::move(credentials), session, context);
  session.send(0, amqp::ConnectionSecure{.challenge = kChallenge});
  stage_ = Stage::securing;
  return {};
}

Handshake::Result Handshake::on_credentials(ReadCredentials credentials, SessionState& session,
                                            SessionContext& context) {
  if (!credentials) {
    count_guess("", session.client, context);
    report_failed_login({}, credentials.error(), session, context);
    return {Progress::refused};
  }
  if (!credentials->password && credentials->user.empty()) {
    report_failed_login({},
                        fmt::format("{} login refused: no user name in the certificate of {} (ssl_cert_login_from)",
                                    session.mechanism, session.client.tls->certificate->subject),
                        session, context);
    return refusal_for(session);
  }
  const bool is_delayed =
      credentials->password && context.logins != nullptr &&
      context.logins->delays(session.client.address, access::throttled_name(*credentials, context.settings.logins),
                             context.now.instant_ms);
  login_ = std::make_unique<SessionLogin>(std::move(*credentials), session, context);
  stage_ = Stage::logging_in;
  return is_delayed ? Result{Progress::delayed} : start_login(session, context);
}

Handshake::Result Handshake::on_delay_over(SessionState& session, SessionContext& context) {
  return start_login(session, context);
}

Handshake::Result Handshake::start_login(SessionState& session, SessionContext& context) {
  const access::Credentials& credentials = login_->credentials();
  if (credentials.password && context.logins != nullptr &&
      context.logins->blocks(credentials.address, access::throttled_name(credentials, context.settings.logins),
                             context.now.instant_ms))
    return {Progress::refused};
  login_->start(session, context);
  return conclude_login(session, context);
}

Handshake::Result Handshake::on_backend_reply(access::RequestId id, const access::BackendReply& reply,
                                              SessionState& session, SessionContext& context) {
  using Status = access::BackendReply::Status;
  if (stage_ == Stage::logging_in) {
    login_->on_reply(id, reply, session, context);
    return conclude_login(session, context);
  }
  if (stage_ != Stage::asking_for_vhost || id != session.last_request_id || reply.status == Status::overdue) return {};
  if (reply.status != Status::granted) log_refused_access(session, reply.reason, context);
  stage_ = Stage::opening;
  return open_vhost(*std::exchange(vhost_, nullptr), access::granted_if(reply.status == Status::granted), session,
                    context);
}

Handshake::Result Handshake::conclude_login(SessionState& session, SessionContext& context) {
  if (!login_->result()) return {};
  const std::unique_ptr<SessionLogin> login = std::move(login_);
  const access::LoginResult& result = *login->result();
  if (result.user != nullptr) return accept_user(shared_with_last_login(result.user, context), session, context);
  if (result.is_guess)
    count_guess(access::throttled_name(login->credentials(), context.settings.logins), session.client, context);
  const bool is_busy = result.status == access::LoginResult::Status::busy;
  report_failed_login(
      login->credentials().user,
      fmt::format("{} login {}: {}", session.mechanism, is_busy ? "not checked" : "refused", result.reason), session,
      context);
  // Clients retry after a closed socket, but many stop after a refusal.
  return is_busy ? Result{Progress::refused} : refusal_for(session);
}

Handshake::Result Handshake::accept_user(access::PrincipalPtr user, SessionState& session, SessionContext& context) {
  if (!session.client.internal) ++context.counts.churn().logins_accepted;
  session.set_user(std::move(user), context.catalog);
  emit_login(session, session.user(), std::nullopt, context);
  session.send(0, amqp::ConnectionTune{.channel_max = context.settings.channel_max,
                                       .frame_max = context.settings.frame_max,
                                       .heartbeat = context.settings.heartbeat_s});
  stage_ = Stage::tuning;
  return {};
}

Handshake::Result Handshake::on_tune_ok(const amqp::ConnectionTuneOk& method, SessionState& session,
                                        SessionContext& context) {
  const SessionSettings& settings = context.settings;
  constexpr std::uint16_t kChannelsMin = 1;
  if (!is_within_offer(settings.channel_max, method.channel_max, kChannelsMin) ||
      !is_within_offer(settings.frame_max, method.frame_max, limits::kFrameBytesMin)) {
    log_problem(session,
                fmt::format("failed to negotiate connection parameters: negotiated channel_max = {}, frame_max = {}, "
                            "but channel_max must be at most {} and frame_max from {} to {}",
                            method.channel_max, method.frame_max, settings.channel_max, limits::kFrameBytesMin,
                            settings.frame_max),
                context);
    return {Progress::refused};
  }
  session.channel_max = method.channel_max;
  session.frame_max = method.frame_max;
  session.heartbeat_s = method.heartbeat;
  stage_ = Stage::opening;
  return {Progress::tuned};
}

Handshake::Result Handshake::open_vhost(std::string_view name, access::Verdict answer, SessionState& session,
                                        SessionContext& context) {
  const auto refuse = [&](std::string text) {
    return Result{Progress::waiting,
                  amqp::ProtocolError{ReplyCode::not_allowed, std::move(text), amqp::ConnectionOpen::id}};
  };
  if (auto reason = check_node_connections(session, context)) return refuse(*std::move(reason));
  const VhostDefinition* vhost = context.catalog.find_vhost(name);
  if (vhost == nullptr) return refuse(fmt::format("vhost {} not found", name));
  if (auto reason = check_connections(session, *vhost, context)) return refuse(*std::move(reason));
  if (session.rights.user()->identity().ends_at_ms <= context.now.wall_ms())
    return refuse(fmt::format("the token of user '{}' has expired", session.user()));
  const access::Access wanted{vhost->id, vhost->name};
  const access::Verdict verdict =
      answer == access::Verdict::unknown ? session.rights.check(context.catalog, wanted) : answer;
  if (verdict == access::Verdict::unknown) {
    session.ask_backend(access::Question::of(wanted), context);
    vhost_ = std::make_unique<std::string>(name);
    stage_ = Stage::asking_for_vhost;
    return {};
  }
  if (verdict == access::Verdict::refused && session.rights.user()->entry().authz.backend == access::Backend::oauth2)
    log_refused_access(session, "the token has no scope for this vhost; run explain_login to see which scopes apply",
                       context);
  if (verdict == access::Verdict::refused)
    return refuse(fmt::format("access to vhost '{}' refused for user '{}'", vhost->name, session.user()));
  session.vhost = vhost->id;
  session.vhost_name = vhost->name;
  session.vhost_traffic = context.counts.vhost(vhost->id, context.catalog);
  if (context.connections != nullptr && session.client.counts_towards_limits())
    context.connections->add(session.vhost, session.account());
  log_opened(session, context);
  emit_connection_created(session, context);
  session.send(0, amqp::ConnectionOpenOk{});
  return {Progress::opened};
}

}  // namespace warren::broker::session
