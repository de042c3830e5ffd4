#include "server/settings/config_file.hpp"

#include "tests/server/settings/configured.hpp"

namespace warren::config_file_test {

using namespace warren::server;

TEST_CASE("each line sets the setting that it names") {
  const Settings settings = configured("heartbeat = 10\nchannel_max=7\n");
  CHECK(settings.session.heartbeat_s == 10);
  CHECK(settings.session.channel_max == 7);
}

TEST_CASE("comments, blanks and line ends of any kind are ignored") {
  CHECK(configured("").session.heartbeat_s == 60);
  CHECK(configured("# only = a comment").session.heartbeat_s == 60);
  CHECK(configured("\n\n \t heartbeat \t=  7  # seconds\r\n").session.heartbeat_s == 7);
  CHECK(configured("heartbeat = 8").session.heartbeat_s == 8);
}

TEST_CASE("a value in single quotes may contain a number sign") {
  CHECK(configured("default_pass = 'a#b' # secret").first_user.password.reveal() == "a#b");
  CHECK(configured("default_pass = it's # secret").first_user.password.reveal() == "it's");
  CHECK(configured("default_pass = 'half").first_user.password.reveal() == "'half");
  CHECK(configured("default_pass = 'a' b").first_user.password.reveal() == "'a' b");
}

TEST_CASE("a later line overrides an earlier one, also in a later file") {
  CHECK(configured("heartbeat = 1\nheartbeat = 2\n").session.heartbeat_s == 2);
  Settings settings;
  REQUIRE(apply_config({{"a", "heartbeat = 1\nchannel_max = 5"}, {"b", "heartbeat = 3"}}, settings).ok());
  CHECK(settings.session.heartbeat_s == 3);
  CHECK(settings.session.channel_max == 5);
}

TEST_CASE("items of a list are in the order of their numbers") {
  const Settings settings =
      configured("ssl_options.ciphers.10 = C\nssl_options.ciphers.2 = B\nssl_options.ciphers.1 = A");
  CHECK(settings.amqp.tls.ciphers == std::vector<std::string>{"A", "B", "C"});
}

TEST_CASE("a list that is disabled has no items, whatever the order of the lines") {
  const Settings settings = configured("loopback_users.bob = true\nloopback_users = none\nloopback_users.guest = true");
  CHECK(settings.session.logins.loopback_users.empty());
}

TEST_CASE("all errors are reported, each with its file, its line and the reason") {
  Settings settings;
  const auto applied = apply_config(
      {{"a", "no.such = 1\nnonsense\nheartbeat = 1\n = 2"}, {"b", "\nheartbeat = fast"}, {"c", "mqtt.vhost = /"}},
      settings);
  REQUIRE_FALSE(applied.ok());
  CHECK(applied.error() ==
        "a:1: unknown setting 'no.such'\n"
        "a:2: expected 'name = value'\n"
        "a:4: expected 'name = value'\n"
        "b:2: heartbeat must be a whole number of seconds from 0 to 65535, but is 'fast'\n"
        "c:1: mqtt.vhost: Warren does not support MQTT");
}

TEST_CASE("the error about an unknown setting names a similar one") {
  CHECK(config_error("hartbeat = 1") == "file:1: unknown setting 'hartbeat'; similar: heartbeat");
}

TEST_CASE("a setting without effect is accepted with a notice") {
  const std::vector<std::string> notices = configured("hipe_compile = true").notices;
  CHECK(notices == std::vector<std::string>{"hipe_compile has no effect: Warren does not run on Erlang"});
}

TEST_CASE("an absolute limit takes precedence over a relative one, with a notice") {
  const Settings settings = configured(
      "vm_memory_high_watermark.absolute = 1GB\nvm_memory_high_watermark.relative = 0.4\n"
      "disk_free_limit.relative = 2.0\ndisk_free_limit.absolute = 5GB");
  CHECK(settings.memory_watermark_absolute);
  CHECK(settings.memory_watermark_bytes == 1'000'000'000);
  CHECK(settings.disk_free_limit_relative == 0);
  CHECK(settings.disk_free_limit_bytes == 5'000'000'000);
  CHECK(settings.notices.size() == 2);
}

TEST_CASE("an encrypted value is rejected") {
  CHECK(config_error("default_pass = encrypted:abc=") ==
        "file:1: default_pass: Warren cannot decrypt values; specify the value in plain text");
}

TEST_CASE("a single setting can be changed by its name") {
  Settings settings;
  CHECK(apply_setting(settings, "vm_memory_high_watermark.relative", "0.3").ok());
  CHECK(settings.memory_watermark_relative == 0.3);
  const auto applied = apply_setting(settings, "vm_memory_high_watermark.relative", "3");
  REQUIRE_FALSE(applied.ok());
  CHECK(applied.error() == "vm_memory_high_watermark.relative must be a number from 0 to 1, but is '3'");
}

}  // namespace warren::config_file_test
