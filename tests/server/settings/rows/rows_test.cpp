#include "server/settings/rows/rows.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <set>
#include <sstream>
#include <string>
#include <tuple>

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

TEST_CASE("the error for an invalid value states the valid values") {
  const std::string units = " (units such as kB, MB or MiB are allowed)";
  const std::tuple<std::string, std::string, std::string> cases[] = {
      {"backup.keep", "0", "an integer from 1 to 10000"},
      {"backup.interval", "1h", "a whole number of seconds from 1 to 31622400"},
      {"cluster_down_after", "49", "a whole number of milliseconds from 50 to 600000"},
      {"consumer_timeout", "0", "a whole number of milliseconds of at least 1, or 'undefined'"},
      {"vhost_max", "-1", "an integer of at least 0, or 'infinity'"},
      {"vhost_max", "4294967296", "an integer from 0 to 4294967295, or 'infinity'"},
      {"scrub.max_throughput", "0", "a whole number of bytes of at least 1" + units},
      {"registry.metadata_size_max", "65KiB", "a whole number of bytes from 0 to 65536" + units},
      {"frame_max", "4095", "a whole number of bytes of at least 4096" + units + ", or 0 for no limit"},
      {"frame_max", "4GiB", "a whole number of bytes from 4096 to 4294967295" + units + ", or 0 for no limit"},
      {"management.tcp.port", "65536", "a port number from 1 to 65535"},
      {"registry.tcp.port", "64536", "a port number from 1 to 64535"},
      {"vm_memory_high_watermark.relative", "1.5", "a number from 0 to 1"},
      {"vm_memory_high_watermark.relative", "nan", "a number from 0 to 1"},
      {"proxy_protocol", "yes", "true or false"},
      {"ssl_cert_login_san_type", "x", "dns, ip, email, uri or other_name"},
      {"default_queue_type", "x", "classic, quorum or stream"},
      {"management.tcp.ip", "localhost", "an IPv4 or IPv6 address"},
      {"backup.directory", "backups", "an absolute path"}};
  for (const auto& [name, value, valid] : cases)
    CHECK(config_error(name + " = " + value) == "file:1: " + name + " must be " + valid + ", but is '" + value + "'");
}

// A row that passes only the text to its parser would lose the parser's report.
TEST_CASE("the error for every numeric setting states its range and its unit") {
  for (const SettingGroup& group : setting_groups())
    for (const SettingRow& row : group.rows) {
      const std::string name = std::string(group.prefix).append(row.name);
      const std::string type(row.kind.substr(0, row.kind.find_first_of(" ,")));
      const bool is_unit = type.ends_with("seconds") || type == "minutes" || type == "bytes";
      const bool is_numeric = is_unit || type == "integer" || type == "port" || type == "number" || type == "fraction";
      // The policy checks validate the keys of a default policy, after all settings have been read.
      if (!is_numeric || name.starts_with("default_policies.")) continue;
      const std::string error = config_error(name + " = x");
      CAPTURE(error);
      CHECK((error.find(" from ") != std::string::npos || error.find(" of at least ") != std::string::npos));
      CHECK((!is_unit || error.find("number of " + type) != std::string::npos));
    }
}

// Some enumerations are parsed by other modules, so their error takes the words from the row.
TEST_CASE("every word that a row lists as a value is accepted") {
  for (const SettingGroup& group : setting_groups())
    for (const SettingRow& row : group.rows) {
      const std::string name = std::string(group.prefix).append(row.name);
      const std::string_view kind = row.kind.substr(0, row.kind.find(" ("));
      if (kind.find(" or ") == std::string_view::npos) continue;
      std::vector<std::string> words;
      std::istringstream text{std::string(kind)};
      for (std::string word; text >> word;)
        if (word != "or") words.push_back(word.substr(0, word.find(',')));
      const bool is_list = words.size() == static_cast<std::size_t>(std::ranges::count(kind, ',')) + 2;
      if (!is_list || words.back().starts_with('\'') || words.front() == "port") continue;
      CAPTURE(name);
      for (const std::string& word : words) CHECK_MESSAGE(is_valid(name + " = " + word), word);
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
