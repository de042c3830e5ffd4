#include "server/settings/setting_row.hpp"

#include <doctest/doctest.h>

namespace warren::setting_row_test {

using namespace warren::server;

TEST_CASE("a setting is found by its name, and its placeholder by any text") {
  const auto user = find_setting("loopback_users.bob");
  REQUIRE(user);
  CHECK(user->row->name == "loopback_users.NAME");
  CHECK(user->item == "bob");
  CHECK(find_setting("loopback_users")->row->kind == "none");
  CHECK_FALSE(find_setting("loopback_users."));
  CHECK_FALSE(find_setting("loopback_users.bob.x"));
  CHECK_FALSE(find_setting("Heartbeat"));
  CHECK_FALSE(find_setting(""));
}

TEST_CASE("settings of a missing feature are found by the beginning of their names") {
  CHECK(find_setting("mqtt.listeners.tcp.default")->row->use == SettingRow::Use::rejected);
  CHECK_FALSE(find_setting("mqtt"));
}

TEST_CASE("the most similar name is suggested, with the placeholder's text") {
  CHECK(similar_setting("listeners.tpc.default") == "listeners.tcp.default");
  CHECK(similar_setting("vm_memory_high_watermark.relativ") == "vm_memory_high_watermark.relative");
  CHECK(similar_setting("management.tcp.prot") == "management.tcp.port");
  CHECK(similar_setting("ssl_options.certflie") == "ssl_options.certfile");
  CHECK(similar_setting("vm_memory_high_watermark") == "vm_memory_high_watermark.relative");
  CHECK(similar_setting("something.else.entirely").empty());
  CHECK(similar_setting(std::string(100'000, 'x')).empty());
}

TEST_CASE("every row is found by its own name") {
  for (const SettingGroup& group : setting_groups())
    for (const SettingRow& row : group.rows) {
      const std::string name = std::string(group.prefix).append(row.name);
      CAPTURE(name);
      const auto found = find_setting(name);
      REQUIRE(found);
      CHECK(found->row->name == row.name);
      CHECK((row.use == SettingRow::Use::applied) == (row.parse != nullptr));
      CHECK((row.use == SettingRow::Use::applied) != row.kind.empty());
    }
}

}  // namespace warren::setting_row_test
