#include "broker/access/permissions.hpp"

#include <doctest/doctest.h>

#include <string>

#include "tests/broker/session/surroundings.hpp"

namespace warren::broker::session::testing {

namespace {

using access::Permission;

struct PermissionsFixture : SessionFixture {
  bool is_allowed(Permission right, std::string_view name) {
    return permissions.is_allowed(catalog, catalog.find_vhost("/")->id, "guest", right, name);
  }
  void set(const std::string& configure, const std::string& write, const std::string& read) {
    apply(SetPermission{"/", "guest", configure, write, read});
  }

  access::UserPermissions permissions;
};

}  // namespace

TEST_CASE("each permission has its own pattern") {
  PermissionsFixture world;
  CHECK(world.is_allowed(Permission::configure, "anything"));
  world.set("^c", ".*", "^(q|r)$");
  CHECK(world.is_allowed(Permission::configure, "cat"));
  CHECK_FALSE(world.is_allowed(Permission::configure, "dog"));
  CHECK(world.is_allowed(Permission::write, "dog"));
  CHECK(world.is_allowed(Permission::read, "r"));
  CHECK_FALSE(world.is_allowed(Permission::read, "rr"));
}

TEST_CASE("an empty pattern allows nothing, and neither does an invalid one") {
  PermissionsFixture world;
  world.set("", "(", ".*");
  CHECK_FALSE(world.is_allowed(Permission::configure, "amq.default"));
  CHECK_FALSE(world.is_allowed(Permission::configure, ""));
  CHECK_FALSE(world.is_allowed(Permission::write, "q"));
  CHECK_FALSE(world.is_allowed(Permission::write, "q"));
  CHECK(world.is_allowed(Permission::read, "q"));
}

TEST_CASE("changed permissions apply to the next check") {
  PermissionsFixture world;
  world.set("^a", "^a", "^a");
  CHECK(world.is_allowed(Permission::write, "a"));
  CHECK_FALSE(world.is_allowed(Permission::write, "b"));
  world.set("^a", "^b", "^a");
  CHECK_FALSE(world.is_allowed(Permission::write, "a"));
  CHECK(world.is_allowed(Permission::write, "b"));
  CHECK(world.is_allowed(Permission::read, "a"));
  world.set(".*", ".*", ".*");
  CHECK(world.is_allowed(Permission::read, "b"));
  world.apply(DeleteUser{"guest"});
  CHECK_FALSE(world.is_allowed(Permission::read, "b"));
}

}  // namespace warren::broker::session::testing
