#include "server/settings/config_sources.hpp"

#include "tests/server/settings/fake_host.hpp"

namespace warren::config_sources_test {

using namespace warren::server;
using Texts = std::vector<std::string>;

TEST_CASE("a value may name variables and other settings") {
  const FakeHost host{
      {{"/c/rabbitmq.conf", "default_user = $(A)-$(B)\ndefault_vhost = /$(default_user)\ndefault_pass = '$(WORD)'"},
       {"/c/rabbitmq-env.conf", "export B=b"}},
      {{"A", "a"}, {"WORD", "#$(A)"}}};
  const Settings settings = host.settings();
  CHECK(settings.first_user.name == "a-b");
  CHECK(settings.first_user.vhost == "/a-b");
  CHECK(settings.first_user.password.reveal() == "#$(A)");
  CHECK(settings.notices.empty());
}

TEST_CASE("a variable that is not set, or a setting that names itself, is an error") {
  CHECK(FakeHost{{{"/c/rabbitmq.conf", "\ndefault_pass = x$(WORD)"}}}.error() ==
        "/c/rabbitmq.conf:2: default_pass: the variable WORD is not set");
  CHECK(FakeHost{{{"/c/rabbitmq.conf", "heartbeat = $(heartbeat)"}}}.error().ends_with("levels deep"));
}

TEST_CASE("a variable in braces is text, and causes a notice") {
  const Settings settings = FakeHost{{{"/c/rabbitmq.conf", "default_pass = ${WORD}"}}, {{"WORD", "x"}}}.settings();
  CHECK(settings.first_user.password.reveal() == "${WORD}");
  CHECK(settings.notices.size() == 1);
}

TEST_CASE("included files are read in the place of their line") {
  const FakeHost host{{{"/c/rabbitmq.conf", "\xEF\xBB\xBFheartbeat = 1\ninclude more/*.conf\nchannel_max = 1"},
                       {"/c/more/1.conf", "heartbeat = 2\nchannel_max = 2"},
                       {"/c/more/2.conf", "include /other # comment"},
                       {"/c/more/3.bak", "heartbeat = 4"},
                       {"/other", "heartbeat = 3"}}};
  CHECK(host.settings().session.heartbeat_s == 3);
  CHECK(host.settings().session.channel_max == 1);
}

TEST_CASE("an included file must exist, and must not include itself") {
  CHECK(FakeHost{{{"/c/rabbitmq.conf", "include gone"}}}.error() == "/c/rabbitmq.conf:1: cannot read /c/gone");
  CHECK(FakeHost{{{"/c/rabbitmq.conf", "include *.conf"}}}.error().find("includes itself") != std::string::npos);
}

TEST_CASE("terms override lines, advanced.config overrides both, and arguments override all") {
  const FakeHost host{
      {{"/c/rabbitmq.conf", "heartbeat = 1\nlisteners.tcp.a = 1\nvm_memory_high_watermark.absolute = 1"},
       {"/c/conf.d/1.conf", "loopback_users = none\nchannel_max = 1"},
       {"/c/rabbitmq.config", "[{rabbit, [{channel_max, 2}, {heartbeat, 2}, {tcp_listeners, [2]}]}]."},
       {"/c/advanced.config", "[{rabbit, [{heartbeat, 3}, {frame_max, 5000}, {loopback_users, [a]}]}]."}},
      {{"RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS", "-rabbit frame_max 6000 vm_memory_high_watermark 0.5"}}};
  const Settings settings = host.settings();
  CHECK(settings.session.channel_max == 2);
  CHECK(settings.session.heartbeat_s == 3);
  CHECK(settings.session.frame_max == 6000);
  CHECK(settings.session.logins.loopback_users == std::set<std::string>{"a"});
  CHECK(settings.amqp_port == 2);
  CHECK(settings.amqp.listeners.empty());
  CHECK_FALSE(settings.memory_watermark_absolute);
  CHECK(settings.notices.empty());
}

TEST_CASE("the content of a file decides its format, and rabbitmq.config needs no rabbitmq.conf") {
  CHECK(FakeHost{{{"/c/rabbitmq.conf", "% x\n[{rabbit, [{heartbeat, 4}]}]."}}}.settings().session.heartbeat_s == 4);
  const FakeHost host{{{"/c/rabbitmq.config", "heartbeat = 5"}}};
  CHECK(host.settings().session.heartbeat_s == 5);
  CHECK(host.read({"--config", "/c/rabbitmq"})->config_file == "/c/rabbitmq.config");
  CHECK_FALSE(host.read({"--config", "/c/misspelt.conf"}).ok());
}

TEST_CASE("a file that exists but cannot be read is an error") {
  for (const std::string& path :
       Texts{"/c/rabbitmq.conf", "/c/conf.d/2.conf", "/c/rabbitmq.config", "/c/advanced.config"})
    CHECK(FakeHost{{{"/c/conf.d/1.conf", ""}, {path, FakeHost::kUnreadable}}}.error() == "cannot read " + path);
}

TEST_CASE("a variable that names no file causes a notice") {
  for (const std::string& name : Texts{"CONFIG_FILE", "CONFIG_FILES", "ADVANCED_CONFIG_FILE", "CONF_ENV_FILE"}) {
    const Texts notices = FakeHost{{{"/c/rabbitmq.conf", ""}}, {{"RABBITMQ_" + name, "/gone"}}}.settings().notices;
    REQUIRE(notices.size() == 1);
    CHECK(notices[0].starts_with("RABBITMQ_" + name + " has no effect"));
  }
}

TEST_CASE("each enabled plugin that Warren does not have causes a notice") {
  const FakeHost host{{{"/c/rabbitmq.conf", ""}, {"/c/enabled_plugins", "[rabbitmq_management,\n rabbitmq_mqtt].\n"}},
                      {{"RABBITMQ_ENABLED_PLUGINS", "rabbitmq_stomp, rabbitmq_prometheus"}}};
  CHECK(host.settings().notices ==
        Texts{"RABBITMQ_ENABLED_PLUGINS: rabbitmq_stomp has no effect: Warren does not support this plugin",
              "/c/enabled_plugins: rabbitmq_mqtt has no effect: Warren does not support this plugin"});
}

TEST_CASE("a setting that needs another one causes a notice without it") {
  const std::string tls = "listeners.ssl.default = 5671\nssl_options.certfile = /c\n";
  const std::pair<std::string, std::string> kCases[] = {
      {"ssl_options.certfile = /c", "also requires listeners.ssl"},
      {"management.ssl.certfile = /c", "also requires management.ssl.port"},
      {"prometheus.ssl.verify = verify_peer", "also requires prometheus.ssl.port"},
      {tls + "ssl_options.fail_if_no_peer_cert = true", "only with verify = verify_peer"},
      {tls + "ssl_options.versions.1 = tlsv1.2\nssl_options.versions.2 = tlsv1.1", "tlsv1.1 has no effect"},
      {"cluster_partition_handling.pause_if_all_down.nodes.1 = a@h", "is not pause_if_all_down"},
      {"cluster_partition_handling = autoheal", "autoheal means auto"},
      {"cluster_partition_handling = ignore", "ignore means auto"},
      {"proxy_protocol.networks.1 = 10.0.0.0/8", "proxy_protocol is false"},
      {"management.rates_mode = detailed", "only basic rates"}};
  const auto notices_of = [](const std::string& text) {
    return FakeHost{{{"/c/rabbitmq.conf", text}}}.settings().notices;
  };
  CHECK(notices_of(tls).empty());
  for (const auto& [text, notice] : kCases) {
    const std::vector<std::string> notices = notices_of(text);
    REQUIRE(notices.size() == 1);
    CHECK(notices.front().find(notice) != std::string::npos);
  }
}

TEST_CASE("a line of rabbitmq-env.conf that might leave the node open stops its start") {
  const auto error_of = [](const char* text) {
    return FakeHost{{{"/c/rabbitmq.conf", ""}, {"/c/rabbitmq-env.conf", text}}}.error();
  };
  CHECK(error_of("A=1\nLOG_BASE='logs\nDEFAULT_USER=keeper\n") == "/c/rabbitmq-env.conf:2: the closing ' is missing");
  CHECK(error_of("A=\"x\nB=1\n") == "/c/rabbitmq-env.conf:1: the closing \" is missing");
  CHECK(error_of("DEFAULT_USER = keeper\n").starts_with("/c/rabbitmq-env.conf:1: DEFAULT_USER cannot be applied"));
  CHECK(error_of("NODE_IP_ADDRESS=$(hostname -i)\n").starts_with("/c/rabbitmq-env.conf:1: NODE_IP_ADDRESS cannot"));
  CHECK(error_of("A=1\nDEFAULT_PASS=Gr\xfc\xdf\n").starts_with("/c/rabbitmq-env.conf:2: this line is not valid UTF-8"));
}

TEST_CASE("a password file from Windows gives the password alone") {
  const FakeHost host{{{"/c/rabbitmq.conf", ""}, {"/p", "\xEF\xBB\xBFsecret\r\n"}},
                      {{"RABBITMQ_DEFAULT_PASS_FILE", "/p"}}};
  CHECK(host.settings().first_user.password.reveal() == "secret");
}

TEST_CASE("a misspelled flag does not take a user off the loopback list") {
  CHECK(FakeHost{{{"/c/rabbitmq.conf", "loopback_users.guest = True"}}}.error().find("true or false") !=
        std::string::npos);
}

}  // namespace warren::config_sources_test
