#include "broker/queue/removal_recorder.hpp"

#include <doctest/doctest.h>

#include <fstream>
#include <string>
#include <vector>

#include "tests/broker/session/surroundings.hpp"
#include "tests/source_directory.hpp"

namespace warren::removal_recorder_test {

using namespace warren::broker;

namespace {

struct RecorderFixture : session::testing::SessionFixture {
  // Returns the lines of a step at that time.
  std::vector<std::string> lines_at(Instant time) {
    LogLines lines;
    removals.end_step(time, lines);
    std::vector<std::string> texts;
    for (const LogLine& line : lines) texts.push_back(line.text);
    return texts;
  }

  RemovalRecorder removals{catalog};
};

}  // namespace

TEST_CASE("the page about lost messages has a row for each reason of a removal, and no other one") {
  std::vector<std::string> rows;
  std::ifstream page(warren::source_path("docs/reference/message-loss.md"));
  for (std::string line; std::getline(page, line);)
    if (line.starts_with("| `")) rows.push_back(line.substr(3, line.find('`', 3) - 3));
  REQUIRE(rows.size() == kRemovalReasons);
  for (std::size_t i = 0; i < kRemovalReasons; ++i) CHECK(rows[i] == name_of(static_cast<RemovalReason>(i)));
}

TEST_CASE("a removal that a user has asked for is counted, and not logged") {
  RecorderFixture world;
  world.removals.record(RemovalReason::purged, world.declare_queue("q").id, 3);
  CHECK(world.removals.counts()[RemovalReason::purged] == 3);
  CHECK(world.lines_at(0).empty());
  CHECK(world.removals.deadline() == kNever);
}

TEST_CASE("other removals are logged at once, then summed up once a minute, and forgotten later") {
  RecorderFixture world;
  const QueueId queue = world.declare_queue("q").id;
  world.removals.record(RemovalReason::damaged, queue, 2);
  CHECK(world.lines_at(0).at(0) ==
        "damaged: queue 'q' in vhost '/' has lost 2 messages, because they are damaged on disk");
  for (Instant time = 1; time <= 5; ++time) {
    world.removals.record(RemovalReason::damaged, queue);
    CHECK(world.lines_at(time).empty());
  }
  world.apply(DeleteQueue{queue});
  CHECK(world.removals.deadline() == RemovalRecorder::kLineInterval_ms);
  CHECK(world.lines_at(world.removals.deadline()).at(0).starts_with("damaged: queue 'q' in vhost '/' has lost 5 "));
  CHECK(world.lines_at(world.removals.deadline()).empty());
  CHECK(world.removals.incidents().empty());
  CHECK(world.removals.deadline() == kNever);
  CHECK(world.removals.counts()[RemovalReason::damaged] == 7);
}

TEST_CASE("many queues with the same reason share a line, and hide no other reason") {
  RecorderFixture world;
  for (int i = 0; i < 30; ++i)
    world.removals.record(RemovalReason::dead_letter_cycle, world.declare_queue("q" + std::to_string(i)).id);
  world.removals.record(RemovalReason::damaged, world.declare_queue("last").id);
  const std::vector<std::string> lines = world.lines_at(0);
  REQUIRE(lines.size() == RemovalRecorder::kQueuesPerReasonMax + 2);
  CHECK(lines[RemovalRecorder::kQueuesPerReasonMax].starts_with(
      "dead_letter_cycle: the group of remaining queues has lost 20 "));
  CHECK(lines.back().starts_with("damaged: queue 'last'"));
}

}  // namespace warren::removal_recorder_test
