#include "broker/session/mechanisms.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "amqp/table.hpp"

namespace warren::broker::session {
namespace {

using access::Credentials;

// Parses NUL user NUL password. An authorisation identity in front, or another NUL, makes it malformed.
std::optional<Credentials> read_plain(std::string_view response) {
  if (!response.starts_with('\0')) return std::nullopt;
  response.remove_prefix(1);
  const std::size_t end = response.find('\0');
  if (end == std::string_view::npos) return std::nullopt;
  const std::string_view password = response.substr(end + 1);
  if (password.find('\0') != std::string_view::npos) return std::nullopt;
  return Credentials{std::string(response.substr(0, end)), Secret(std::string(password))};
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
  return Credentials{*user, Secret(*password)};
}

std::string invalid_response(std::string_view mechanism) {
  return fmt::format("{} login: response invalid", mechanism);
}

}  // namespace

bool is_mechanism_offered(const SessionSettings& settings, std::string_view mechanism, const ClientAddress& client) {
  if (mechanism == kCertificateMechanism && (client.tls == nullptr || !client.tls->certificate)) return false;
  return std::ranges::find(settings.auth_mechanisms, mechanism) != settings.auth_mechanisms.end();
}

ReadCredentials read_credentials(std::string_view mechanism, std::string_view response, const ClientAddress& client,
                                 const SessionSettings& settings) {
  if (!is_mechanism_offered(settings, mechanism, client))
    return fmt::format("unknown authentication mechanism '{}'", mechanism);
  std::optional<Credentials> credentials;
  if (mechanism == kCertificateMechanism)
    credentials = {client.tls->certificate->user, std::nullopt};
  else if (mechanism == kChallengeMechanism)
    credentials = {std::string(response), Secret()};
  else
    credentials = mechanism == "PLAIN" ? read_plain(response) : read_amqplain(response);
  if (!credentials) return invalid_response(mechanism);
  credentials->address = client.address;
  credentials->is_loopback = client.loopback;
  credentials->is_relayed = client.is_relayed;
  return *std::move(credentials);
}

ReadCredentials add_challenge_response(Credentials credentials, std::string_view response) {
  constexpr std::string_view kPrefix = "My password is ";
  if (!response.starts_with(kPrefix)) return invalid_response(kChallengeMechanism);
  credentials.password = Secret(std::string(response.substr(kPrefix.size())));
  return credentials;
}

}  // namespace warren::broker::session
