#include "shard/events/mirror_events.hpp"

#include <doctest/doctest.h>

#include "broker/queue/storage/contents.hpp"
#include "tests/broker/catalog/assignment/mirrored_world.hpp"

namespace warren::shard {
namespace {

using Lines = std::vector<std::string>;

Lines lines(const broker::MirroredCatalogFixture& world, std::vector<broker::Change> changes) {
  Lines lines = mirror_log_lines(world.catalog(), {std::move(changes)});
  for (std::string& line : lines) {
    constexpr std::string_view kQueue = "Mirrored queue 'q' in vhost '/': ";
    if (line.starts_with(kQueue)) line.erase(0, kQueue.size());
  }
  return lines;
}

}  // namespace

TEST_CASE("added and removed mirrors cause events, as do changes of the in-sync set") {
  broker::MirroredCatalogFixture world("ab");
  world.declare("q", 'a');
  CHECK(lines(world, world.mirror_to_all()) == Lines{"mirror on node b added"});
  CHECK(lines(world, world.set_in_sync("q", 'b')) == Lines{"mirror on node b joined the in-sync set"});
  CHECK(lines(world, world.set_in_sync("q", 'b', false)) == Lines{"mirror on node b left the in-sync set"});
  CHECK(lines(world, world.clear_policy()) == Lines{"Queue 'q' in vhost '/': mirror on node b removed"});
}

TEST_CASE("a new owner causes an event, as does the former owner that becomes a mirror") {
  broker::MirroredCatalogFixture world("ab");
  world.mirror_to_all();
  world.declare("q", 'a');
  CHECK(lines(world, world.transfer_owner("q", 'b')) ==
        Lines{"node b is the new owner", "mirror on node a added", "mirror on node a joined the in-sync set"});
}

TEST_CASE("the log does not claim that a node which is down has received a mirror") {
  broker::MirroredCatalogFixture world("ab");
  world.declare("q", 'a');
  const std::vector<broker::Change> changes = world.mirror_to_all();
  world.mark_down('b');
  const Lines logged = lines(world, changes);
  CHECK(std::ranges::count(logged, "mirror on node b added") == 0);
}

TEST_CASE("a synchronisation requested by an operator causes events at its start and end") {
  broker::MirroredCatalogFixture world("ab");
  world.declare("q", 'a');
  world.mirror_to_all();
  const auto fill = [&](bool on) { return lines(world, world.apply(broker::SyncMirrors{world.queue_id("q"), on})); };
  CHECK(fill(true) == Lines{"synchronisation started by an operator"});
  CHECK(fill(true).empty());
  CHECK(fill(false) == Lines{"synchronisation cancelled"});
  fill(true);
  CHECK(lines(world, world.set_in_sync("q", 'b')) ==
        Lines{"mirror on node b joined the in-sync set", "synchronisation finished: all mirrors are in sync"});
}

TEST_CASE("the failure of a node with very many queues does not flood the log") {
  broker::MirroredCatalogFixture world("ab");
  world.mirror_to_all();
  for (int i = 0; i < 60; ++i) world.declare("q" + std::to_string(i), 'a');
  const Lines log_lines = lines(world, world.mark_down('b'));
  REQUIRE(log_lines.size() == 51);
  CHECK(log_lines.back() == "Mirrored queues: 10 more changes caused by the same command");
}

TEST_CASE("changes that affect no mirrors cause no event") {
  broker::MirroredCatalogFixture world("a");
  CHECK(lines(world, world.declare("q", 'a')).empty());
}

TEST_CASE("another node that goes up or down causes log lines about it and its mirrored queues") {
  broker::MirroredCatalogFixture world("ab");
  world.mirror_to_all();
  world.declare("q", 'a');
  world.set_in_sync("q", 'b');
  const broker::CatalogChanges applied{world.mark_down('a')};
  const NodeId a = world.catalog().find_node("a")->id;
  const LogLines lines = change_log_lines(world.catalog(), applied, NodeId());
  REQUIRE(lines.size() > 1);
  CHECK(lines.front().text == "rabbit on node a down");
  CHECK(lines.back().category == LogCategory::mirroring);
  CHECK(change_log_lines(world.catalog(), applied, a).size() == lines.size() - 1);
}

TEST_CASE("a new epoch is logged as a warning near the last one, and as an error beyond it") {
  constexpr Epoch kLast = broker::kLastEpochWithPositions;
  const auto first_line = [](Epoch reported) {
    broker::MirroredCatalogFixture world("ab");
    world.mirror_to_all();
    world.declare("q", 'a');
    const broker::CatalogChanges applied{world.apply(broker::NodeUp{NodeId(1), 99, "h", 1, reported})};
    return change_log_lines(world.catalog(), applied, NodeId(1)).front();
  };
  CHECK(first_line(Epoch(kLast.value / 2)).category != LogCategory::queue);
  CHECK(first_line(Epoch(kLast.value - 3 * broker::kEpochStride)).text.find("2 ownership changes remain") !=
        std::string::npos);
  CHECK(first_line(kLast).level == LogLevel::error);
}

}  // namespace warren::shard
