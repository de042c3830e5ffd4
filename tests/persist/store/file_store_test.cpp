#include "persist/store/file_store.hpp"

#include <doctest/doctest.h>

#include <atomic>
#include <thread>

#include "tests/persist/store/store_content.hpp"
#include "tests/persist/store/store_directory.hpp"

namespace warren::file_store_test {

using namespace warren::persist;

TEST_CASE("committed values exist after the store is opened again") {
  StoreDirectory directory;
  const StoreContent content{{{StoreTable::catalog, "queue"}, "one"},
                             {{StoreTable::bodies, "queue"}, random_bytes(200'000, 1)},
                             {{StoreTable::bodies, "small"}, "body"},
                             {{StoreTable::chunks, "empty"}, ""}};
  CHECK(content_of(*directory.open_store()).empty());
  CHECK(directory.files().empty());
  REQUIRE(directory.open_store()->commit(batch_of(content)).ok());
  directory.replace(directory.synced_files(), {});
  const auto store = directory.open_store();
  CHECK(store->messages().empty());
  CHECK(content_of(*store) == content);
  CHECK(read_value(*store, StoreTable::bodies, "small") == "body");
  CHECK(read_value(*store, StoreTable::queues, "queue") == "(none)");
}

TEST_CASE("the space of a pinned body is not reused until it is unpinned") {
  StoreDirectory directory;
  const auto store = directory.open_store();
  const StoreContent content{{{StoreTable::bodies, "a"}, random_bytes(8192, 1)}};
  REQUIRE(store->commit(batch_of(content)).ok());
  store->pin_bodies();
  REQUIRE(store->commit(batch_of(content)).ok());
  CHECK(store->reusable_bytes() == 0);
  store->unpin_bodies();
  CHECK(store->reusable_bytes() == 8192);
}

TEST_CASE("the last put to a key in a batch wins, and erases are applied before puts") {
  StoreDirectory directory;
  const auto store = directory.open_store();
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
  StoreDirectory directory;
  const auto store = directory.open_store();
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
  StoreDirectory directory;
  const auto store = directory.open_store();
  std::uint64_t bytes = 0;
  for (int round = 0; round < 1'000; ++round) {
    if (round == 250)
      for (const auto& [name, content] : directory.files()) bytes += content.size();
    const std::string key = std::to_string(round % 10);
    const std::string value = random_bytes(static_cast<std::size_t>(round % 10) * 1'000, 1);
    REQUIRE(store->commit(batch_of({{{StoreTable::bodies, key}, value}, {{StoreTable::chunks, key}, value}})).ok());
  }
  for (const auto& [name, content] : directory.files()) bytes -= std::min<std::uint64_t>(bytes, content.size());
  CHECK(bytes == 0);
  CHECK(directory.files().at("index-0.mdb").size() < 1 << 20);
  CHECK(directory.files().at("bodies").size() < 200'000);
}

TEST_CASE("compaction returns the space of erased bodies to the disk") {
  StoreDirectory directory;
  constexpr std::uint64_t kBytes = 1 << 20;
  const std::string body = random_bytes(kBytes, 1);
  {
    const auto store = directory.open_store();
    REQUIRE(store->commit(batch_of({{{StoreTable::bodies, "a"}, body}, {{StoreTable::bodies, "b"}, body}})).ok());
    StoreBatch batch;
    batch.erases.push_back({StoreTable::bodies, "a"});
    REQUIRE(store->commit(batch).ok());
    CHECK(store->reusable_bytes() == kBytes);
  }
  CHECK(directory.open_store()->reusable_bytes() == kBytes);
  const auto store = directory.open_store({.compact = true});
  CHECK(store->reusable_bytes() < kBytes / 4);
  CHECK(read_value(*store, StoreTable::bodies, "b") == body);
  REQUIRE(store->commit(batch_of({{{StoreTable::bodies, "a"}, body}})).ok());
  CHECK(read_value(*store, StoreTable::bodies, "a") == body);
}

TEST_CASE("a store that is opened for reading changes nothing") {
  StoreDirectory directory;
  REQUIRE(directory.open_store()->commit(batch_of({{{StoreTable::meta, "a"}, "b"}})).ok());
  StoreFiles before = directory.files();
  before.at("index-0.mdb").resize(100);
  directory.replace(before, before);
  const auto store = directory.open_store({.read_only = true});
  REQUIRE(store->messages().size() == 1);
  CHECK(store->messages()[0].ends_with("not restored yet: the store is opened for reading only"));
  CHECK(read_value(*store, StoreTable::meta, "a") == "b");
  CHECK_FALSE(store->commit(batch_of({{{StoreTable::meta, "a"}, "c"}})).ok());
  CHECK(directory.files() == before);
}

TEST_CASE("readers beside a writer see complete commits") {
  StoreDirectory directory;
  const auto store = directory.open_store();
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

}  // namespace warren::file_store_test
