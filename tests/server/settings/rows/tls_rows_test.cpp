#include "tests/server/settings/configured.hpp"

namespace warren::tls_rows_test {

using namespace warren::server;

TEST_CASE("every kind of listener has its own TLS settings") {
  const Settings settings = configured(
      "ssl_options.certfile = /a\nmanagement.ssl.certfile = /b\nprometheus.ssl.certfile = /c\n"
      "management.listener.ssl_opts.keyfile = /d");
  CHECK(settings.amqp.tls.certificate_file == "/a");
  CHECK(settings.management.tls.certificate_file == "/b");
  CHECK(settings.management.tls.key_file == "/d");
  CHECK(settings.prometheus.tls.certificate_file == "/c");
}

TEST_CASE("configured versions replace the default ones") {
  CHECK(configured("").amqp.tls.versions.size() == 2);
  CHECK(configured("ssl_options.versions.1 = tlsv1.3").amqp.tls.versions == std::vector<std::string>{"tlsv1.3"});
  CHECK_FALSE(is_valid("ssl_options.versions.1 = 1.3"));
}

TEST_CASE("invalid TLS settings are rejected") {
  for (const char* line :
       {"ssl_options.verify = yes", "ssl_options.depth = 256", "ssl_options.fail_if_no_peer_cert = 1",
        "ssl_options.certfile = ", "ssl_options.cert = abc"}) {
    CAPTURE(line);
    CHECK_FALSE(is_valid(line));
  }
}

}  // namespace warren::tls_rows_test
