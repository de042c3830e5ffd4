// Damages the files of a store: it must always open, and lose only the bodies that were hit.
#include <doctest/doctest.h>

#include <algorithm>

#include "tests/persist/store/store_content.hpp"
#include "tests/persist/store/store_directory.hpp"

namespace warren::store_damage_test {

using namespace warren::persist;

namespace {

struct SampleStore {
  StoreFiles files;
  StoreContent content;

  SampleStore() {
    StoreDirectory directory;
    const auto store = directory.open_store();
    Rng rng(1);
    for (int round = 0; round < 20; ++round) {
      StoreBatch batch;
      for (int i = 0; i < 4; ++i) {
        const std::string key = std::to_string(rng.below(30));
        if (rng.one_in(4)) batch.erases.push_back({StoreTable::bodies, key});
        batch.puts.push_back(make_put(StoreTable::bodies, key, random_bytes(rng.below(6'000), rng.next())));
        batch.puts.push_back(make_put(StoreTable::catalog, key, random_bytes(rng.below(60), rng.next())));
      }
      REQUIRE(store->commit(batch).ok());
      apply_batch(batch, content);
    }
    files = directory.files();
  }
};

void flip_bit(std::string& bytes, std::uint64_t bit) {
  bytes[bit / 8] = static_cast<char>(bytes[bit / 8] ^ (1 << bit % 8));
}

// Opens, changes and opens the store again. Returns what was missing at first.
StoreContent missing_after(StoreDirectory& directory, const StoreContent& expected) {
  StoreContent missing;
  {
    const auto store = directory.open_store();
    const StoreContent content = content_of(*store);
    for (const auto& [name, value] : content) REQUIRE(expected.at(name) == value);
    for (const auto& [name, value] : expected)
      if (!content.contains(name)) missing.emplace(name, value);
    REQUIRE(store->commit(batch_of(expected)).ok());
  }
  const auto store = directory.open_store();
  REQUIRE(store->messages().empty());
  REQUIRE(content_of(*store) == expected);
  return missing;
}

}  // namespace

TEST_CASE("any damage to one file of the index loses nothing, and the file is kept" * doctest::test_suite("long")) {
  const SampleStore sample;
  Rng rng(2);
  std::size_t reported = 0;
  for (int round = 0; round < 600; ++round) {
    StoreFiles files = sample.files;
    std::string& bytes = files.at(round % 2 == 0 ? "index-0.mdb" : "index-1.mdb");
    const std::uint64_t written = bytes.find_last_not_of('\0') + 1;
    // LMDB has its structure in the first bytes of its pages.
    std::uint64_t at = rng.below(written);
    if (rng.one_in(2)) at = at / 4096 * 4096 + rng.below(160);
    if (round % 3 == 0) flip_bit(bytes, at * 8 + rng.below(8));
    if (round % 3 == 1) bytes.resize(at);
    if (round % 3 == 2) {
      const std::size_t length = rng.below(rng.one_in(2) ? 64 : written);
      bytes.replace(at, length, rng.one_in(2) ? std::string(length, '\0') : random_bytes(length, rng.next()));
    }
    StoreDirectory directory(files);
    REQUIRE(missing_after(directory, sample.content).empty());
    for (const auto& [name, kept] : directory.files()) {
      if (!name.starts_with("damaged-")) continue;
      ++reported;
      CHECK(kept == bytes);
    }
  }
  CHECK(reported > 150);
}

TEST_CASE("files of the index with different damaged records lose nothing") {
  const SampleStore sample;
  StoreFiles files = sample.files;
  auto record = sample.content.begin();
  for (const char* name : {"index-0.mdb", "index-1.mdb"}) {
    while (record->second.size() < 8) ++record;
    std::string& bytes = files.at(name);
    for (std::size_t at = 0; (at = bytes.find(record->second, at)) != bytes.npos;) flip_bit(bytes, at * 8);
    ++record;
  }
  StoreDirectory directory(files);
  const auto store = directory.open_store();
  CHECK(store->messages().size() == 2);
  CHECK(*store->scan(StoreTable::catalog, "", [](auto, auto) { return true; }) == 0);
  CHECK(content_of(*store) == sample.content);
}

TEST_CASE("damage to the bodies loses only the bodies that it hits") {
  const SampleStore sample;
  Rng rng(3);
  for (int round = 0; round < 100; ++round) {
    StoreFiles files = sample.files;
    std::string& bytes = files.at("bodies");
    const std::string whole = bytes;
    const std::uint64_t at = rng.below(bytes.size());
    std::uint64_t end = at + 1;
    if (round % 3 == 0) flip_bit(bytes, at * 8 + rng.below(8));
    if (round % 3 == 1) bytes.resize(at), end = whole.size();
    if (round % 3 == 2) {
      end = at + rng.below(whole.size() - at + 1);
      std::fill(bytes.begin() + static_cast<std::ptrdiff_t>(at), bytes.begin() + static_cast<std::ptrdiff_t>(end),
                '\0');
    }
    StoreDirectory directory(files);
    for (const auto& [name, value] : missing_after(directory, sample.content)) {
      REQUIRE(name.first == StoreTable::bodies);
      const std::size_t begin = whole.find(value);
      REQUIRE(begin < end);
      REQUIRE(begin + value.size() > at);
    }
  }
}

TEST_CASE("a missing file of the index is restored, and missing bodies are lost alone") {
  const SampleStore sample;
  for (const char* name : {"index-0.mdb", "index-1.mdb", "bodies"}) {
    StoreFiles files = sample.files;
    files.erase(name);
    StoreDirectory directory(files);
    for (const auto& [lost, value] : missing_after(directory, sample.content)) CHECK(lost.first == StoreTable::bodies);
    CHECK(directory.files().contains(name));
  }
}

TEST_CASE("after damage to all files the store opens, says what is lost, and accepts commits" *
          doctest::test_suite("long")) {
  const SampleStore sample;
  Rng rng(4);
  std::size_t reported = 0;
  for (int round = 0; round < 100; ++round) {
    StoreFiles files = sample.files;
    for (auto& [name, bytes] : files)
      for (std::uint64_t i = rng.below(200); i-- > 0;) flip_bit(bytes, rng.below(40'000 * 8));
    StoreDirectory directory(files);
    {
      const auto store = directory.open_store();
      std::uint64_t skipped = 0;
      for (const StoreTable table : {StoreTable::catalog, StoreTable::bodies})
        skipped += *store->scan(table, "", [](auto, auto) { return true; });
      if (content_of(*store).size() < sample.content.size()) CHECK(skipped > 0);
      reported += store->messages().empty() ? 0 : 1;
      REQUIRE(store->commit(batch_of(sample.content)).ok());
      for (const auto& [name, value] : sample.content) REQUIRE(read_value(*store, name.first, name.second) == value);
    }
    REQUIRE(directory.open_store()->messages().empty());
  }
  CHECK(reported > 50);
}

}  // namespace warren::store_damage_test
