#include "broker/session/checks/client_limits.hpp"

#include <doctest/doctest.h>

#include "tests/broker/session/surroundings.hpp"

namespace warren::broker::session::testing {
namespace {

struct CountedClients : SessionFixture {
  CountedClients() {
    context.connections = &counts;
    session.rights = access::Rights(access::Principal::of_local_user("guest"));
    counts.add(vhost().id, "guest");
    counts.change_channels("guest", 0, 2);
  }
  const VhostDefinition& vhost() const { return *catalog.find_vhost("/"); }
  std::string connection_error() { return check_connections(session, vhost(), context).value_or(""); }
  std::string channel_error() { return check_channels(session, context).value_or(""); }

  ConnectionCounts counts;
  SessionState session;
};

}  // namespace

TEST_CASE("the limits of the vhost precede those of the user") {
  CountedClients world;
  CHECK(world.connection_error().empty());
  world.apply(SetUserLimits{"guest", {2u, {}}});
  CHECK(world.connection_error().empty());
  world.apply(SetUserLimits{"guest", {1u, {}}});
  CHECK(world.connection_error() == "connection refused for user 'guest': user connection limit (1) is reached");
  world.apply(SetVhostLimits{"/", {0u, {}}});
  CHECK(world.connection_error() == "access to vhost '/' refused for user 'guest': connection limit (0) is reached");
}

TEST_CASE("a user may have a limit on channels") {
  CountedClients world;
  world.apply(SetUserLimits{"guest", {{}, 3u}});
  CHECK(world.channel_error().empty());
  world.apply(SetUserLimits{"guest", {{}, 2u}});
  CHECK(world.channel_error() ==
        "number of channels opened for user 'guest' has reached the maximum allowed user limit of (2)");
  count_channels(world.session, 1, world.context);
  count_channels(world.session, 0, world.context);
  CHECK(world.counts.user("guest").channels == 2);
}

TEST_CASE("the limits of a node apply to clients, but not to operators") {
  CountedClients world;
  CHECK_FALSE(check_node_connections(world.session, world.context));
  world.settings.connection_max = 1;
  world.settings.channel_max_per_node = 2;
  CHECK(check_node_connections(world.session, world.context) ==
        "connection refused: node connection limit (1) is reached");
  CHECK(world.channel_error().ends_with("has reached the maximum allowed limit of 2"));
  world.session.client.internal = true;
  CHECK_FALSE(check_node_connections(world.session, world.context));
  CHECK(world.channel_error().empty());
}

TEST_CASE("channels and consumers share the memory of their vhost, but a small connection is never refused") {
  CountedClients world;
  world.settings.vhost_channel_bytes_max = 1'000'000;
  world.session.vhost = world.vhost().id;
  SessionState greedy;
  greedy.rights = access::Rights(access::Principal::of_local_user("guest"));
  greedy.vhost = world.vhost().id;
  greedy.consumer_bytes = 998'000;
  count_channels(greedy, 1, world.context);
  CHECK(check_channels(greedy, world.context).has_value());
  CHECK(world.channel_error().empty());
  CHECK(check_channel_memory(world.session, 100'000, world.context).has_value());

  SUBCASE("another vhost has a part of its own") { world.session.vhost = VhostId(99); }
  SUBCASE("cancelled consumers make room") {
    greedy.consumer_bytes = 0;
    count_channels(greedy, 1, world.context);
  }
  CHECK_FALSE(check_channel_memory(world.session, 100'000, world.context));
}

}  // namespace warren::broker::session::testing
