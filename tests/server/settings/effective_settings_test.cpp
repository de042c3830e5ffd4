#include "server/settings/effective_settings.hpp"

#include <doctest/doctest.h>

#include "server/settings/config_file.hpp"
#include "server/settings/settings.hpp"

namespace warren::server {

TEST_CASE("the effective settings are a valid configuration file with the same effect") {
  Settings settings;
  for (const auto& [name, value] :
       std::vector<std::pair<std::string, std::string>>{{"heartbeat", "17"},
                                                        {"consumer_timeout", "undefined"},
                                                        {"loopback_users", "none"},
                                                        {"vm_memory_high_watermark.absolute", "1GB"},
                                                        {"cluster_partition_handling", "pause_minority"},
                                                        {"log.connection.level", "error"}})
    REQUIRE(apply_setting(settings, name, value).ok());
  settings.management.listeners = {{"127.0.0.1", 8080}};
  std::string text;
  for (const auto& [name, value] : effective_settings(settings)) ((text += name) += " = ") += value + "\n";
  CHECK(text.find("heartbeat = 17\n") != std::string::npos);
  Settings again;
  const auto applied = apply_config({{"effective.conf", text}}, again);
  CAPTURE(text);
  REQUIRE(applied.ok());
  CHECK(again.session.heartbeat_s == 17);
  CHECK(again.management.listeners == settings.management.listeners);
  CHECK(again.session.consumer_timeout_ms == 0);
  CHECK(again.session.logins.loopback_users.empty());
  CHECK(again.memory_watermark_bytes == 1'000'000'000);
  CHECK(again.cluster.partition.mode == cluster::NetsplitMode::pause_minority);
  CHECK(again.log.categories.at("connection") == LogLevel::error);
}

TEST_CASE("added, changed and removed settings wait for a restart, unless a reload applies them") {
  const auto read = [](const char* text) {
    Settings settings;
    REQUIRE(apply_config({{"a.conf", text}}, settings).ok());
    return settings;
  };
  const Settings at_start = read("heartbeat = 10\nchannel_max = 5\nframe_max = 8192\nlog.console.level = info");
  const Settings reloaded = read(
      "frame_max = 8192\nheartbeat = 20\ndefault_pass = secret\nlog.console.level = debug\n"
      "disk_free_limit.absolute = 1GB\nvm_memory_high_watermark.relative = 0.5");
  const std::vector<std::string> expected{"channel_max", "default_pass", "heartbeat"};
  CHECK(settings_awaiting_restart(at_start, reloaded) == expected);
  CHECK(settings_awaiting_restart(at_start, at_start).empty());
}

}  // namespace warren::server
