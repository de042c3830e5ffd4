// The committed feature level, with members of different levels.
#include "broker/catalog/checks.hpp"
#include "broker/catalog/codec/catalog_image.hpp"
#include "broker/catalog/codec/catalog_snapshot.hpp"
#include "tests/broker/catalog/world.hpp"

namespace warren::feature_level_test {

using namespace warren::broker;

namespace {

constexpr Feature kOfLevelTwo{"two", 2, ""};

AddNode add_node(std::uint32_t number, FeatureLevel level) {
  return {.name = "n" + std::to_string(number), .kind = broker::NodeKind::disc, .host = "h", .feature_level = level};
}

// Three running members of level 1.
struct Members : CatalogFixture {
  Members() {
    for (std::uint32_t number = 1; number <= 3; ++number) {
      apply(add_node(number, 1));
      apply(restart(number, 1));
    }
  }
  NodeUp restart(std::uint32_t number, FeatureLevel level) {
    return {.node = NodeId(number), .incarnation = ++last_incarnation, .host = "h", .feature_level = level};
  }
  void stop(std::uint32_t number) { apply(NodeDown{NodeId(number), catalog().node(NodeId(number))->incarnation}); }

  std::uint64_t last_incarnation = 0;
};

}  // namespace

TEST_CASE("a new cluster has the level of its founder at once") {
  CatalogFixture world;
  world.apply(add_node(1, 3));
  CHECK(world.catalog().feature_level() == 3);
}

TEST_CASE("the level rises only when every member has announced it, also one that is down") {
  Members cluster;
  cluster.stop(3);
  cluster.apply(cluster.restart(1, 2));
  cluster.apply(cluster.restart(2, 3));
  CHECK(cluster.catalog().feature_level() == 1);
  CHECK(check_feature(cluster.catalog(), kOfLevelTwo)->text ==
        "the feature 'two' needs the support of all members; upgrade or remove n3");
  SUBCASE("it is upgraded") { cluster.apply(cluster.restart(3, 2)); }
  SUBCASE("it is removed") { cluster.apply(RemoveNode{NodeId(3)}); }
  CHECK(cluster.catalog().feature_level() == 2);
  CHECK_FALSE(check_feature(cluster.catalog(), kOfLevelTwo));
}

TEST_CASE("a member may be downgraded until the level is committed, and then neither start nor join") {
  Members cluster;
  cluster.apply(cluster.restart(1, 2));
  cluster.apply(cluster.restart(1, 1));
  for (const std::uint32_t number : {2u, 3u}) cluster.apply(cluster.restart(number, 2));
  CHECK(cluster.catalog().feature_level() == 1);
  cluster.apply(cluster.restart(1, 2));
  CHECK(cluster.expect_error(cluster.restart(1, 1))
            .text.starts_with("node 'n1' has feature level 1, but the cluster has committed level 2"));
  CHECK(cluster.expect_error(add_node(4, 1)).text.starts_with("node 'n4' has feature level 1"));
  CHECK(cluster.catalog().feature_level() == 2);
}

TEST_CASE("a snapshot has the committed level and the announced ones") {
  Members cluster;
  for (const std::uint32_t number : {1u, 2u, 3u}) cluster.apply(cluster.restart(number, number == 1 ? 3 : 2));
  CatalogImage image;
  REQUIRE(image.read_snapshot(catalog_snapshot(cluster.catalog())));
  Catalog restored;
  (void)image.restore(restored);
  CHECK(restored.feature_level() == 2);
  CHECK(restored.node(NodeId(1))->feature_level == 3);
}

}  // namespace warren::feature_level_test
