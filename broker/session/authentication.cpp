#include "broker/session/authentication.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "amqp/table.hpp"
#include "base/password.hpp"
#include "base/secret.hpp"

namespace warren::broker::session {
namespace {

struct Credentials {
  std::string user;
  Secret password;
};

// Parses NUL user NUL password. An authorisation identity in front, or another NUL, makes it malformed.
std::optional<Credentials> read_plain(std::string_view response) {
  if (!response.starts_with('\0')) return std::nullopt;
  response.remove_prefix(1);
  const std::size_t end = response.find('\0');
  if (end == std::string_view::npos) return std::nullopt;
  const std::string_view password = response.substr(end + 1);
  if (password.find('\0') != std::string_view::npos) return std::nullopt;
  return Credentials{std::string(response.substr(0, end)), std::string(password)};
}

std::optional<std::string> text_of(const amqp::Table& table, std::string_view name) {
  const amqp::Value* value = table.find(name);
  if (value == nullptr) return std::nullopt;
  if (const std::string* text = value->text()) return *text;
  if (const auto* bytes = value->get<amqp::ByteArray>()) return bytes->bytes;
  return std::nullopt;
}

// Parses a field table without its length, with LOGIN and PASSWORD.
std::optional<Credentials> read_amqplain(std::string_view response) {
  const auto table = amqp::decode_table(response);
  if (!table) return std::nullopt;
  const std::optional<std::string> user = text_of(*table, "LOGIN");
  const std::optional<std::string> password = text_of(*table, "PASSWORD");
  if (!user || !password) return std::nullopt;
  return Credentials{*user, *password};
}

// `proven`: the client has proven to be this user.
Authentication check_user(const std::string& user, bool proven, std::string_view mechanism, bool loopback,
                          const SessionSettings& settings) {
  if (!proven)
    return {AuthenticationResult::refused, user,
            fmt::format("{} login refused: user '{}' - invalid credentials", mechanism, user)};
  if (!loopback && settings.loopback_users.contains(user))
    return {AuthenticationResult::refused, user,
            fmt::format("{} login refused: user '{}' can only connect via localhost", mechanism, user), true};
  return {AuthenticationResult::accepted, user, {}};
}

Authentication check_credentials(const Credentials& credentials, std::string_view mechanism, bool loopback,
                                 const Catalog& catalog, const SessionSettings& settings) {
  const UserDefinition* user = catalog.find_user(credentials.user);
  if (user != nullptr && is_slow_hash(user->password_hash))
    return {AuthenticationResult::undecided, credentials.user, {}, false, user->password_hash, credentials.password};
  const bool proven = user != nullptr && password_matches(user->password_hash, credentials.password.reveal());
  return check_user(credentials.user, proven, mechanism, loopback, settings);
}

Authentication malformed(std::string_view mechanism) {
  return {AuthenticationResult::malformed, {}, fmt::format("{} login: response invalid", mechanism)};
}

}  // namespace

Authentication decide_login(const Authentication& login, std::optional<bool> matches, std::string_view mechanism,
                            bool loopback, const SessionSettings& settings) {
  if (matches) return check_user(login.user, *matches, mechanism, loopback, settings);
  return {
      AuthenticationResult::undecided, login.user,
      fmt::format("{} login of user '{}' not checked: too many passwords wait for their check", mechanism, login.user)};
}

bool is_mechanism_enabled(const SessionSettings& settings, std::string_view mechanism) {
  return std::find(settings.auth_mechanisms.begin(), settings.auth_mechanisms.end(), mechanism) !=
         settings.auth_mechanisms.end();
}

bool is_mechanism_offered(const SessionSettings& settings, std::string_view mechanism, const ClientAddress& client) {
  if (mechanism == kCertificateMechanism && (client.tls == nullptr || !client.tls->certificate)) return false;
  return is_mechanism_enabled(settings, mechanism);
}

Authentication authenticate(std::string_view mechanism, std::string_view response, bool loopback,
                            const Catalog& catalog, const SessionSettings& settings) {
  if (!is_mechanism_enabled(settings, mechanism) || mechanism == kCertificateMechanism)
    return {AuthenticationResult::malformed, {}, fmt::format("unknown authentication mechanism '{}'", mechanism)};
  const std::optional<Credentials> credentials = mechanism == "PLAIN" ? read_plain(response) : read_amqplain(response);
  return credentials ? check_credentials(*credentials, mechanism, loopback, catalog, settings) : malformed(mechanism);
}

Authentication authenticate_password(const std::string& user, std::string_view password, bool loopback,
                                     const Catalog& catalog, const SessionSettings& settings) {
  return check_credentials({user, Secret(std::string(password))}, "HTTP", loopback, catalog, settings);
}

Authentication authenticate_certificate(const ClientAddress& client, const Catalog& catalog,
                                        const SessionSettings& settings) {
  const std::string& user = client.tls->certificate->user;
  if (user.empty())
    return {AuthenticationResult::refused,
            {},
            fmt::format("{} login refused: no user name in the certificate of {} (ssl_cert_login_from)",
                        kCertificateMechanism, client.tls->certificate->subject)};
  return check_user(user, catalog.find_user(user) != nullptr, kCertificateMechanism, client.loopback, settings);
}

Authentication check_challenge_response(std::string_view user, std::string_view response, bool loopback,
                                        const Catalog& catalog, const SessionSettings& settings) {
  constexpr std::string_view kPrefix = "My password is ";
  if (!response.starts_with(kPrefix)) return malformed(kChallengeMechanism);
  const Credentials credentials{std::string(user), std::string(response.substr(kPrefix.size()))};
  return check_credentials(credentials, kChallengeMechanism, loopback, catalog, settings);
}

}  // namespace warren::broker::session
