#include "cluster/controller/proposals/definition_limits.hpp"
#include "broker/catalog/codec/definition_records.hpp"
#include "broker/catalog/topic_permission_names.hpp"
#include "persist/store.hpp"

#include <doctest/doctest.h>

namespace warren::definition_limits_test {

using namespace warren::cluster;
using namespace warren::broker;

namespace {

struct OneVhost {
  OneVhost() {
    (void)catalog.apply(AddVhost{"/"});
    vhost = catalog.find_vhost("/")->id;
  }
  Command queue(std::string name) const {
    QueueDefinition wanted;
    wanted.vhost = vhost;
    wanted.name = std::move(name);
    return DeclareQueue{wanted};
  }
  Command exchange(std::string name) const {
    ExchangeDefinition wanted;
    wanted.vhost = vhost;
    wanted.name = std::move(name);
    wanted.type = "direct";
    return DeclareExchange{wanted};
  }
  std::string error(const DefinitionLimits& limits, const Command& command) const {
    const auto found = check_limits(limits, command, catalog);
    return found ? found->text : std::string();
  }

  Catalog catalog;
  VhostId vhost;
};

}  // namespace

TEST_CASE("new definitions beyond a limit are rejected, and existing ones may be declared again") {
  OneVhost world;
  (void)world.catalog.apply(world.queue("a"));
  CHECK(world.error({}, world.queue("b")).empty());
  CHECK(world.error({.queues = 2}, world.queue("b")).empty());
  CHECK(world.error({.queues = 1}, world.queue("a")).empty());
  CHECK(world.error({.queues = 1}, world.queue("b")) ==
        "cannot declare queue 'b': queue limit in cluster (1) is reached");
  CHECK(world.error({.vhosts = 1}, AddVhost{"/"}).empty());
  CHECK(world.error({.vhosts = 1}, AddVhost{"v"}) == "cannot create vhost 'v': vhost limit of 1 is reached");
  const auto exchanges = static_cast<std::uint32_t>(world.catalog.exchange_count());
  CHECK(world.error({.exchanges = exchanges + 1}, world.exchange("x")).empty());
  CHECK(world.error({.exchanges = 3}, world.exchange("amq.topic")).empty());
  CHECK(world.error({.exchanges = 3}, world.exchange("x")) ==
        "cannot declare exchange 'x' in vhost '/': exchange limit of 3 is reached");
}

TEST_CASE("a command that the nodes could not decode is rejected before it reaches the log") {
  OneVhost world;
  CHECK(world.error({}, SetUserTags{"ann", std::vector<std::string>(64, "tag")}).empty());
  CHECK(world.error({}, SetUserTags{"ann", std::vector<std::string>(65, "tag")}) ==
        "cannot store the definition: there are 65 tags, but at most 64 are allowed");
  CHECK(world.error({}, DeleteUser{std::string(129, 'u')}) ==
        "cannot store the definition: a name or value is 129 bytes long, but at most 128 are allowed");
  CHECK(world.error({}, world.queue(std::string(256, 'q'))) ==
        "cannot store the definition: a field is missing or too long");
}

TEST_CASE("the longest names that a definition may have fit into a key of the store") {
  const auto name = [](std::size_t bytes) { return std::string(bytes, 'n'); };
  const std::string user = name(limits::kUserNameBytesMax);
  const std::string exchange = name(kTopicPermissionNamesBytesMax - user.size());
  OneVhost world;
  for (const std::string& key :
       {user_key(user), permission_key(world.vhost, user), topic_permission_key(world.vhost, user, exchange),
        policy_key(world.vhost, PolicyKind::user, name(limits::kPolicyNameBytesMax)),
        parameter_key(world.vhost, name(limits::kComponentBytesMax), name(limits::kParameterNameBytesMax))})
    CHECK(key.size() <= persist::kKeyBytesMax);

  REQUIRE(world.catalog.apply(PutUser{{user, "", {}}}).ok());
  CHECK(world.error({}, SetTopicPermission{"/", user, exchange, "", ""}).empty());
  const SetTopicPermission too_long{"/", user, exchange + "n", "", ""};
  CHECK(world.error({}, too_long).ends_with("at most 194 bytes, but is 195"));
  CHECK_FALSE(world.catalog.apply(too_long).ok());
}

TEST_CASE("the definitions of a vhost count with their arguments, and free their share when they are deleted") {
  OneVhost world;
  const std::size_t empty_bytes = world.catalog.topology_bytes(world.vhost);
  const DefinitionLimits limits{.vhost_bytes = empty_bytes + 30'000};
  const auto binding = [&](const char* key) {
    return Bind{world.vhost, "x", DestinationKind::queue,
                "q",         key, {{{"big", std::string_view(std::string(10'000, 'b'))}}}};
  };
  for (const Command& command : {world.queue("q"), world.exchange("x"), Command(binding("one"))}) {
    CHECK(world.error(limits, command).empty());
    REQUIRE(world.catalog.apply(command).ok());
  }
  CHECK(world.error(limits, binding("one")).empty());
  CHECK(world.error(limits, binding("two")).starts_with("the definitions of vhost '/' would exceed their limit"));
  CHECK_FALSE(world.error(limits, SetParameter{"/", "shovel", "s", std::string(10'000, '1')}).empty());
  REQUIRE(world.catalog.apply(DeleteQueue{world.catalog.find_queue(world.vhost, "q")->ref.id}).ok());
  CHECK(world.catalog.topology_bytes(world.vhost) < empty_bytes + 1000);
}

TEST_CASE("a queue counts with each of its priorities and partitions, however it gets them") {
  OneVhost world;
  REQUIRE(world.catalog.apply(world.queue("q")).ok());
  const DefinitionLimits limits{.vhost_bytes = world.catalog.topology_bytes(world.vhost) + 30'000};
  const QueueId id = world.catalog.find_queue(world.vhost, "q")->ref.id;
  for (const std::int32_t count : {4, 200}) {
    CAPTURE(count);
    const auto declare = [&](const char* argument) {
      Command command = world.queue("new");
      std::get<DeclareQueue>(command).queue.arguments.set(argument, count);
      return command;
    };
    SetPolicy policy{"/", {}};
    policy.policy.name = "partitions";
    policy.policy.pattern = "^q$";
    policy.policy.definition.set("partitions", count);
    for (const Command& command : {declare("x-max-priority"), declare("x-partitions"), Command(policy),
                                   Command(SetPartitions{id, static_cast<PartitionNumber>(count)})})
      CHECK(world.error(limits, command).empty() == (count == 4));
  }
}

TEST_CASE("global parameters have a limit together, at which they can still be replaced") {
  OneVhost world;
  const DefinitionLimits limits{.vhost_bytes = 40'000};
  const std::string value = '"' + std::string(6000, 'x') + '"';
  REQUIRE(world.catalog.apply(SetParameter{"", "", "first", value}).ok());
  CHECK(world.error(limits, SetParameter{"", "", "first", value}).empty());
  CHECK_FALSE(world.error(limits, SetParameter{"", "", "second", value}).empty());
}

}  // namespace warren::definition_limits_test
