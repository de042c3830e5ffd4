#include "broker/queue/storage/key_table.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <vector>

#include "base/rng.hpp"

namespace warren::broker::key_table_test {
namespace {

KeyDigest digest_named(std::uint8_t name) {
  KeyDigest digest;
  digest.fill(name);
  return digest;
}

DeduplicationKey key_at(Position position, std::uint8_t name, bool has_window = true) {
  return {
      .position = position, .time = 100, .digest = digest_named(name), .is_persistent = true, .has_window = has_window};
}

std::vector<DeduplicationKey> keys_of(const KeyTable& table) {
  std::vector<DeduplicationKey> keys;
  table.collect({1, ~Position{0}}, table.size(), keys);
  return keys;
}

}  // namespace

TEST_CASE("encoded keys keep their age on another clock, and a truncated encoding is invalid") {
  std::vector<DeduplicationKey> keys{key_at(7, 1), key_at(Position{1} << 50, 2, false)};
  keys[1].time = 40;
  keys[1].is_persistent = false;
  ByteBuffer encoded;
  encode_keys(keys, time_left_at({150}), encoded);
  std::vector<DeduplicationKey> decoded;
  REQUIRE(decode_keys(encoded.view(), time_left_at({1150}), decoded));
  for (DeduplicationKey& key : keys) key.time += 1000;
  CHECK(decoded == keys);
  CHECK_FALSE(decode_keys(encoded.view().substr(0, encoded.size() - 1), {}, decoded));
}

TEST_CASE("a key table agrees with a map after any sequence of changes") {
  Rng rng(1);
  KeyTable table(true);
  std::map<Position, DeduplicationKey> model;
  Position next = 1;
  const auto erase = [&](PositionRange range, bool only_without_window) {
    std::erase_if(model, [&](const auto& entry) {
      return entry.first >= range.first && entry.first <= range.last &&
             !(only_without_window && entry.second.has_window);
    });
  };
  for (int step = 0; step < 4000; ++step) {
    const auto name = static_cast<std::uint8_t>(rng.below(200));
    const Position some = next - rng.below(std::min<Position>(next, 150));
    const PositionRange range{some, some + rng.below(8)};
    if (const std::uint64_t dice = rng.below(20); dice == 0) {
      table.forget(range);
      erase(range, false);
    } else if (dice == 1) {
      table.on_removed(range.first, range.last);
      erase(range, true);
    } else if (dice == 2 && rng.one_in(10)) {
      table.expire_through(some);
      erase({1, some}, false);
    } else {
      const DeduplicationKey key = key_at(dice == 3 ? some : next += 1 + rng.below(2), name, rng.one_in(2));
      table.add({&key, 1});
      model[key.position] = key;
    }
    table.check_invariants();
    REQUIRE(std::ranges::equal(keys_of(table), model, {}, {}, [](const auto& entry) { return entry.second; }));
    const KeyDigest wanted = digest_named(static_cast<std::uint8_t>(rng.below(200)));
    REQUIRE((table.find(wanted, true, 0) != nullptr) ==
            std::ranges::any_of(model, [&](const auto& entry) { return entry.second.digest == wanted; }));
  }
}

TEST_CASE("an eviction reports how long its keys were remembered") {
  KeyTable table(true);
  table.add(std::vector{key_at(1, 1), key_at(2, 2), key_at(3, 3)});
  table.evict(2, {.instant_ms = 5100, .wall_s = 77});
  CHECK(keys_of(table) == std::vector{key_at(3, 3)});
  CHECK(table.evictions().keys == 2);
  CHECK(table.evictions().window_ms == 5000);
  CHECK(table.evictions().last_at_s == 77);
}

TEST_CASE("a search passes the keys that have left, and tells transient from persistent ones") {
  KeyTable table(true);
  std::vector<DeduplicationKey> keys;
  for (Position position = 1; position <= 40; ++position) {
    keys.push_back(key_at(position, position <= 8 ? 1 : static_cast<std::uint8_t>(position), false));
    keys.back().is_persistent = position <= 2;
  }
  table.add(keys);
  const auto found = [&](bool must_be_persistent) {
    const DeduplicationKey* key = table.find(digest_named(1), must_be_persistent, 0);
    return key == nullptr ? 0 : key->position;
  };
  CHECK(found(false) == 8);
  CHECK(found(true) == 2);
  table.on_removed(5, 8);
  CHECK(found(false) == 4);
  table.on_removed(9, 40);
  CHECK(found(false) == 4);
  table.on_removed(2, 4);
  CHECK(found(false) == 1);
  table.check_invariants();
}

}  // namespace warren::broker::key_table_test
