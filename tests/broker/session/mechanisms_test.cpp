#include "broker/session/mechanisms.hpp"

#include <doctest/doctest.h>

#include <memory>
#include <string>

#include "amqp/table.hpp"

namespace warren::broker::session::mechanisms_test {

using namespace std::string_view_literals;

namespace {

constexpr std::string_view kGuestResponse = "\0guest\0secret"sv;

ReadCredentials read(std::string_view mechanism, std::string_view response) {
  return read_credentials(mechanism, response, {"client", true, "127.0.0.1"}, SessionSettings());
}

std::string amqplain(const amqp::Table& table) {
  ByteBuffer encoded;
  amqp::encode_table(table, encoded);
  return std::string(encoded.view().substr(sizeof(std::uint32_t)));
}

ClientAddress certified_client(const std::string& user) {
  ClientTls tls;
  tls.certificate = ClientCertificate{user, "CN=client,O=company", "CN=ca", ""};
  return {"client", false, "10.1.2.3", std::make_shared<const ClientTls>(tls)};
}

}  // namespace

TEST_CASE("PLAIN and AMQPLAIN give the name, the password and the client's address") {
  amqp::Table table;
  table.set("LOGIN", "guest");
  table.set("PASSWORD", "secret");
  for (const ReadCredentials& credentials : {read("PLAIN", kGuestResponse), read("AMQPLAIN", amqplain(table))}) {
    REQUIRE(credentials.ok());
    CHECK(credentials->user == "guest");
    CHECK(credentials->password->reveal() == "secret");
    CHECK(credentials->address == "127.0.0.1");
    CHECK(credentials->is_loopback);
  }
}

TEST_CASE("an empty password is still a password, so it cannot pass for a certificate") {
  CHECK(read("PLAIN", "\0guest\0"sv)->password.has_value());
  SessionSettings settings;
  settings.auth_mechanisms = {std::string(kChallengeMechanism)};
  CHECK(read_credentials(kChallengeMechanism, "guest", {}, settings)->password.has_value());
}

TEST_CASE("a response that cannot be decoded gives no credentials") {
  for (const std::string_view response : {""sv, "guest"sv, "\0guest"sv, "other\0guest\0guest"sv, "\0guest\0guest\0"sv})
    CHECK_FALSE(read("PLAIN", response).ok());
  amqp::Table half;
  half.set("LOGIN", "guest");
  CHECK_FALSE(read("AMQPLAIN", amqplain(half)).ok());
  CHECK_FALSE(read("AMQPLAIN", "\5LOG"sv).ok());
  CHECK_FALSE(add_challenge_response({"guest", Secret()}, "secret").ok());
}

TEST_CASE("a mechanism that is not offered gives no credentials") {
  CHECK_FALSE(read("EXTERNAL", kGuestResponse).ok());
  CHECK_FALSE(read("plain", kGuestResponse).ok());
}

TEST_CASE("EXTERNAL is offered only to clients with a certificate, and only if the operator has enabled it") {
  SessionSettings settings;
  CHECK_FALSE(is_mechanism_offered(settings, kCertificateMechanism, certified_client("me")));
  settings.auth_mechanisms.emplace_back(kCertificateMechanism);
  CHECK(is_mechanism_offered(settings, kCertificateMechanism, certified_client("me")));
  CHECK(is_mechanism_offered(settings, "PLAIN", certified_client("me")));
  ClientAddress client;
  CHECK_FALSE(is_mechanism_offered(settings, kCertificateMechanism, client));
  client.tls = std::make_shared<const ClientTls>();
  CHECK_FALSE(read_credentials(kCertificateMechanism, kGuestResponse, client, settings).ok());
}

TEST_CASE("with EXTERNAL the certificate names the user, whatever the response is") {
  SessionSettings settings;
  settings.auth_mechanisms.emplace_back(kCertificateMechanism);
  const ReadCredentials credentials =
      read_credentials(kCertificateMechanism, "guest", certified_client("me"), settings);
  CHECK(credentials->user == "me");
  CHECK_FALSE(credentials->password.has_value());
}

}  // namespace warren::broker::session::mechanisms_test
