#include "shard/storage/key_blocks.hpp"

#include <doctest/doctest.h>

#include <map>
#include <string>
#include <vector>

#include "shard/storage/key_replay.hpp"

namespace warren::shard::key_blocks_test {
namespace {

using Ranges = std::vector<broker::PositionRange>;
constexpr QueueId kQueue{7};

// A key table with its WAL, and the blocks that the store has of it.
struct StoredKeys {
  StoredKeys() { wal.begin({}); }

  void add(Position first, Position last, bool is_persistent = true) {
    std::vector<broker::DeduplicationKey> keys;
    for (Position at = first; at <= last; ++at)
      keys.push_back({.position = at, .is_persistent = is_persistent, .has_window = true});
    table.flush(kQueue, wal, nullptr);
    table.add(keys);
    if (is_persistent) wal.keys(kQueue, keys, {});
  }

  // Moves the WAL's changes to the store.
  void checkpoint(bool is_here = true) {
    table.flush(kQueue, wal, nullptr);
    StoreJob job;
    blocks.update(kQueue, is_here ? &table : nullptr, wal.touched().back().keys, {}, job);
    for (const KeyBlockId& block : job.erased_key_blocks) store.erase(block.first);
    for (const KeyBlockWrite& write : job.key_blocks) store[write.id.first] = write.keys;
    written = job.key_blocks.size();
    (void)wal.take();
    wal.begin({});
  }

  Ranges recover(const broker::PositionSet& lost = {}) {
    table.flush(kQueue, wal, nullptr);
    KeyReplay replay;
    broker::WalRecordReader reader(wal.view());
    while (const broker::WalRecord* record = reader.next()) REQUIRE(replay.apply(*record));
    for (const auto& [block, encoded] : store) REQUIRE(replay.add_block(block, encoded));
    broker::KeyTable recovered(true);
    recovered.add(replay.finish(lost, has_dropped).keys);
    return recovered.positions().ranges();
  }

  broker::KeyTable table{true};
  broker::WalRecordWriter wal;
  KeyBlocks blocks;
  std::map<Position, std::string> store;
  std::size_t written = 0;  // blocks, by the last checkpoint
  bool has_dropped = false;
};

}  // namespace

TEST_CASE_FIXTURE(StoredKeys, "a checkpoint writes only the changed blocks, and only keys of persistent messages") {
  add(1, 3000);
  checkpoint();
  add(3001, 3005, false);
  add(3006, 3010);
  checkpoint();
  CHECK(written == 1);
  CHECK(recover() == Ranges{{1, 3000}, {3006, 3010}});
}

TEST_CASE_FIXTURE(StoredKeys, "a forgotten key returns only if it is added again") {
  add(1, 3000);
  checkpoint();
  table.forget({1000, 2500});
  add(2000, 2001);
  SUBCASE("from the WAL") {}
  SUBCASE("from the store") { checkpoint(); }
  CHECK(recover() == Ranges{{1, 999}, {2000, 2001}, {2501, 3000}});
}

TEST_CASE_FIXTURE(StoredKeys, "blocks are erased when their keys have expired or their queue has left") {
  add(1, 3000);
  checkpoint();
  table.expire_through(2048);
  checkpoint();
  CHECK(store.size() == 1);
  wal.touch(kQueue);
  checkpoint(false);
  CHECK(store.empty());
}

TEST_CASE_FIXTURE(StoredKeys, "recovery drops the keys of lost messages") {
  add(1, 10);
  CHECK(recover(broker::PositionSet::from_ranges({{4, 5}})) == Ranges{{1, 3}, {6, 10}});
  CHECK(has_dropped);
}

}  // namespace warren::shard::key_blocks_test
