// Changes of many objects take several commands, each of limited size.
#include "base/limits.hpp"
#include "base/work_budget.hpp"
#include "broker/catalog/codec/catalog_image.hpp"
#include "broker/catalog/codec/catalog_snapshot.hpp"
#include "tests/broker/catalog/world.hpp"

namespace warren::broker::parts_test {
namespace {

constexpr std::size_t kMany = limits::kRemovedPerCommandMax + 100;
constexpr NodeId kFirst{1};
constexpr NodeId kSecond{2};

// Two running nodes.
struct TwoNodes : CatalogFixture {
  TwoNodes() {
    for (const char* name : {"a", "b"}) apply(AddNode{name, NodeKind::disc, "h", 1});
    for (const NodeId node : {kFirst, kSecond}) apply(start(node, 1));
  }
  NodeUp start(NodeId node, std::uint64_t incarnation) const {
    return {.node = node, .incarnation = incarnation, .host = "h"};
  }
  void declare_on_second(std::size_t count, bool durable, const std::string& prefix = "q") {
    for (std::size_t i = 0; i < count; ++i) {
      QueueDefinition queue = queue_definition(prefix + std::to_string(i));
      queue.owner = kSecond;
      queue.durable = durable;
      apply(DeclareQueue{queue});
    }
  }
  // Applies the command with all its parts, and returns the number of changes of each. A node that has restarted
  // before each part must get the same catalog.
  std::vector<std::size_t> apply_parts(const Command& first) {
    std::vector<std::size_t> changes;
    for (std::optional<Command> part = first; part; part = catalog().rest_of(*part)) {
      CatalogImage image;
      REQUIRE(image.read_snapshot(catalog_snapshot(catalog())));
      Catalog restarted;
      (void)image.restore(restarted);
      REQUIRE(restarted.apply(*part).ok());
      changes.push_back(apply(*part).size());
      REQUIRE((catalog_snapshot(restarted) == catalog_snapshot(catalog())));
    }
    return changes;
  }
  std::size_t mirrored_queues() const {
    std::size_t count = 0;
    catalog().for_each_queue(vhost(), [&](const QueueDefinition& queue) { count += queue.mirrors.size(); });
    return count;
  }
};

SetPolicy mirror_policy(std::string name, std::string pattern) {
  return {
      "/",
      {.vhost = {}, .name = std::move(name), .pattern = std::move(pattern), .definition = table({{"ha-mode", "all"}})}};
}

bool has_small_parts(const std::vector<std::size_t>& changes, std::size_t objects_max) {
  constexpr std::size_t kOtherChanges = 20;
  return changes.size() > 1 && std::ranges::max(changes) <= objects_max + kOtherChanges;
}

}  // namespace

TEST_CASE("a large vhost is deleted in parts, of which the first ends all access") {
  TwoNodes world;
  world.apply(PutUser{{"u", "", {}}});
  world.apply(SetPermission{"/", "u", ".*", ".*", ".*"});
  SUBCASE("queues") { world.declare_on_second(kMany, true); }
  SUBCASE("exchanges") {
    for (std::size_t i = 0; i < kMany; ++i) world.declare_exchange("x" + std::to_string(i), "direct");
  }
  SUBCASE("bindings of predeclared exchanges") {
    for (std::size_t i = 0; i < kMany; ++i) world.bind_exchange("amq.direct", "amq.fanout", std::to_string(i));
  }
  CHECK(world.apply(DeleteVhost{"/"}).size() <= limits::kRemovedPerCommandMax + 1);
  CHECK(world.catalog().find_permission(world.vhost(), "u") == nullptr);
  CHECK(world.has_exchange(""));
  CHECK(world.catalog().rest_of(DeleteVhost{"/"}).has_value());
  world.apply_parts(DeleteVhost{"/"});
  CHECK(world.catalog().exchange_count() + world.catalog().queue_count() + world.catalog().binding_count() == 0);
}

TEST_CASE("the many queues that end with a node or its process are deleted in parts") {
  TwoNodes world;
  SUBCASE("the process ends") {
    world.declare_on_second(kMany, false);
    CHECK(has_small_parts(world.apply_parts(NodeDown{kSecond, 1}), limits::kRemovedPerCommandMax));
    CHECK_FALSE(world.catalog().node(kSecond)->may_return);
  }
  SUBCASE("another process starts") {
    world.declare_on_second(kMany, false);
    CHECK(has_small_parts(world.apply_parts(world.start(kSecond, 2)), limits::kRemovedPerCommandMax));
    CHECK(world.catalog().node_running(kSecond));
  }
  SUBCASE("the node is removed") {
    world.declare_on_second(kMany, true);
    world.apply(NodeDown{kSecond, 1});
    CHECK(has_small_parts(world.apply_parts(RemoveNode{kSecond}), limits::kRemovedPerCommandMax));
    CHECK(world.catalog().node(kSecond) == nullptr);
  }
  CHECK(world.catalog().queue_count() == 0);
}

TEST_CASE("mirrors follow a policy and a returning node in parts") {
  constexpr std::size_t kQueues = limits::kReassignedPerCommandMax + 100;
  TwoNodes world;
  world.declare_on_second(kQueues, true);
  CHECK(has_small_parts(world.apply_parts(mirror_policy("ha", "^q")), limits::kReassignedPerCommandMax));
  CHECK(world.mirrored_queues() == kQueues);
  world.apply_parts(NodeDown{kFirst, 1});
  world.apply(world.start(kFirst, 2));
  CHECK(world.mirrored_queues() == limits::kReassignedPerCommandMax);
  world.apply_parts(*world.catalog().next_reassignment(world.catalog().vhost(world.vhost())));
  CHECK(world.mirrored_queues() == kQueues);
  CHECK(has_small_parts(world.apply_parts(ClearPolicy{"/", PolicyKind::user, "ha"}), limits::kReassignedPerCommandMax));
  CHECK(world.mirrored_queues() == 0);
}

TEST_CASE("many mirrored queues fail over in parts, of which the last marks the node as down") {
  constexpr std::size_t kQueues = 2 * limits::kReassignedPerCommandMax + 100;
  TwoNodes world;
  world.apply_parts(mirror_policy("ha", "^q"));
  world.declare_on_second(kQueues, true);
  Command first = NodeDown{kSecond, 1};
  SUBCASE("the node fails") {}
  SUBCASE("the node is cut off") { first = NodeDown{kSecond, 1, false, true}; }
  SUBCASE("another process starts") { first = world.start(kSecond, 2); }
  world.apply(first);
  CHECK(world.catalog().node_running(kSecond));
  CHECK(world.catalog().queues_of(kFirst) == limits::kReassignedPerCommandMax);
  world.apply_parts(mirror_policy("again", "^q"));
  CHECK(world.mirrored_queues() == kQueues - limits::kReassignedPerCommandMax);
  // A queue has two changes when its owner changes, and one more if the new process becomes its mirror.
  CHECK(has_small_parts(world.apply_parts(first), 2 * limits::kReassignedPerCommandMax));
  CHECK(world.catalog().queues_of(kFirst) == kQueues);
  CHECK(world.catalog().node(kSecond)->leaving == NodeExit::none);
  CHECK(world.catalog().node_running(kSecond) == std::holds_alternative<NodeUp>(first));
}

TEST_CASE("a stop that the leader completes as a failure promotes no mirror that is out of sync") {
  TwoNodes world;
  world.declare_on_second(1, true, "q-old");
  SetPolicy policy = mirror_policy("ha", "^q");
  policy.policy.definition.set("ha-promote-on-failure", "always");
  world.apply_parts(policy);
  world.declare_on_second(limits::kReassignedPerCommandMax + 1, true);
  world.apply(NodeDown{kSecond, 1, true});
  REQUIRE(world.catalog().node_running(kSecond));
  world.apply_parts(NodeDown{kSecond, 1});
  CHECK(world.catalog().queues_of(kSecond) == 1);
}

TEST_CASE("the mirrors of a removed node take over in parts") {
  constexpr std::size_t kQueues = limits::kReassignedPerCommandMax + 100;
  TwoNodes world;
  world.declare_on_second(kQueues, true);
  world.apply_parts(mirror_policy("ha", "^q"));
  world.apply_parts(NodeDown{kSecond, 1, true});
  REQUIRE(world.catalog().queues_of(kSecond) == kQueues);
  CHECK(has_small_parts(world.apply_parts(RemoveNode{kSecond}), 2 * limits::kReassignedPerCommandMax));
  CHECK(world.catalog().queues_of(kFirst) == kQueues);
}

TEST_CASE("expensive patterns make no command and no restart expensive") {
  TwoNodes world;
  world.declare_on_second(20, true, std::string(200, '0'));
  const auto work_of = [](const auto& action) {
    const std::int64_t before = WorkBudget::spent_by_thread();
    action();
    return WorkBudget::spent_by_thread() - before;
  };
  std::optional<Command> part;
  for (const char* name : {"a", "b", "c", "d"}) {
    part = mirror_policy(name, ".{0,30}.{0,30}.{0,30}[xy]");
    CHECK(work_of([&] { world.apply(*part); }) < 1000);
  }
  CHECK(work_of([&] {
          CatalogImage image;
          REQUIRE(image.read_snapshot(catalog_snapshot(world.catalog())));
          Catalog restarted;
          (void)image.restore(restarted);
        }) < 10'000);
  while (part)
    CHECK(work_of([&] {
            part = world.catalog().rest_of(*part);
            if (part) world.apply(*part);
          }) < 3 * WorkBudget::kStepUnits);
}

}  // namespace warren::broker::parts_test
