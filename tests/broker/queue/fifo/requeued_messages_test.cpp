#include "broker/queue/fifo/requeued_messages.hpp"

#include <doctest/doctest.h>

#include <map>
#include <set>

#include "base/rng.hpp"
#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::requeued_test {

using namespace warren::broker;
using namespace warren::broker::testing;

namespace {

constexpr std::size_t kBodyBytes = 40;

RequeuedMessages::Entry entry_in_memory(Position position) { return {{message("k", kBodyBytes), position, 1, kNever}}; }
RequeuedMessages::Entry paged_out_entry(Position position) { return {{{}, position, 1, kNever}, kBodyBytes}; }

std::vector<Position> take_requests(RequeuedMessages& requeued, std::size_t bytes) {
  std::vector<Position> chunks;
  requeued.read_ahead(
      requeued.front_end(bytes), [](Position position) { return position / 10 * 10; },
      [&](Position chunk) { chunks.push_back(chunk); });
  return chunks;
}

// Loads the chunk of ten positions without the damaged ones. Returns the number of lost messages.
std::size_t load(RequeuedMessages& requeued, Position chunk, const std::set<Position>& damaged = {}) {
  std::map<Position, QueuedMessage> messages;
  for (Position position = chunk; position < chunk + 10; ++position)
    if (!damaged.contains(position)) messages[position] = entry_in_memory(position).queued;
  std::size_t lost = 0;
  requeued.on_chunk_loaded(
      chunk, chunk + 9,
      [&](Position position) {
        const auto found = messages.find(position);
        return found == messages.end() ? nullptr : &found->second;
      },
      [&](const RequeuedMessages::Entry&) { ++lost; });
  return lost;
}

}  // namespace

TEST_CASE("requeued messages leave in the order of their positions, whether paged out before or not") {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    INFO("seed " << seed);
    Rng rng(seed);
    RequeuedMessages requeued;
    std::set<Position> expected;
    for (int step = 0; step < 200; ++step) {
      const Position position = 1 + rng.below(300);
      const std::uint64_t die = rng.below(10);
      if (die < 5 && expected.insert(position).second) {
        requeued.insert(rng.one_in(2) ? paged_out_entry(position) : entry_in_memory(position));
      } else if (die < 7) {
        requeued.page_out(position, position + rng.below(100), [](const QueuedMessage&) { return true; });
      } else if (die < 9 && !requeued.empty()) {
        for (const Position chunk : take_requests(requeued, rng.below(1000))) REQUIRE(load(requeued, chunk) == 0);
        REQUIRE(requeued.head().queued.message.get() != nullptr);
        REQUIRE(requeued.pop().queued.position == *expected.begin());
        expected.erase(expected.begin());
      }
      std::size_t bytes = 0;
      requeued.for_each_in_memory([&](const QueuedMessage& queued) { bytes += queued.message->footprint_bytes(); });
      REQUIRE(requeued.in_memory().bytes == bytes);
      REQUIRE(requeued.empty() == expected.empty());
    }
    std::set<Position> all;
    requeued.for_each_in_memory([&](const QueuedMessage& queued) { all.insert(Position{queued.position}); });
    requeued.for_each_paged([&](Position position) { all.insert(position); });
    REQUIRE(all == expected);
  }
}

TEST_CASE("messages behind the front are paged out, the last ones first") {
  RequeuedMessages requeued;
  for (Position position = 1; position <= 100; ++position) requeued.insert(entry_in_memory(position));
  const std::size_t each = requeued.in_memory().bytes / 100;
  const Position front_end = requeued.front_end(10 * each);
  CHECK(front_end == 10);
  const RequeuedMessages::Span last = requeued.last_in_memory(front_end, 1000, 20 * each, 1000);
  CHECK(last.first == 81);
  CHECK(last.last == 100);
  const RequeuedMessages::Span narrow = requeued.last_in_memory(front_end, 81, 20 * each, 5);
  CHECK(narrow.first == 76);
  CHECK(narrow.last == 80);
  CHECK(requeued.page_out(2, 100, [](const QueuedMessage&) { return true; }) == 99 * each);
  CHECK(requeued.head().queued.message.get() != nullptr);
  CHECK(requeued.last_in_memory(front_end, 1000, 20 * each, 1000).empty());
}

TEST_CASE("a chunk is requested once, and messages that it does not have are lost") {
  RequeuedMessages requeued;
  for (const Position position : {11, 12, 13, 25}) requeued.insert(paged_out_entry(position));
  CHECK(take_requests(requeued, 1 << 20) == std::vector<Position>{10, 20});
  CHECK(take_requests(requeued, 1 << 20).empty());
  CHECK(load(requeued, 10, {12}) == 1);
  CHECK(requeued.pop().queued.position == 11);
  CHECK(requeued.pop().queued.position == 13);
  CHECK(requeued.head().queued.message.get() == nullptr);
}

}  // namespace warren::requeued_test
