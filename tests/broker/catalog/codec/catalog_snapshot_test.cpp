#include "broker/catalog/codec/catalog_snapshot.hpp"
#include "base/table_hash.hpp"

#include "tests/broker/catalog/codec/stored_world.hpp"
#include "tests/broker/catalog/random_commands.hpp"
#include "tests/broker/exchange/whole_route.hpp"

namespace warren::broker {
namespace {

// Restores a catalog from a snapshot. Requires: no warnings.
void restore_from(Catalog& catalog, const std::string& snapshot) {
  CatalogImage image;
  REQUIRE(image.read_snapshot(snapshot));
  const RestoreReport restored = image.restore(catalog);
  CHECK(restored.warnings.empty());
  CHECK(restored.writes.empty());
}

// The routes of some keys at each exchange.
std::string routes(const Catalog& catalog) {
  Router router(catalog);
  Rng rng(7);
  std::string text;
  for (std::uint64_t id = 1; id <= catalog.counters().exchange.value; ++id) {
    const Exchange* exchange = catalog.exchange(ExchangeId(id));
    if (exchange == nullptr) continue;
    for (const char* key : {"b", "a.b", "q1"}) {
      text += std::to_string(id) + " " + key + ":";
      for (const QueueRef& queue : whole_route(router, *exchange, key, {}, rng))
        text += " " + std::to_string(queue.id.value);
      text += "\n";
    }
  }
  return text;
}

std::string small_snapshot() {
  CatalogFixture world;
  world.apply(AddNode{"w1", NodeKind::disc, "h", 1});
  world.apply(NodeUp{NodeId(1), 5, "h", 1});
  world.apply(SetClusterName{"c"});
  return catalog_snapshot(world.catalog());
}

}  // namespace

TEST_CASE("a snapshot that is made in steps is that of the catalog at the end of its reading, whatever changes") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    RandomCommands commands(seed);
    Catalog catalog;
    for (int i = 0; i < 400; ++i) (void)catalog.apply(commands.next());
    SnapshotBuilder builder(catalog);
    std::string expected;
    for (bool is_complete = false; !is_complete;) {
      for (int i = 0; i < 5; ++i)
        if (const auto applied = catalog.apply(commands.next())) builder.on_applied(*applied);
      WorkBudget work;
      work.refill(1);
      if (builder.has_read_all()) {
        is_complete = builder.write_some(work);
      } else {
        builder.read_some(work);
        expected = catalog_snapshot(catalog);
      }
    }
    CHECK(builder.take() == expected);
  }
}

TEST_CASE("nodes with different hash keys get equal catalogs from the same commands") {
  const auto snapshot_with = [](const RandomKey& key, std::uint64_t seed) {
    set_table_hash_key(key);
    Catalog catalog;
    RandomCommands commands(seed);
    for (int i = 0; i < 600; ++i) (void)catalog.apply(commands.next());
    return catalog_snapshot(catalog);
  };
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    const std::string of_one_node = snapshot_with({seed, 1}, seed);
    CHECK(snapshot_with({}, seed) == of_one_node);
  }
}

TEST_CASE("a catalog restored from a snapshot is equal, routes alike and handles further commands alike") {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    CAPTURE(seed);
    Catalog one;
    RandomCommands commands(seed);
    for (int i = 0; i < 600; ++i) (void)one.apply(commands.next());
    const std::string snapshot = catalog_snapshot(one);
    Catalog other;
    restore_from(other, snapshot);
    CHECK(catalog_snapshot(other) == snapshot);
    CHECK(catalog_text(other) == catalog_text(one));
    CHECK(other.revision() == one.revision());
    CHECK(routes(other) == routes(one));
    for (int i = 0; i < 300; ++i) {
      const Command command = commands.next();
      const auto result = one.apply(command);
      const auto same = other.apply(command);
      REQUIRE(same.ok() == result.ok());
      REQUIRE(other.revision() == one.revision());
      if (result.ok()) REQUIRE(same->changes.size() == result->changes.size());
      if (!result.ok()) REQUIRE(same.error().text == result.error().text);
    }
    CHECK(catalog_snapshot(other) == catalog_snapshot(one));
    CHECK(routes(other) == routes(one));
  }
}

TEST_CASE("a used catalog can be restored from a snapshot after reset()") {
  Catalog catalog;
  RandomCommands commands(1);
  for (int i = 0; i < 600; ++i) (void)catalog.apply(commands.next());
  const std::string snapshot = small_snapshot();
  catalog.reset();
  restore_from(catalog, snapshot);
  CHECK(catalog_snapshot(catalog) == snapshot);
  CHECK(catalog.node_running(NodeId(1)));
  CHECK(catalog.cluster_name() == "c");
}

TEST_CASE("replacing a catalog by an equal one changes its version") {
  Catalog catalog;
  restore_from(catalog, small_snapshot());
  const CatalogVersion before = catalog.version();
  const CatalogVersion routes_before = catalog.routes_version();
  CHECK(catalog.version() == before);
  catalog.reset();
  restore_from(catalog, small_snapshot());
  CHECK(catalog.revision() == before.revision);
  CHECK(catalog.version() != before);
  CHECK(catalog.routes_version() != routes_before);
}

TEST_CASE("a snapshot of an empty catalog restores an empty catalog") {
  Catalog catalog;
  restore_from(catalog, catalog_snapshot(Catalog()));
  CHECK(catalog.revision() == Revision());
  CHECK(catalog.apply(AddVhost{"/"}).ok());
}

TEST_CASE("the encoding of a snapshot does not change") {
  Catalog catalog;
  REQUIRE(catalog.apply(SetClusterName{"c"}).ok());
  const std::string_view expected(
      "\x01\0\0\0\x02"
      "\0\0\0\x01\x07\0\0\0\x0d\x05\0\0\0\x08\0\0\0\0\0\0\0\x01"
      "\0\0\0\x01\x09\0\0\0\x06\x01\0\0\0\x01"
      "c",
      5 + 22 + 15);
  CHECK(catalog_snapshot(catalog) == expected);
}

TEST_CASE("read_snapshot() replaces the former content of an image") {
  CatalogImage image;
  image.set(vhost_key(VhostId(9)), encode(VhostDefinition{VhostId(9), "before"}));
  image.reserve(QueueId(1000));
  REQUIRE(image.read_snapshot(small_snapshot()));
  Catalog catalog;
  CHECK(image.restore(catalog).warnings.empty());
  CHECK(catalog.find_vhost("before") == nullptr);
  CHECK(catalog.counters().queue == QueueId());
}

TEST_CASE("an invalid snapshot is rejected and does not change the image") {
  const std::string whole = small_snapshot();
  CatalogImage image;
  image.set(vhost_key(VhostId(1)), encode(VhostDefinition{VhostId(1), "kept"}));
  const auto rejected = [&](const std::string& bytes) { return !image.read_snapshot(bytes); };
  for (std::size_t size = 0; size < whole.size(); ++size) REQUIRE(rejected(whole.substr(0, size)));
  CHECK(rejected("\x02" + whole.substr(1)));
  CHECK(rejected(whole + "x"));
  CHECK(rejected(whole + whole.substr(1)));
  CHECK(rejected(std::string("\x01\xff\xff\xff\xff", 5)));
  CHECK(rejected(std::string("\x01\0\0\0\0", 5)));
  CHECK(rejected(std::string("\x01\0\0\0\x01\xff\xff\xff\xff", 9)));
  Rng rng(1);
  for (int i = 0; i < 20000; ++i) {
    std::string altered = whole;
    altered[rng.below(altered.size())] = static_cast<char>(rng.next());
    CatalogImage of_altered;
    Catalog catalog;
    if (of_altered.read_snapshot(altered)) (void)of_altered.restore(catalog);
  }
  Catalog catalog;
  (void)image.restore(catalog);
  CHECK(catalog.find_vhost("kept") != nullptr);
}

}  // namespace warren::broker
