#include "broker/access/topic_permissions.hpp"

#include <doctest/doctest.h>

#include <string>

#include "tests/broker/session/surroundings.hpp"

namespace warren::broker::session::testing {

namespace {

using access::Permission;

struct TopicPermissionsFixture : SessionFixture {
  bool is_allowed(Permission right, std::string_view key, std::string_view exchange = "amq.topic") {
    return permissions.is_allowed(catalog, "guest",
                                  {catalog.find_vhost("/")->id, "/", access::Resource::topic, right, exchange, key});
  }
  void set(const std::string& write, const std::string& read) {
    apply(SetTopicPermission{"/", "guest", "amq.topic", write, read});
  }

  access::TopicPermissions permissions;
};

}  // namespace

TEST_CASE("without a topic permission for the exchange every key is allowed") {
  TopicPermissionsFixture world;
  CHECK(world.is_allowed(Permission::write, "a.b"));
  world.set("^a", "^b");
  CHECK(world.is_allowed(Permission::write, "c", "other"));
  world.apply(ClearTopicPermission{"/", "guest", ""});
  CHECK(world.is_allowed(Permission::write, "c"));
}

TEST_CASE("write and read have their own patterns, and changes apply at once") {
  TopicPermissionsFixture world;
  world.set("^a\\.", "^b\\.");
  CHECK(world.is_allowed(Permission::write, "a.x"));
  CHECK_FALSE(world.is_allowed(Permission::write, "b.x"));
  CHECK(world.is_allowed(Permission::read, "b.x"));
  CHECK_FALSE(world.is_allowed(Permission::read, "a.x"));
  world.set("^b\\.", ".*");
  CHECK(world.is_allowed(Permission::write, "b.x"));
  CHECK(world.is_allowed(Permission::read, "anything"));
}

TEST_CASE("an empty pattern allows only the empty key, and an invalid one allows nothing") {
  TopicPermissionsFixture world;
  world.set("", "(");
  CHECK(world.is_allowed(Permission::write, ""));
  CHECK_FALSE(world.is_allowed(Permission::write, "a"));
  CHECK_FALSE(world.is_allowed(Permission::read, ""));
}

TEST_CASE("the names of the user and the vhost match literally in a pattern") {
  CHECK(access::expand_variables("^{username}\\.{vhost}$", "a.b", "/") == "^a\\.b\\./$");
  CHECK(access::expand_variables("{username}", "{vhost}", "v") == "\\{vhost\\}");
  CHECK(access::expand_variables("{client_id}", "u", "v") == "{client_id}");
  TopicPermissionsFixture world;
  world.set("^{username}\\.", ".*");
  CHECK(world.is_allowed(Permission::write, "guest.key"));
  CHECK_FALSE(world.is_allowed(Permission::write, "other.key"));
}

TEST_CASE("many patterns used in turn are not confused") {
  TopicPermissionsFixture world;
  for (int round = 0; round < 2; ++round)
    for (int number = 10; number < 30; ++number) {
      const std::string exchange = "x" + std::to_string(number);
      world.apply(SetTopicPermission{"/", "guest", exchange, "^" + exchange, ".*"});
      CHECK(world.is_allowed(Permission::write, exchange, exchange));
      CHECK_FALSE(world.is_allowed(Permission::write, "y", exchange));
    }
}

}  // namespace warren::broker::session::testing
