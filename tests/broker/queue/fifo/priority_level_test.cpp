#include "broker/queue/fifo/priority_level.hpp"

#include <doctest/doctest.h>

#include <map>
#include <set>
#include <string>

#include "base/rng.hpp"
#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::priority_level_test {

using namespace warren::broker;
using namespace warren::broker::testing;

namespace {

constexpr std::size_t kBodyBytes = 50;

MessageRef message_at(Position position) { return message("m" + std::to_string(position), kBodyBytes); }

// Requeued messages are not paged out in this test.
Position first_of_chunk(Position) { return 0; }

// Copies the position, because a reference cannot bind to the bit field.
Position position_of(const QueuedMessage& queued) { return queued.position; }

// A level with its store, and a set of positions that it must match.
class CheckedLevel {
 public:
  explicit CheckedLevel(std::uint64_t seed) : rng_(seed) {}

  void step() {
    const std::uint64_t die = rng_.below(20);
    if (die < 6) return push();
    if (die < 10) return pop();
    if (die < 11) return requeue();
    if (die < 14) return page_out();
    if (die < 16) return write();
    if (die < 18) return read_ahead(rng_.below(2000));
    if (die < 19) return load();
    if (rng_.one_in(200)) clear();
  }

  void compare() {
    REQUIRE(priority_.size() == ready_.size());
    REQUIRE(priority_.empty() == ready_.empty());
    std::size_t bytes = 0;
    std::set<Position> hot;
    priority_.for_each_hot([&](const QueuedMessage& queued) {
      bytes += queued.message->footprint_bytes();
      CHECK(ready_.contains(position_of(queued)));
      CHECK(hot.insert(position_of(queued)).second);
    });
    REQUIRE(priority_.in_memory().bytes == bytes);
    if (priority_.available()) {
      REQUIRE(position_of(priority_.head()) == *ready_.begin());
      CHECK(priority_.head().message->routing_key() == "m" + std::to_string(*ready_.begin()));
      CHECK(priority_.next_deadline() == priority_.head().deadline);
    }
  }

  // Loads and pops everything in order.
  void drain() {
    while (!priority_.empty()) {
      if (priority_.available()) {
        pop();
      } else {
        write_all();
        read_ahead(1);
        REQUIRE_FALSE(requested_.empty());
        load();
      }
      compare();
    }
  }

  // Removes messages from stored chunks.
  void damage_chunk() {
    for (auto& [chunk, positions] : store_)
      for (const Position position : std::set<Position>(positions))
        if (rng_.one_in(4)) positions.erase(position);
  }

 private:
  void push() {
    ready_.insert(next_position_);
    priority_.push({message_at(next_position_), next_position_, 0, kNever});
    next_position_ += 1 + rng_.below(3);
  }
  void pop() {
    if (!priority_.available()) return;
    QueuedMessage queued = priority_.pop();
    REQUIRE(position_of(queued) == *ready_.begin());
    ready_.erase(ready_.begin());
    if (rng_.one_in(3)) unacked_.push_back(std::move(queued));
  }
  void requeue() {
    if (unacked_.empty()) return;
    std::swap(unacked_[rng_.below(unacked_.size())], unacked_.back());
    ready_.insert(unacked_.back().position);
    priority_.requeue({std::move(unacked_.back())});
    unacked_.pop_back();
  }

  // Works like the queue: messages that are in a chunk already form a range of that chunk.
  void page_out() {
    std::vector<QueuedMessage> batch = priority_.take_coldest(100 + rng_.below(1000), rng_.below(500));
    std::vector<ColdRange> runs;
    for (QueuedMessage& queued : batch) {
      const auto lies = chunk_of_.find(queued.position);
      const Position chunk = lies != chunk_of_.end() ? lies->second : 0;
      const bool more = !runs.empty() && (chunk != 0 ? runs.back().chunk == chunk : open_chunk_ == runs.back().chunk);
      if (!more) {
        runs.emplace_back();
        runs.back().first = queued.position;
        runs.back().chunk = chunk != 0 ? chunk : queued.position;
        open_chunk_ = chunk != 0 ? 0 : queued.position;
        runs.back().state =
            chunk != 0 && !unwritten_.contains(chunk) ? ColdRange::State::paged_out : ColdRange::State::in_memory;
        if (chunk == 0) unwritten_.insert(queued.position);
      }
      ColdRange& run = runs.back();
      store_[run.chunk].insert(queued.position);
      chunk_of_[queued.position] = run.chunk;
      run.last = queued.position;
      ++run.count;
      run.body_bytes += kBodyBytes;
      if (run.state == ColdRange::State::in_memory) run.messages.push_back(std::move(queued));
    }
    open_chunk_ = 0;
    priority_.insert_cold(std::move(runs));
  }
  void write() {
    if (unwritten_.empty()) return;
    const Position chunk = *unwritten_.begin();
    unwritten_.erase(unwritten_.begin());
    priority_.on_chunk_written(chunk);
  }
  void write_all() {
    while (!unwritten_.empty()) write();
  }
  void read_ahead(std::size_t bytes) {
    priority_.read_ahead(0, bytes, first_of_chunk, [this](Position chunk) {
      CHECK_FALSE(unwritten_.contains(chunk));
      REQUIRE(requested_.insert(chunk).second);
    });
  }
  void load() {
    if (requested_.empty()) return;
    auto one = requested_.begin();
    std::advance(one, rng_.below(requested_.size()));
    const Position chunk = *one;
    requested_.erase(one);
    std::vector<QueuedMessage> messages;
    for (const Position position : store_[chunk]) messages.push_back({message_at(position), position, 0, kNever});
    std::uint32_t gone = 0;
    for (std::size_t i = 0; i < priority_.cold().size(); ++i) {
      const ColdRange& run = priority_.cold()[i];
      if (run.chunk != chunk || run.state != ColdRange::State::loading) continue;
      gone += static_cast<std::uint32_t>(std::erase_if(ready_, [&](Position position) {
        return position >= run.first && position <= run.last && !store_[chunk].contains(position);
      }));
    }
    const PriorityLevel::MissingMessages lost =
        priority_.on_chunk_loaded(chunk, store_[chunk].empty() ? 0 : *store_[chunk].rbegin(), std::move(messages));
    CHECK(lost.messages == gone);
    CHECK(lost.body_bytes == gone * kBodyBytes);
  }
  void clear() {
    priority_.clear();
    ready_.clear();
  }

  Rng rng_;
  PriorityLevel priority_;
  std::set<Position> ready_;
  std::vector<QueuedMessage> unacked_;
  std::map<Position, std::set<Position>> store_;  // chunks
  std::map<Position, Position> chunk_of_;
  std::set<Position> unwritten_;
  std::set<Position> requested_;
  Position next_position_ = 1;
  Position open_chunk_ = 0;  // the chunk that page_out is filling
};

ColdRange cold_range(Position first, Position last) {
  ColdRange run;
  run.chunk = run.first = first;
  run.last = last;
  run.count = static_cast<std::uint32_t>(last - first + 1);
  run.body_bytes = run.count * kBodyBytes;
  return run;
}

std::vector<QueuedMessage> messages(Position first, Position last) {
  std::vector<QueuedMessage> all;
  for (Position position = first; position <= last; ++position)
    all.push_back({message_at(position), position, 0, kNever});
  return all;
}

std::vector<Position> take_requests(PriorityLevel& priority, std::size_t bytes) {
  std::vector<Position> chunks;
  priority.read_ahead(0, bytes, first_of_chunk, [&](Position chunk) { chunks.push_back(chunk); });
  return chunks;
}

using Positions = std::vector<Position>;

}  // namespace

TEST_CASE("messages keep their order however they move between memory and store" * doctest::test_suite("long")) {
  for (std::uint64_t seed = 1; seed <= 1500; ++seed) {
    CheckedLevel levels(seed);
    INFO("seed " << seed);
    for (int step = 0; step < 150; ++step) {
      levels.step();
      levels.compare();
    }
    levels.drain();
  }
}

TEST_CASE("messages that are missing in a corrupt chunk are counted as lost, and the rest keeps its order" *
          doctest::test_suite("long")) {
  for (std::uint64_t seed = 1; seed <= 500; ++seed) {
    CheckedLevel levels(seed);
    INFO("seed " << seed);
    for (int step = 0; step < 150; ++step) {
      levels.step();
      if (step % 40 == 39) levels.damage_chunk();
      levels.compare();
    }
    levels.drain();
  }
}

TEST_CASE("recovered ranges are loaded in order, and no chunk twice") {
  PriorityLevel priority;
  priority.restore_cold({cold_range(1, 2), cold_range(3, 4), cold_range(7, 9)});
  priority.push({message_at(10), 10, 0, kNever});
  CHECK(priority.size() == 8);
  CHECK_FALSE(priority.available());
  CHECK(take_requests(priority, 1) == Positions{1});
  CHECK(take_requests(priority, 1).empty());
  CHECK(take_requests(priority, 1 << 20) == Positions{3, 7});
  CHECK(priority.on_chunk_loaded(3, 4, messages(3, 4)).messages == 0);
  CHECK_FALSE(priority.available());
  CHECK(priority.on_chunk_loaded(1, 2, messages(1, 2)).messages == 0);
  for (Position position = 1; position <= 4; ++position) CHECK(position_of(priority.pop()) == position);
  CHECK_FALSE(priority.available());
  CHECK(priority.on_chunk_loaded(7, 9, {}).messages == 3);
  CHECK(position_of(priority.pop()) == 10);
  CHECK(priority.empty());
}

TEST_CASE("a chunk with two ranges is requested once") {
  PriorityLevel priority;
  ColdRange first = cold_range(1, 2), second = cold_range(5, 6);
  second.chunk = 1;
  priority.restore_cold({first, second});
  CHECK(take_requests(priority, 1 << 20) == Positions{1});
  CHECK(priority.on_chunk_loaded(1, 6, messages(1, 6)).messages == 0);
  for (const Position position : {1u, 2u, 5u, 6u}) CHECK(position_of(priority.pop()) == position);
}

TEST_CASE("a part of the front stays in memory, and small tails are not paged out") {
  PriorityLevel priority;
  for (Position position = 1; position <= 10; ++position) priority.push({message_at(position), position, 0, kNever});
  const std::size_t each = priority.in_memory().bytes / 10;
  CHECK(priority.take_coldest(1 << 20, 3 * each).size() == 7);
  CHECK(priority.take_coldest(1 << 20, 0).size() == 2);
  CHECK(priority.take_coldest(1 << 20, 0).empty());
  CHECK(priority.in_memory().bytes == each);
}

TEST_CASE("a deadline in a chunk is known to be hidden") {
  PriorityLevel priority;
  ColdRange run = cold_range(1, 1);
  run.has_deadlines = true;
  priority.restore_cold({run});
  CHECK(priority.hides_deadline());
  CHECK(priority.next_deadline() == kNever);
  take_requests(priority, 1);
  priority.on_chunk_loaded(1, 1, {{message_at(1), 1, 0, 77}});
  CHECK_FALSE(priority.hides_deadline());
  CHECK(priority.next_deadline() == 77);
}

TEST_CASE("a chunk that is written keeps no memory for its messages") {
  PriorityLevel priority;
  priority.push({message_at(1), 1, 0, kNever});
  ColdRange run = cold_range(2, 400);
  run.messages = messages(2, 400);
  run.state = ColdRange::State::in_memory;
  priority.insert_cold({run});
  priority.on_chunk_written(2);
  REQUIRE(priority.cold().size() == 1);
  CHECK(priority.cold().front().state == ColdRange::State::paged_out);
  CHECK(priority.cold().front().messages.capacity() == 0);
}

}  // namespace warren::priority_level_test
