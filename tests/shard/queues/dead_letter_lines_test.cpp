#include "shard/queues/dead_letter_lines.hpp"

#include <doctest/doctest.h>

#include "shard/queues/dead_reads.hpp"
#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::dead_letter_lines_test {

using namespace warren::shard;
using broker::testing::message;

namespace {

DeadLetterLines::Dead dead_of(std::uint64_t queue, const broker::MessageRef& dead, VhostId vhost = VhostId(1)) {
  const auto source = std::make_shared<const DeadLetterSource>(DeadLetterSource{vhost, "q", {}});
  return {broker::DeadLetter{dead, QueueId(queue)}, vhost, source};
}

struct Lines {
  void add(std::uint64_t queue, const broker::MessageRef& dead, VhostId vhost = VhostId(1)) {
    lines.add(dead_of(queue, dead, vhost));
  }
  // Begins a step, and returns the routing key of the message that has its slow turn.
  std::string slow_turn() {
    lines.begin_step({});
    return std::string(lines.begin_slow_turn()->dead.message()->routing_key());
  }
  // Returns the sources of the letters of one step, each of which goes to this many queues.
  std::vector<std::uint64_t> step(const DeadLetterLines::Conditions& conditions, std::size_t targets = 1) {
    lines.begin_step(conditions);
    std::vector<std::uint64_t> sources;
    while (const auto dead = lines.take_next()) {
      sources.push_back(dead->queue().value);
      lines.pay(dead->message(), 0, targets);
    }
    lines.check_invariants();
    return sources;
  }

  DeadLetterLines lines;
};

using Sources = std::vector<std::uint64_t>;

}  // namespace

TEST_CASE_FIXTURE(Lines, "letters with the same large body leave in one step") {
  const broker::MessageRef large = message("large", 5 << 20);
  for (std::uint64_t queue = 1; queue <= 100; ++queue) add(queue, large);
  CHECK(step({}).size() == 100);
  CHECK_FALSE(lines.has_turns());
}

TEST_CASE_FIXTURE(Lines, "a letter pays for each of its queues, and the lines take turns") {
  for (const std::uint64_t queue : {1, 1, 1, 2}) add(queue, message("small", 1000));
  CHECK(step({.allowance_bytes = 100'000}, 50) == Sources{1, 2});
  CHECK_FALSE(lines.may_pass(dead_of(3, message("small", 1))));
  lines.begin_step({});
  CHECK(lines.may_pass(dead_of(3, message("small", 1))));
  CHECK_FALSE(lines.may_pass(dead_of(1, message("small", 1))));
  CHECK(step({}) == Sources{1, 1});
}

TEST_CASE_FIXTURE(Lines, "during a congestion only the queues with few dead messages continue") {
  add(1, message("heavy", 1 << 20));
  add(2, message("light", 100));
  CHECK(step({.is_congested = true}) == Sources{2});
  CHECK_FALSE(lines.has_turns());
  CHECK(step({}) == Sources{1});
  CHECK_FALSE(lines.has_line(QueueId(1)));
}

TEST_CASE_FIXTURE(Lines, "only dead letters that die again count towards the limit of cycles") {
  add(1, message("first", 100));
  CHECK_FALSE(lines.is_overflowing(VhostId(1), 0));
  add(1, message("again", 100, {.recent_deaths = 1}));
  CHECK(lines.is_overflowing(VhostId(1), 100));
  step({});
  CHECK_FALSE(lines.is_overflowing(VhostId(1), 0));
}

TEST_CASE_FIXTURE(Lines, "the cycles of one vhost cost no other one its dead letters") {
  for (int i = 0; i < 10; ++i) add(1, message("again", 100, {.recent_deaths = 1}), VhostId(1));
  add(2, message("retry", 100, {.recent_deaths = 1}), VhostId(2));
  CHECK(lines.is_overflowing(VhostId(1), 1000));
  CHECK_FALSE(lines.is_overflowing(VhostId(2), 1000));
  CHECK_FALSE(lines.is_overflowing(VhostId(3), 1000));
}

TEST_CASE_FIXTURE(Lines, "a slow route delays only its own queue, and the slow ones of its vhost") {
  lines.put_back(dead_of(1, message("first")));
  lines.put_back(dead_of(2, message("second")));
  lines.put_back(dead_of(3, message("other vhost"), VhostId(2)));
  for (const std::uint64_t queue : {1, 4}) add(queue, message("later"));
  CHECK(step({}) == Sources{4});
  CHECK(slow_turn() == "first");
  CHECK_FALSE(lines.has_work());
  CHECK(slow_turn() == "other vhost");
  lines.end_slow_route();
  CHECK(slow_turn() == "first");
  lines.end_slow_route();
  CHECK(step({}) == Sources{1});
  CHECK(slow_turn() == "second");
}

TEST_CASE_FIXTURE(Lines, "slow lines give up their newest letters beyond a limit, but none that a queue keeps") {
  lines.put_back(dead_of(1, message("begun", 1000)));
  add(1, message("waiting", 1000));
  lines.add({broker::Delivery{message("kept"), {QueueId(1), Epoch(1)}, 1, {}, {}, false}, VhostId(1), nullptr});
  lines.put_back(dead_of(2, message("newest", 1000)));
  CHECK(slow_turn() == "begun");
  CHECK(lines.take_slow_surplus(10'000).empty());
  CHECK(lines.take_slow_surplus(3000).size() == 1);
  CHECK_FALSE(lines.has_line(QueueId(2)));
  CHECK(lines.take_slow_surplus(0).size() == 1);
  lines.end_slow_route();
  CHECK(lines.take_next()->message()->routing_key() == "kept");
  CHECK(step({}).empty());
}

TEST_CASE_FIXTURE(Lines, "a line is held while its own target is busy, and the other lines continue") {
  const DeadLetterLines::Conditions busy{.is_busy = [](QueueId target) { return target == QueueId(9); }};
  for (const std::uint64_t queue : {1, 1, 2}) add(queue, message("heavy", 100'000));
  lines.begin_step(busy);
  const DeadLetterLines::Dead first = *lines.take_next();
  CHECK(lines.busy_targets_for(first) != nullptr);
  CHECK(lines.busy_targets_for(dead_of(3, message("light", 100))) == nullptr);
  lines.hold(first, QueueId(9));
  add(1, message("later", 100));
  CHECK(step(busy) == Sources{2});
  CHECK_FALSE(lines.has_turns());
  CHECK(step({}) == Sources{1, 1, 1});
}

TEST_CASE_FIXTURE(Lines, "the lines are full only for the vhost that has filled them") {
  const broker::MessageRef large = message("large", 4 << 20);
  for (std::uint64_t queue = 1; queue <= 16; ++queue) add(queue, large);
  add(17, large, VhostId(2));
  CHECK(lines.is_full(VhostId(1)));
  CHECK_FALSE(lines.is_full(VhostId(2)));
}

TEST_CASE("only a few queues read for their dead messages at a time, and none overtakes those that wait") {
  DeadReads reads;
  for (std::uint64_t queue = 1; queue <= 100; ++queue) reads.request_turn(QueueId(queue));
  while (const std::optional<QueueId> queue = reads.take_turn()) reads.begin_read(*queue);
  reads.end_read(QueueId(1));
  reads.request_turn(QueueId(1));
  CHECK(reads.take_turn() == QueueId(DeadReads::kReadingQueuesMax + 1));
}

}  // namespace warren::dead_letter_lines_test
