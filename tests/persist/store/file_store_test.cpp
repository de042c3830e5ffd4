#include "persist/store/file_store.hpp"

#include <doctest/doctest.h>

#include <atomic>
#include <thread>

#include "persist/disk/disk_folder.hpp"
#include "tests/persist/disk/temporary_folder.hpp"
#include "tests/persist/memory_folder.hpp"
#include "tests/persist/store/store_content.hpp"
#include "tests/sim/world/disk/disk.hpp"

namespace warren::file_store_test {

using namespace warren::persist;

TEST_CASE("committed values exist after the store is opened again") {
  MemoryFolder folder;
  const StoreContent content{{{StoreTable::catalog, "queue"}, "one"},
                             {{StoreTable::bodies, "queue"}, random_bytes(200'000, 1)},
                             {{StoreTable::bodies, "small"}, "body"},
                             {{StoreTable::chunks, "empty"}, ""}};
  CHECK(content_of(*open_store(folder)).empty());
  CHECK(folder.files.empty());
  REQUIRE(open_store(folder)->commit(batch_of(content)).ok());
  folder.lose_power();
  const auto store = open_store(folder);
  CHECK(store->messages().empty());
  CHECK(content_of(*store) == content);
  CHECK(read_value(*store, StoreTable::bodies, "small") == "body");
  CHECK(read_value(*store, StoreTable::queues, "queue") == "(none)");
}

TEST_CASE("the space of a pinned body is not reused until it is unpinned") {
  MemoryFolder folder;
  const auto store = open_store(folder);
  const StoreContent content{{{StoreTable::bodies, "a"}, random_bytes(8192, 1)}};
  REQUIRE(store->commit(batch_of(content)).ok());
  store->pin_bodies();
  REQUIRE(store->commit(batch_of(content)).ok());
  CHECK(store->reusable_bytes() == 0);
  store->unpin_bodies();
  CHECK(store->reusable_bytes() == 8192);
}

TEST_CASE("the last put to a key in a batch wins, and erases are applied before puts") {
  MemoryFolder folder;
  const auto store = open_store(folder);
  for (const StoreTable table : {StoreTable::queues, StoreTable::bodies}) {
    REQUIRE(store->commit(batch_of({{{table, "gone"}, "old"}})).ok());
    StoreBatch batch;
    batch.puts.push_back(make_put(table, "a", "first"));
    batch.puts.push_back(make_put(table, "a", "second"));
    batch.erases = {{table, "a"}, {table, "gone"}, {table, "never there"}};
    REQUIRE(store->commit(batch).ok());
    CHECK(read_value(*store, table, "a") == "second");
    CHECK(read_value(*store, table, "gone") == "(none)");
  }
  CHECK(store->commit({}).ok());
}

TEST_CASE("scans visit keys in order from a given key until the visitor returns false") {
  MemoryFolder folder;
  const auto store = open_store(folder);
  for (const StoreTable table : {StoreTable::meta, StoreTable::bodies}) {
    REQUIRE(store->commit(batch_of({{{table, "d"}, "d"}, {{table, "b"}, "b"}, {{table, "a"}, "a"}})).ok());
    const auto scan = [&](std::string_view from, std::size_t most) {
      std::string seen;
      std::string keys;
      CHECK(*store->scan(table, from, [&](auto key, auto value) {
        CHECK(key == value);
        return (seen += key).size() < most;
      }) == 0);
      CHECK(store->scan_keys(table, from, [&](auto key) { return (keys += key).size() < most; }).ok());
      CHECK(keys == seen);
      return seen;
    };
    CHECK(scan("", 9) == "abd");
    CHECK(scan("aa", 9) == "bd");
    CHECK(scan("", 2) == "ab");
    CHECK(scan("e", 9).empty());
  }
}

TEST_CASE("files do not grow while values are replaced") {
  MemoryFolder folder;
  const auto store = open_store(folder);
  std::uint64_t bytes = 0;
  for (int round = 0; round < 4'000; ++round) {
    if (round == 1'000)
      for (const auto& [name, content] : folder.files) bytes += content->bytes.size();
    const std::string key = std::to_string(round % 10);
    const std::string value = random_bytes(static_cast<std::size_t>(round % 10) * 1'000, 1);
    REQUIRE(store->commit(batch_of({{{StoreTable::bodies, key}, value}, {{StoreTable::chunks, key}, value}})).ok());
  }
  for (const auto& [name, content] : folder.files) bytes -= std::min<std::uint64_t>(bytes, content->bytes.size());
  CHECK(bytes == 0);
  CHECK(folder.bytes("index-0").size() < 10 << 20);
  CHECK(folder.bytes("bodies").size() < 200'000);
}

TEST_CASE("bodies can be erased on a full disk, however full the log of the index is") {
  for (int commits = 0; commits < 260; commits += 4) {
    sim::Disk disk(1, {});
    const auto folder = disk.folder("store");
    const auto store = open_store(*folder);
    StoreContent bodies;
    for (int i = 0; i < 100; ++i) bodies[{StoreTable::bodies, std::to_string(i)}] = random_bytes(3'000, 1);
    REQUIRE(store->commit(batch_of(bodies)).ok());
    for (int i = 0; i < commits; ++i)
      REQUIRE(store->commit(batch_of({{{StoreTable::meta, "a"}, random_bytes(1'000, 1)}})).ok());
    disk.set({.capacity_bytes = 1});
    for (const auto& [name, value] : bodies) {
      StoreBatch batch;
      batch.erases.push_back({name.first, name.second});
      REQUIRE(store->commit(batch).ok());
    }
    REQUIRE(store->commit(batch_of(bodies)).ok());
  }
}

TEST_CASE("compaction returns the space of erased bodies to the disk") {
  const TemporaryFolder place;
  const auto folder = DiskFolder::open(place.path());
  REQUIRE(folder.ok());
  constexpr std::uint64_t kBytes = 1 << 20;
  const std::string body = random_bytes(kBytes, 1);
  {
    const auto store = open_store(**folder);
    REQUIRE(store->commit(batch_of({{{StoreTable::bodies, "a"}, body}, {{StoreTable::bodies, "b"}, body}})).ok());
    StoreBatch batch;
    batch.erases.push_back({StoreTable::bodies, "a"});
    REQUIRE(store->commit(batch).ok());
    CHECK(store->reusable_bytes() == kBytes);
  }
  CHECK(open_store(**folder)->reusable_bytes() == kBytes);
  const auto store = open_store(**folder, {.compact = true});
  CHECK(store->reusable_bytes() < kBytes / 4);
  CHECK(read_value(*store, StoreTable::bodies, "b") == body);
  REQUIRE(store->commit(batch_of({{{StoreTable::bodies, "a"}, body}})).ok());
  CHECK(read_value(*store, StoreTable::bodies, "a") == body);
}

TEST_CASE("a store that is opened for reading changes nothing") {
  MemoryFolder folder;
  REQUIRE(open_store(folder)->commit(batch_of({{{StoreTable::meta, "a"}, "b"}})).ok());
  folder.bytes("index-0")[kFirstBatchOffset] ^= 1;
  const std::string before = folder.bytes("index-0");
  const auto store = open_store(folder, {.read_only = true});
  CHECK(store->messages() ==
        std::vector<std::string>{"store: index-0 is corrupt: not restored yet: the store is opened for reading only"});
  CHECK(read_value(*store, StoreTable::meta, "a") == "b");
  CHECK_FALSE(store->commit(batch_of({{{StoreTable::meta, "a"}, "c"}})).ok());
  CHECK(folder.bytes("index-0") == before);
}

TEST_CASE("readers beside a writer see complete commits") {
  const TemporaryFolder place;
  const auto folder = DiskFolder::open(place.path());
  REQUIRE(folder.ok());
  const auto store = open_store(**folder);
  const auto write = [&store](int round) {
    const std::string value = std::to_string(round);
    return store
        ->commit(batch_of({{{StoreTable::queues, "a"}, value},
                           {{StoreTable::queues, "b"}, value},
                           {{StoreTable::bodies, "large"}, std::string(70'000, static_cast<char>('a' + round % 26))}}))
        .ok();
  };
  REQUIRE(write(0));
  std::atomic<bool> done{false};
  std::atomic<int> torn{0};
  std::thread reader([&] {
    while (!done) {
      std::vector<std::string> values;
      (void)store->scan(StoreTable::queues, "", [&](auto, auto value) { return values.emplace_back(value), true; });
      if (values.size() != 2 || values[0] != values[1]) ++torn;
      const std::string large = read_value(*store, StoreTable::bodies, "large");
      if (large.size() != 70'000 || large.find_first_not_of(large[0]) != std::string::npos) ++torn;
    }
  });
  for (int round = 1; round <= 200; ++round) CHECK(write(round));
  done = true;
  reader.join();
  CHECK(torn == 0);
}

namespace {

StoreBatch random_batch(Rng& rng) {
  StoreBatch batch;
  for (std::uint64_t i = rng.below(4) + 1; i-- > 0;) {
    const StoreTable table = rng.one_in(2) ? StoreTable::bodies : StoreTable::catalog;
    const std::string key = std::to_string(rng.below(12));
    if (rng.one_in(3))
      batch.erases.push_back({table, key});
    else
      batch.puts.push_back(make_put(table, key, random_bytes(rng.below(rng.one_in(3) ? 9'000 : 300), rng.next())));
  }
  return batch;
}

// Commits until the disk crashes, and repeats a failed commit as a node does. `maybe` has the contents with the
// interrupted batch.
void commit_until_crash(sim::Disk& disk, Rng& rng, StoreContent& content, StoreContent& maybe) {
  const auto folder = disk.folder("store");
  auto store = FileStore::open(*folder, {.salt_seed = rng.next()});
  while (!store.ok() && !disk.crashed()) store = FileStore::open(*folder, {.salt_seed = rng.next()});
  while (!disk.crashed()) {
    const StoreBatch batch = random_batch(rng);
    maybe = content;
    apply_batch(batch, maybe);
    while (!disk.crashed()) {
      REQUIRE(content_of(**store) == content);
      if (!(*store)->commit(batch).ok()) continue;
      content = maybe;
      break;
    }
  }
}

}  // namespace

TEST_CASE("after errors, crashes and power failures the store has exactly the successful commits") {
  for (std::uint64_t seed = 1; seed <= 150; ++seed) {
    CAPTURE(seed);
    Rng rng(seed);
    sim::DiskSettings settings;
    if (rng.one_in(2)) settings.write_error_each = settings.sync_error_each = 30;
    sim::Disk disk(seed, settings);
    StoreContent content;
    for (int crash = 0; crash < 6; ++crash) {
      StoreContent maybe;
      disk.crash_after_operations(rng.below(80));
      commit_until_crash(disk, rng, content, maybe);
      disk.crash(rng.one_in(2) ? sim::CrashKind::power : sim::CrashKind::process);
      disk.set({});
      const auto folder = disk.folder("store");
      const auto store = open_store(*folder);
      REQUIRE(store->messages().empty());
      const StoreContent found = content_of(*store);
      REQUIRE((found == content || found == maybe));
      content = found;
      disk.set(settings);
    }
  }
}

}  // namespace warren::file_store_test
