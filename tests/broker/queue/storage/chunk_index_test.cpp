#include "broker/queue/storage/chunk_index.hpp"

#include <doctest/doctest.h>

#include <map>
#include <set>
#include <utility>

#include "base/rng.hpp"
#include "tests/broker/queue/storage/bytes.hpp"

namespace warren::chunk_index_test {

using namespace warren::broker;
using namespace warren::broker::testing;

namespace {

constexpr QueueId kQueue{1};

MessageRef message(bool persistent) {
  return make_message("", "", literal("\x00\x00"), "four", {.persistent = persistent});
}

ChunkWrite chunk(Priority priority, std::initializer_list<Position> positions) {
  ChunkWrite write{{kQueue, priority, *positions.begin()}, {}};
  for (const Position position : positions) write.messages.push_back({message(true), position});
  return write;
}

std::vector<ChunkKey> take_erased(ChunkIndex& index) {
  std::vector<ChunkKey> keys;
  if (index.has_erased()) index.take_erased(kQueue, keys);
  CHECK_FALSE(index.has_erased());
  return keys;
}

using ChunkId = std::pair<Priority, Position>;

struct ModelChunk {
  Position last = 0;
  std::uint32_t messages = 0;
  bool stored = false;
  bool changed = false;
  std::map<Position, bool> remaining = {};  // whether persistent
};

// Applies random changes to an index and to a model with a set per chunk, and compares the two.
class CheckedIndex {
 public:
  explicit CheckedIndex(std::uint64_t seed) : rng_(seed) {}

  void step() {
    const std::uint64_t die = rng_.below(10);
    if (die < 2) return add_chunk();
    if (die < 5) return remove_message();
    if (die < 6) return remove_range();
    if (die < 7) return mark_stored();
    if (die < 8) return restart();
    if (die < 9) return take_changes();
    if (rng_.one_in(20)) clear();
  }

  void compare() {
    CHECK(index_.size() == chunks_.size());
    for (Priority priority = 0; priority < 3; ++priority)
      for (Position position = 0; position < 130; ++position) {
        std::optional<Position> holds;
        for (const auto& [place, chunk] : chunks_)
          if (place.first == priority && chunk.remaining.contains(position)) holds = place.second;
        CHECK(index_.find_holding(priority, position) == holds);
        const auto here = chunks_.find({priority, position});
        CHECK(index_.live_count(priority, position) == (here == chunks_.end() ? 0 : here->second.remaining.size()));
        CHECK(index_.is_stored(priority, position) == (here != chunks_.end() && here->second.stored));
        const auto after = chunks_.upper_bound({priority, position});
        const bool any = after != chunks_.end() && after->first.first == priority;
        CHECK(index_.next_first(priority, position) == (any ? std::optional(after->first.second) : std::nullopt));
      }
    std::vector<ChunkKey> keys = take_erased(index_);
    CHECK(std::multiset<ChunkKey>(keys.begin(), keys.end()) == std::exchange(erased_, {}));
  }

 private:
  Priority random_priority() { return static_cast<Priority>(rng_.below(3)); }

  // Adds a chunk if there is room for one.
  void add_chunk() {
    const Priority at = random_priority();
    const Position first = 1 + rng_.below(120);
    Position room = 128;
    for (const auto& [place, chunk] : chunks_) {
      if (place.first != at) continue;
      if (place.second <= first && first <= chunk.last) return;
      if (place.second > first) room = std::min(room, place.second);
    }
    ChunkWrite write{{kQueue, at, first}, {}};
    ModelChunk& chunk = chunks_[{at, first}];
    for (Position position = first; position < room && !rng_.one_in(8); ++position) {
      if (position != first && rng_.one_in(3)) continue;
      const bool persistent = rng_.one_in(2);
      write.messages.push_back({message(persistent), position});
      chunk.remaining[position] = persistent;
      chunk.last = position;
    }
    if (write.messages.empty()) return void(chunks_.erase({at, first}));
    chunk.messages = static_cast<std::uint32_t>(write.messages.size());
    index_.put(write);
  }

  bool remove_from_model(std::map<ChunkId, ModelChunk>::iterator at, Position position) {
    ModelChunk& chunk = at->second;
    if (chunk.remaining.erase(position) == 0) return true;
    chunk.changed = true;
    if (!chunk.remaining.empty()) return true;
    erased_.insert({kQueue, at->first.first, at->first.second});
    chunks_.erase(at);
    return false;
  }
  void remove_message() {
    const Priority at = random_priority();
    const Position position = rng_.below(130);
    index_.mark_removed(at, position);
    remove_in_model(at, position);
  }
  bool remove_in_model(Priority at, Position position) {
    for (auto chunk = chunks_.begin(); chunk != chunks_.end(); ++chunk)
      if (chunk->first.first == at && chunk->second.remaining.contains(position)) {
        remove_from_model(chunk, position);
        return true;
      }
    return false;
  }
  void remove_range() {
    const Priority at = random_priority();
    const Position first = rng_.below(130), last = first + rng_.below(40);
    std::vector<Position> removed, expected;
    index_.remove_range(at, first, last, [&](Position position) { removed.push_back(position); });
    for (Position position = first; position <= last; ++position)
      if (remove_in_model(at, position)) expected.push_back(position);
    CHECK(removed == expected);
  }
  void mark_stored() {
    const Priority at = random_priority();
    const Position first = rng_.below(130);
    index_.mark_stored(at, first);
    if (const auto found = chunks_.find({at, first}); found != chunks_.end()) found->second.stored = true;
  }
  void clear() {
    index_.clear();
    for (const auto& [place, chunk] : chunks_) erased_.insert({kQueue, place.first, place.second});
    chunks_.clear();
  }
  void take_changes() {
    std::vector<ChunkMeta> notes;
    index_.take_changed_meta(kQueue, notes);
    std::set<ChunkKey> dirty, expected;
    for (const ChunkMeta& note : notes) dirty.insert(note.key);
    for (auto& [place, chunk] : chunks_)
      if (std::exchange(chunk.changed, false)) expected.insert({kQueue, place.first, place.second});
    CHECK(dirty.size() == notes.size());
    CHECK(dirty == expected);
  }
  // Builds a new index from the metadata of the old one: only persistent messages remain.
  void restart() {
    if (!rng_.one_in(10)) return;
    ChunkIndex fresh;
    for (auto at = chunks_.begin(); at != chunks_.end();) {
      const ChunkKey key{kQueue, at->first.first, at->first.second};
      const ChunkMeta note = index_.meta(key);
      CHECK(note.last == at->second.last);
      CHECK(note.messages == at->second.messages);
      CHECK(note.body_bytes == 4 * note.messages);
      fresh.put(note);
      std::erase_if(at->second.remaining, [](const auto& one) { return !one.second; });
      at->second.stored = true;
      at->second.changed = false;
      if (!at->second.remaining.empty()) {
        ++at;
        continue;
      }
      erased_.insert(key);
      at = chunks_.erase(at);
    }
    index_ = std::move(fresh);
  }

  Rng rng_;
  ChunkIndex index_;
  std::map<ChunkId, ModelChunk> chunks_;
  std::multiset<ChunkKey> erased_;
};

}  // namespace

TEST_CASE("the index matches a model with a set per chunk" * doctest::test_suite("long")) {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    CheckedIndex checked(seed);
    INFO("seed " << seed);
    for (int step = 0; step < 60; ++step) {
      checked.step();
      checked.compare();
    }
  }
}

TEST_CASE("a chunk leaves the index with the last of its messages") {
  ChunkIndex index;
  index.put(chunk(0, {3, 4, 6}));
  index.mark_removed(0, 6);
  index.mark_removed(0, 6);
  index.mark_removed(0, 5);
  index.mark_removed(0, 3);
  CHECK(index.live_count(0, 3) == 1);
  CHECK(take_erased(index).empty());
  index.mark_removed(0, 4);
  CHECK(index.empty());
  CHECK(take_erased(index) == std::vector<ChunkKey>{{kQueue, 0, 3}});
}

TEST_CASE("the metadata of a chunk has a bit per position") {
  ChunkIndex index;
  ChunkWrite write = chunk(2, {3, 4, 6, 70});
  write.messages[1].message = message(false);
  write.messages[2].deadline = 1;
  index.put(write);
  index.mark_removed(2, 3);
  const ChunkMeta note = index.meta({kQueue, 2, 3});
  CHECK(note.earliest_deadline != kNever);
  REQUIRE(note.removed.size() == 2);
  // Removed messages, transient ones and positions without a message.
  CHECK(note.removed[0] == ~(std::uint64_t{1} << 3));
  CHECK(note.removed[1] == 0b111);
}

TEST_CASE("a chunk without persistent messages is erased after a restart") {
  ChunkWrite write = chunk(0, {1, 2});
  for (StoredMessage& one : write.messages) one.message = message(false);
  ChunkIndex before;
  before.put(write);
  ChunkIndex after;
  after.put(before.meta(write.key));
  CHECK(after.empty());
  CHECK(take_erased(after) == std::vector<ChunkKey>{write.key});
}

TEST_CASE("a chunk is stored until it is erased") {
  ChunkIndex index;
  index.put(chunk(0, {1}));
  CHECK_FALSE(index.is_stored(0, 1));
  index.mark_stored(1, 1);
  CHECK_FALSE(index.is_stored(0, 1));
  index.mark_stored(0, 1);
  CHECK(index.is_stored(0, 1));
  index.mark_removed(0, 1);
  index.mark_stored(0, 1);
  CHECK_FALSE(index.is_stored(0, 1));
}

TEST_CASE("a new chunk with the key of a removed one is not erased") {
  ChunkIndex index;
  index.put(chunk(0, {5, 6}));
  index.mark_removed(0, 5);
  index.mark_removed(0, 6);
  index.put(chunk(0, {5, 8}));
  CHECK(take_erased(index).empty());
  CHECK(index.find_holding(0, 8) == std::optional<Position>(5));
}

}  // namespace warren::chunk_index_test
