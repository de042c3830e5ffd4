#include "server/settings/settings.hpp"

#include <doctest/doctest.h>

#include <cstring>
#include <fstream>
#include <map>
#include <set>
#include <sstream>
#include <string>

#include "server/settings/setting_row.hpp"
#include "tests/server/settings/fake_host.hpp"
#include "tests/source_directory.hpp"

namespace warren::settings_test {

using namespace warren::server;

namespace {

Result<Settings, std::string> started(const FakeHost& host, const std::vector<std::string>& arguments) {
  return host.read(arguments);
}

Settings with_file(const std::string& text, std::vector<std::string> arguments = {}) {
  arguments.insert(arguments.end(), {"--config", "/c/main.conf"});
  auto settings = started({{{"/c/main.conf", text}}}, arguments);
  CAPTURE(text);
  INFO((settings.ok() ? std::string() : settings.error()));
  REQUIRE(settings.ok());
  return *settings;
}

std::string sample() {
  std::ifstream file(warren::source_path("etc/warren.conf"));
  std::ostringstream text;
  text << file.rdbuf();
  return text.str();
}

}  // namespace

TEST_CASE("the node's name is also the name of its cluster, unless that is set") {
  CHECK(with_file("").session.cluster_name.empty());
  const Settings named = with_file("cluster_name = demo", {"--name", "a@b"});
  CHECK(named.session.node_name == "a@b");
  CHECK(named.session.cluster_name == "demo");
}

TEST_CASE("the command line overrides the configuration file") {
  const Settings settings =
      with_file("heartbeat = 5\nlisteners.tcp.a = 1000\nlisteners.tcp.b = 1001\n", {"--amqp-port", "2000"});
  CHECK(settings.session.heartbeat_s == 5);
  CHECK(settings.amqp_port == 2000);
  CHECK(settings.amqp.listeners.empty());
}

TEST_CASE("files in conf.d overlay the main file in alphabetical order, and need no main file") {
  const std::map<std::string, std::string> parts = {{"/c/conf.d/10.conf", "heartbeat = 2\nchannel_max = 2"},
                                                    {"/c/conf.d/20.conf", "heartbeat = 3"},
                                                    {"/c/conf.d/30.conf.bak", "heartbeat = 4"}};
  auto with_main = parts;
  with_main["/c/main.conf"] = "heartbeat = 1\nchannel_max = 1\nframe_max = 5000";
  const auto settings = started({with_main}, {"--config", "/c/main.conf"});
  REQUIRE(settings.ok());
  CHECK(settings->session.heartbeat_s == 3);
  CHECK(settings->session.channel_max == 2);
  CHECK(settings->session.frame_max == 5000);
  CHECK(started({parts}, {"--config", "/c/main.conf"})->session.heartbeat_s == 3);
}

TEST_CASE("a missing configuration file is an error") {
  const auto settings = started({}, {"--config", "gone"});
  REQUIRE_FALSE(settings.ok());
  CHECK(settings.error() == "cannot read the configuration file gone");
}

TEST_CASE("the environment of rabbitmq-server names the files, and its name needs no suffix") {
  const auto settings = started({{{"/r/rabbitmq.conf", "heartbeat = 9\ndefault_user = a"},
                                  {"/r/rabbitmq-env.conf", "NODENAME=r@h\nMNESIA_BASE=/data"},
                                  {"/more/x.conf", "channel_max = 9"}},
                                 {{"RABBITMQ_CONFIG_FILE", "/r/rabbitmq"},
                                  {"RABBITMQ_CONFIG_FILES", "/more/*.conf"},
                                  {"RABBITMQ_DEFAULT_USER", "b"}}},
                                {});
  REQUIRE(settings.ok());
  CHECK(settings->config_file == "/r/rabbitmq.conf");
  CHECK(settings->name == "r@h");
  CHECK(settings->data_dir == "/data/r@h");
  CHECK(settings->session.heartbeat_s == 9);
  CHECK(settings->session.channel_max == 9);
  CHECK(settings->first_user.name == "b");
}

TEST_CASE("the command line overrides the environment") {
  const FakeHost host{{},
                      {{"RABBITMQ_NODENAME", "r@h"}, {"RABBITMQ_MNESIA_BASE", "/data"}, {"RABBITMQ_NODE_PORT", "1"}}};
  const auto settings = started(host, {"--name", "a@h", "--amqp-port", "2"});
  REQUIRE(settings.ok());
  CHECK(settings->name == "a@h");
  CHECK(settings->data_dir == "/data/a@h");
  CHECK(settings->amqp_port == 2);
}

TEST_CASE("one AMQP listener without TLS is described by its address and port alone") {
  const Settings settings = with_file("listeners.tcp.default = 127.0.0.1:1000");
  CHECK(settings.amqp.listeners.empty());
  CHECK(settings.listen_address == "127.0.0.1");
  CHECK(settings.amqp_port == 1000);
  CHECK(settings.cluster.port == 21000);
  CHECK(settings.cluster.listen_address == "127.0.0.1");
}

TEST_CASE("a TLS listener is added to the default one, unless that is disabled") {
  using Listeners = std::vector<ListenerSettings>;
  const Settings both = with_file("listeners.ssl.default = 5671");
  CHECK(both.amqp.listeners == Listeners{{"::", 5672, false}, {"::", 5671, true}});
  const Settings secure = with_file("listeners.ssl.default = 5671\nlisteners.tcp = none\nlisteners.tcp.default = 5672");
  CHECK(secure.amqp.listeners == Listeners{{"::", 5671, true}});
  CHECK(secure.cluster.port == 25672);
  const auto none = started({{{"c", "listeners.tcp = none"}}}, {"--config", "c"});
  REQUIRE_FALSE(none.ok());
  CHECK(none.error() == "AMQP clients cannot connect: listeners.tcp = none requires listeners.ssl");
}

TEST_CASE("a timeout that one late heartbeat exceeds is refused") {
  const auto refused = started({{{"c", "cluster_heartbeat_interval = 1000"}}}, {"--config", "c"});
  REQUIRE_FALSE(refused.ok());
  CHECK(refused.error().starts_with("cluster_down_after must be at least twice cluster_heartbeat_interval"));
}

TEST_CASE("nodes connect on every address if clients have several listeners") {
  CHECK(with_file("listeners.tcp.a = 127.0.0.1:1000\nlisteners.tcp.b = 1001").cluster.listen_address == "::");
  CHECK(with_file("distribution.listener.interface = 10.0.0.1").cluster.listen_address == "10.0.0.1");
}

TEST_CASE("HTTP has its default port if AMQP has its default port, and no other listener is configured") {
  using Listeners = std::vector<ListenerSettings>;
  CHECK(with_file("").management.listeners == Listeners{{"::", 15672}});
  CHECK(with_file("listeners.tcp.default = 5673").management.listeners.empty());
  CHECK(with_file("").prometheus.listeners == Listeners{{"127.0.0.1", 15692}});
  CHECK(with_file("listeners.tcp.default = 5673").prometheus.listeners.empty());
  CHECK(with_file("management.tcp.listener = none").management.listeners.empty());
  CHECK(with_file("management.tcp.ip = 127.0.0.1").management.listeners == Listeners{{"127.0.0.1", 15672}});
  CHECK(with_file("management.ssl.port = 15671").management.listeners == Listeners{{"::", 15671, true}});
  CHECK(with_file("management.ssl.port = 1\nmanagement.tcp.port = 2").management.listeners.size() == 2);
}

TEST_CASE("the HTTP server has limits, headers and a prefix for its paths") {
  const HttpListenerSettings http =
      with_file(
          "management.path_prefix = /rabbit\nmanagement.http.max_body_size = 1000\nmanagement.tcp.compress = false\n"
          "management.cors.allow_origins.1 = https://a\nmanagement.cors.allow_origins.2 = https://b\n"
          "management.headers.frame_options = DENY\nmanagement.tcp.idle_timeout = 5000")
          .management;
  CHECK(http.path_prefix == "/rabbit");
  CHECK(http.body_bytes_max == 1000);
  CHECK_FALSE(http.compress);
  CHECK(http.idle_timeout_ms == 5000);
  CHECK(http.allowed_origins == std::vector<std::string>{"https://a", "https://b"});
  CHECK(http.headers.at("X-Frame-Options") == "DENY");
  CHECK_FALSE(started({{{"c", "management.path_prefix = rabbit/"}}}, {"--config", "c"}).ok());
}

TEST_CASE("the log file is in the configured directory, or in the data directory") {
  CHECK(with_file("").log.file.empty());
  CHECK(with_file("log.file = a.log", {"--data-dir", "/data"}).log.file == "/data/a.log");
  CHECK(with_file("log.file = a.log\nlog.dir = /log").log.file == "/log/a.log");
  CHECK(with_file("log.dir = /log").log.file == "/log/warren@host1.log");
  CHECK(with_file("log.dir = /log\nlog.file = false").log.file.empty());
  CHECK(with_file("log.console = false", {"--data-dir", "/data"}).log.file == "/data/warren@host1.log");
  CHECK(with_file("log.console = false\nlog.file = false").log.file.empty());
}

TEST_CASE("the default log level takes precedence over those of the outputs") {
  CHECK(with_file("log.console.level = debug").log.level == LogLevel::debug);
  const LogSettings log = with_file("log.file.level = debug\nlog.default.level = error").log;
  CHECK(log.level == LogLevel::error);
  CHECK(log.categories.empty());
}

TEST_CASE("TLS between nodes needs all three files or none") {
  const auto half =
      started({{{"c", "cluster.ssl_options.cacertfile = /a\ncluster.ssl_options.certfile = /b\n"}}}, {"--config", "c"});
  REQUIRE_FALSE(half.ok());
  CHECK(half.error() == "TLS between nodes also requires cluster.ssl_options.keyfile");
}

TEST_CASE("the configuration can be checked without starting the node") {
  CHECK(started({{{"c", ""}}}, {"--check-config", "c"})->checks_config);
  CHECK_FALSE(started({{{"c", "x = 1"}}}, {"--check-config", "c"}).ok());
}

TEST_CASE("a check reports all errors, and the settings without effect too") {
  const FakeHost host{{{"c", "x = 1\nhipe_compile = true"}}, {{"RABBITMQ_NODE_PORT", "amqp"}}};
  const std::string errors =
      "RABBITMQ_NODE_PORT must be a port number from 1 to 65535, but is 'amqp'\nc:1: unknown setting 'x'";
  CHECK(host.read({"--config", "c"}).error() == errors);
  CHECK(host.read({"--check-config", "c"}).error() ==
        errors + "\nhipe_compile has no effect: Warren does not run on Erlang");
}

TEST_CASE("a first user that definitions replace causes a notice") {
  CHECK(with_file("load_definitions = /d.json").notices.empty());
  CHECK(with_file("load_definitions = /d.json\ndefault_pass = x").notices.size() == 1);
}

TEST_CASE("the help fits on one screen, and points to the list of settings") {
  std::istringstream help(usage());
  int lines = 0;
  for (std::string line; std::getline(help, line); ++lines) CHECK_MESSAGE(line.size() <= 80, line);
  CHECK(lines <= 24);
  CHECK(usage().find("--data-dir") != std::string::npos);
  CHECK(usage().find("warren --help-settings") != std::string::npos);
}

TEST_CASE("the help for settings lists all options and settings with their meaning") {
  const std::string help = settings_help();
  CHECK(help.find("--suspend-queue") != std::string::npos);
  CHECK(help.find("--data-dir") != std::string::npos);
  CHECK(help.find("ssl_options.certfile") != std::string::npos);
  CHECK(help.find("hipe_compile") == std::string::npos);
}

TEST_CASE("the sample file has every setting once, as a comment with a valid value") {
  std::istringstream text(sample());
  std::set<std::string> names;
  std::set<const SettingRow*> rows;
  for (std::string line; std::getline(text, line);) {
    if (line.empty() || line.starts_with("##")) continue;
    CAPTURE(line);
    REQUIRE(line.starts_with("# "));  // every setting is commented out, so the sample has no effect
    const std::string name = line.substr(2, line.find(' ', 2) - 2);
    Settings settings;
    CHECK(apply_config({{"sample", line.substr(2)}}, settings).ok());
    CHECK(settings.notices.empty());
    CHECK(names.insert(name).second);
    rows.insert(find_setting(name)->row);
  }
  for (const SettingGroup& group : setting_groups()) {
    if (!group.documented) continue;
    for (const SettingRow& row : group.rows) {
      CAPTURE(group.prefix);
      CAPTURE(row.name);
      CHECK((rows.contains(&row) || row.use != SettingRow::Use::applied || row.description.empty()));
    }
  }
}

}  // namespace warren::settings_test
