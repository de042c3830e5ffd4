#include "broker/session/handshake.hpp"
#include "broker/session/checks/client_limits.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <utility>

#include "amqp/emulated_release.hpp"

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
  const std::string& committed = catalog.cluster_name();
  properties.set("cluster_name", std::string_view(committed.empty() ? settings.cluster_name : committed));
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

void count_failed_login(const Authentication& login, const ClientAddress& peer, SessionContext& context) {
  if (context.logins == nullptr || !context.logins->record_failure(peer.address, login.user, context.now.instant_ms))
    return;
  context.log.push_back({fmt::format("too many failed logins of user '{}' from {}: further attempts are delayed",
                                     login.user, peer.address),
                         LogLevel::warning, LogCategory::connection});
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
    return on_password(check_challenge_response(session.user, secure_ok->response, session.client.loopback,
                                                context.catalog, context.settings),
                       session, context);
  if (stage_ == Stage::tuning && tune_ok != nullptr) return on_tune_ok(*tune_ok, session, context);
  if (stage_ != Stage::opening) return {Progress::refused};
  if (open != nullptr) return on_open(*open, session, context);
  return {Progress::waiting,
          amqp::ProtocolError{ReplyCode::channel_error, "unexpected method in connection state opening",
                              amqp::method_id(method)}};
}

Handshake::Result Handshake::on_start_ok(const amqp::ConnectionStartOk& method, SessionState& session,
                                         SessionContext& context) {
  session.capabilities = read_capabilities(method.client_properties);
  session.provided_name = read_name(method.client_properties);
  std::string properties = encode(method.client_properties);
  if (context.client_properties == nullptr || *context.client_properties != properties)
    context.client_properties = std::make_shared<const std::string>(std::move(properties));
  session.client_properties = context.client_properties;
  session.mechanism = std::string(method.mechanism);
  if (method.mechanism == kChallengeMechanism && is_mechanism_enabled(context.settings, kChallengeMechanism)) {
    session.user = std::string(method.response);
    session.send(0, amqp::ConnectionSecure{.challenge = kChallenge});
    stage_ = Stage::securing;
    return {};
  }
  if (session.client.internal || session.client.link != LinkRole::none)
    return on_login({AuthenticationResult::accepted, std::string(method.response), {}}, session, context);
  if (method.mechanism == kCertificateMechanism &&
      is_mechanism_offered(context.settings, kCertificateMechanism, session.client))
    return on_login(authenticate_certificate(session.client, context.catalog, context.settings), session, context);
  return on_password(
      authenticate(method.mechanism, method.response, session.client.loopback, context.catalog, context.settings),
      session, context);
}

Handshake::Result Handshake::on_password(Authentication login, SessionState& session, SessionContext& context) {
  if (context.logins == nullptr || !context.logins->delays(session.client.address, login.user, context.now.instant_ms))
    return check_password(std::move(login), session, context);
  pending_login_ = std::make_unique<Authentication>(std::move(login));
  return {Progress::delayed};
}

Handshake::Result Handshake::on_delay_over(SessionState& session, SessionContext& context) {
  return check_password(std::move(*std::exchange(pending_login_, nullptr)), session, context);
}

Handshake::Result Handshake::check_password(Authentication login, SessionState& session, SessionContext& context) {
  const std::string& address = session.client.address;
  if (context.logins != nullptr && context.logins->blocks(address, login.user, context.now.instant_ms))
    return {Progress::refused};
  if (login.result != AuthenticationResult::undecided) return on_login(login, session, context);
  context.password_checks.push_back(
      {session.self.id, address + ' ' + login.user, std::move(login.slow_hash), std::move(login.password)});
  pending_login_ = std::make_unique<Authentication>(std::move(login));
  return {};
}

Handshake::Result Handshake::on_password_checked(std::optional<bool> matches, SessionState& session,
                                                 SessionContext& context) {
  const std::unique_ptr<Authentication> login = std::move(pending_login_);
  return on_login(decide_login(*login, matches, session.mechanism, session.client.loopback, context.settings), session,
                  context);
}

Handshake::Result Handshake::on_login(const Authentication& login, SessionState& session, SessionContext& context) {
  if (login.result == AuthenticationResult::refused || login.result == AuthenticationResult::malformed)
    count_failed_login(login, session.client, context);
  ChurnCounts& churn = context.counts.churn();
  if (!session.client.internal)
    ++(login.result == AuthenticationResult::accepted ? churn.logins_accepted : churn.logins_refused);
  if (!login.failure_reason.empty()) log_login_failure(session, login.failure_reason, context);
  if (login.result != AuthenticationResult::accepted) emit_login(session, login.user, login.failure_reason, context);
  if (login.result == AuthenticationResult::accepted) {
    session.user = login.user;
    emit_login(session, login.user, std::nullopt, context);
    const UserDefinition* user = context.catalog.find_user(login.user);
    const auto has_tag = [user](std::string_view tag) {
      return user != nullptr && std::ranges::count(user->tags, tag) != 0;
    };
    // A user who can give that tag forwards messages without it.
    session.impersonator = has_tag("impersonator") ||
                           (session.client.link != LinkRole::none && (login.user.empty() || has_tag("administrator")));
    session.send(0, amqp::ConnectionTune{.channel_max = context.settings.channel_max,
                                         .frame_max = context.settings.frame_max,
                                         .heartbeat = context.settings.heartbeat_s});
    stage_ = Stage::tuning;
    return {};
  }
  if (login.result != AuthenticationResult::refused || !session.capabilities.authentication_failure_close)
    return {Progress::refused};
  std::string text = fmt::format(
      "Login was refused using authentication mechanism {}. For details see the broker logfile.", session.mechanism);
  return {Progress::refused, amqp::ProtocolError{ReplyCode::access_refused, std::move(text), {0, 0}}};
}

Handshake::Result Handshake::on_tune_ok(const amqp::ConnectionTuneOk& method, SessionState& session,
                                        SessionContext& context) {
  const SessionSettings& settings = context.settings;
  constexpr std::uint16_t kChannelsMin = 1;
  if (!is_within_offer(settings.channel_max, method.channel_max, kChannelsMin) ||
      !is_within_offer(settings.frame_max, method.frame_max, limits::kFrameBytesMin)) {
    log_problem(session,
                fmt::format("failed to negotiate connection parameters: negotiated channel_max = {}, frame_max = {}, "
                            "allowed are at most {} and {} to {}",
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

Handshake::Result Handshake::on_open(const amqp::ConnectionOpen& method, SessionState& session,
                                     SessionContext& context) {
  const auto refuse = [&](std::string text) {
    return Result{Progress::waiting, amqp::ProtocolError{ReplyCode::not_allowed, std::move(text), method.id}};
  };
  if (auto reason = check_node_connections(session, context)) return refuse(*std::move(reason));
  const VhostDefinition* vhost = context.catalog.find_vhost(method.virtual_host);
  if (vhost == nullptr) return refuse(fmt::format("vhost {} not found", method.virtual_host));
  if (auto reason = check_connections(session, *vhost, context)) return refuse(*std::move(reason));
  if (!session.user.empty() && context.catalog.find_permission(vhost->id, session.user) == nullptr)
    return refuse(fmt::format("access to vhost '{}' refused for user '{}'", vhost->name, session.user));
  session.vhost = vhost->id;
  session.vhost_name = vhost->name;
  session.vhost_traffic = context.counts.vhost(vhost->id, context.catalog);
  if (context.connections != nullptr && session.client.counts_towards_limits())
    context.connections->add(session.vhost, session.user);
  log_opened(session, context);
  emit_connection_created(session, context);
  session.send(0, amqp::ConnectionOpenOk{});
  return {Progress::opened};
}

}  // namespace warren::broker::session
