#include "tests/server/settings/configured.hpp"

namespace warren::listener_rows_test {

using namespace warren::server;

TEST_CASE("AMQP listeners have any name") {
  const Settings settings = configured("listeners.tcp.a = 1\nlisteners.ssl.b = 127.0.0.1:2");
  CHECK(settings.amqp.listeners == std::vector<ListenerSettings>{{"127.0.0.1", 2, true}, {"::", 1, false}});
  CHECK_FALSE(is_valid("listeners.tcp.a = amqp"));
  CHECK_FALSE(is_valid("listeners.tcp = all"));
}

TEST_CASE("a client's certificate names its user in one of three ways") {
  using Name = AmqpListenerSettings::CertificateName;
  CHECK(configured("ssl_cert_login_from = distinguished_name").amqp.user_from == Name::distinguished_name);
  CHECK(configured("ssl_cert_login_from = subject_alt_name").amqp.user_from == Name::subject_alternative_name);
  CHECK_FALSE(is_valid("ssl_cert_login_from = email"));
}

TEST_CASE("an alternative name has a type and a place") {
  const auto amqp = configured("ssl_cert_login_san_type = email\nssl_cert_login_san_index = 1").amqp;
  CHECK(amqp.alternative_name == AmqpListenerSettings::AlternativeName::email);
  CHECK(amqp.alternative_name_index == 1);
  CHECK_FALSE(is_valid("ssl_cert_login_san_type = other_name"));
}

TEST_CASE("the networks of proxies are addresses with or without a length") {
  using Networks = std::vector<std::string>;
  CHECK(configured("proxy_protocol.networks.1 = 10.0.0.0/8").amqp.proxy_networks == Networks{"10.0.0.0/8"});
  CHECK(configured("proxy_protocol.networks.1 = ::1").amqp.proxy_networks == Networks{"::1"});
  CHECK_FALSE(is_valid("proxy_protocol.networks.1 = lan"));
  CHECK_FALSE(is_valid("proxy_protocol.networks.1 = 10.0.0.0/x"));
}

TEST_CASE("the send timeout can be disabled") {
  CHECK(configured("tcp_listen_options.send_timeout = 0").session.send_timeout_ms == 0);
  CHECK_FALSE(is_valid("tcp_listen_options.send_timeout = -1"));
}

}  // namespace warren::listener_rows_test
