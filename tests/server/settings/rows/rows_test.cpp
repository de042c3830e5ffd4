#include "server/settings/rows/rows.hpp"

#include <doctest/doctest.h>

#include <set>
#include <string>

#include "tests/server/settings/configured.hpp"

namespace warren::rows_test {

using namespace warren::server;

TEST_CASE("no setting has two rows") {
  std::set<std::string> names;
  for (const SettingGroup& group : setting_groups())
    for (const SettingRow& row : group.rows) {
      const std::string name = std::string(group.prefix).append(row.name);
      CAPTURE(name);
      CHECK(names.insert(name).second);
    }
}

TEST_CASE("configured loopback users replace the default one") {
  using Users = std::set<std::string>;
  CHECK(configured("").session.logins.loopback_users == Users{"guest"});
  CHECK(configured("loopback_users.guest = false").session.logins.loopback_users.empty());
  CHECK(configured("loopback_users.bob = true").session.logins.loopback_users == Users{"bob"});
  CHECK(configured("loopback_users.1 = bob\nloopback_users.2 = ann").session.logins.loopback_users ==
        Users{"ann", "bob"});
  CHECK(configured("loopback_users = none").session.logins.loopback_users.empty());
  CHECK_FALSE(is_valid("loopback_users = some"));
}

TEST_CASE("configured mechanisms replace the default ones; ANONYMOUS has no effect") {
  const Settings settings = configured("auth_mechanisms.1 = PLAIN\nauth_mechanisms.2 = ANONYMOUS");
  CHECK(settings.session.auth_mechanisms == std::vector<std::string>{"PLAIN"});
  CHECK(settings.notices.size() == 1);
  CHECK_FALSE(is_valid("auth_mechanisms.1 = MAGIC"));
}

TEST_CASE("an address or a port enables an HTTP listener") {
  using Listeners = std::vector<ListenerSettings>;
  CHECK(configured("").management.listeners.empty());
  CHECK(configured("management.tcp.ip = 127.0.0.1").management.listeners == Listeners{{"127.0.0.1", 15672}});
  CHECK(configured("management.ssl.ip = ::1").management.listeners == Listeners{{"::1", 15671, true}});
  CHECK(configured("prometheus.tcp.port = 9000").prometheus.listeners == Listeners{{"::", 9000}});
  CHECK(configured("management.tcp.port = 1\nmanagement.ssl.port = 2").management.listeners.size() == 2);
  CHECK(configured("management.listener.port = 3\nmanagement.listener.ssl = true").management.listeners ==
        Listeners{{"::", 3, true}});
}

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

}  // namespace warren::rows_test
