#include "tests/server/settings/configured.hpp"

namespace warren::client_rows_test {

using namespace warren::server;

TEST_CASE("frame_max is unlimited or at least the protocol's minimum") {
  CHECK(configured("frame_max = 0").session.frame_max == 0);
  CHECK(configured("frame_max = 4096").session.frame_max == 4096);
  CHECK_FALSE(is_valid("frame_max = 4095"));
}

TEST_CASE("limits of clients are checked") {
  CHECK(configured("channel_max = 65535").session.channel_max == 65535);
  CHECK(configured("max_channels_per_connection = 5").session.channel_max == 5);
  CHECK_FALSE(is_valid("channel_max = 65536"));
  CHECK_FALSE(is_valid("max_message_size = 0"));
  CHECK(configured("max_message_size = 536870912").session.max_message_size == 512u << 20);
  CHECK_FALSE(is_valid("max_message_size = 536870913"));
  CHECK(configured("consumer_max_per_channel = infinity").session.consumer_max_per_channel == 0);
  CHECK(configured("consumer_max_per_channel = 3").session.consumer_max_per_channel == 3);
}

TEST_CASE("numbers of clients and definitions are unlimited, or limited") {
  CHECK_FALSE(configured("connection_max = infinity").session.connection_max);
  CHECK(configured("max_connections = 0").session.connection_max == 0u);
  CHECK(configured("channel_max_per_node = 7").session.channel_max_per_node == 7u);
  CHECK(configured("vhost_max = 1").definition_limits.vhosts == 1u);
  CHECK(configured("cluster_queue_limit = 2").definition_limits.queues == 2u);
  CHECK(configured("cluster_exchange_limit = 3").definition_limits.exchanges == 3u);
  CHECK_FALSE(is_valid("cluster_exchange_limit = many"));
}

TEST_CASE("the consumer timeout can be disabled") {
  CHECK(configured("consumer_timeout = undefined").session.consumer_timeout_ms == 0);
  CHECK(configured("consumer_timeout = 1000").session.consumer_timeout_ms == 1000);
  CHECK_FALSE(is_valid("consumer_timeout = 0"));
}

TEST_CASE("queues are placed by one of three strategies, which have several names") {
  CHECK(configured("queue_master_locator = min-masters").session.queue_master_locator == "min-masters");
  CHECK(configured("queue_leader_locator = balanced").session.queue_master_locator == "min-masters");
  CHECK(configured("queue_leader_locator = client-local").session.queue_master_locator == "client-local");
  CHECK_FALSE(is_valid("queue_master_locator = nearest"));
}

TEST_CASE("configured loopback users replace the default one") {
  using Users = std::set<std::string>;
  CHECK(configured("").session.loopback_users == Users{"guest"});
  CHECK(configured("loopback_users.guest = false").session.loopback_users.empty());
  CHECK(configured("loopback_users.bob = true").session.loopback_users == Users{"bob"});
  CHECK(configured("loopback_users.1 = bob\nloopback_users.2 = ann").session.loopback_users == Users{"ann", "bob"});
  CHECK(configured("loopback_users = none").session.loopback_users.empty());
  CHECK_FALSE(is_valid("loopback_users = some"));
}

TEST_CASE("configured mechanisms replace the default ones; ANONYMOUS has no effect") {
  const Settings settings = configured("auth_mechanisms.1 = PLAIN\nauth_mechanisms.2 = ANONYMOUS");
  CHECK(settings.session.auth_mechanisms == std::vector<std::string>{"PLAIN"});
  CHECK(settings.notices.size() == 1);
  CHECK_FALSE(is_valid("auth_mechanisms.1 = MAGIC"));
}

TEST_CASE("the permissions of the first user are regular expressions") {
  CHECK(configured("default_permissions.write = ^a").first_user.write == "^a");
  CHECK_FALSE(is_valid("default_permissions.write = ("));
}

}  // namespace warren::client_rows_test
