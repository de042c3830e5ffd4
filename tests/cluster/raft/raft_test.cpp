#include "cluster/raft/raft.hpp"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

#include "cluster/raft/limits.hpp"
#include "tests/cluster/raft/group.hpp"
#include "tests/cluster/raft/sim/world.hpp"
#include "tests/cluster/raft/transcript.hpp"
#include "tests/source_directory.hpp"

namespace warren::raft_test {

using namespace warren::raft;

TEST_CASE("groups behave as their transcripts say") {
  int transcripts = 0;
  for (const auto& entry : std::filesystem::directory_iterator(warren::source_path("tests/scenarios/raft"))) {
    if (entry.path().extension() != ".txt") continue;
    ++transcripts;
    std::ifstream file(entry.path());
    std::ostringstream text;
    text << file.rdbuf();
    INFO(entry.path().filename().string());
    CHECK(testing::rerun_transcript(text.str()) == text.str());
  }
  CHECK(transcripts > 4);
}

TEST_CASE("a member whose disk hangs learns the committed entries of a new leader, up to a limit") {
  testing::RaftGroup group({kDisc, kDisc, kDisc});
  // Member 3 gets every message, but completes no write.
  const auto run_with_hung_member = [&] {
    do {
      for (const int id : {1, 2}) group.complete_writes(id);
      const testing::InFlightMessage* next = group.in_flight().empty() ? nullptr : &group.in_flight().front();
      if (next != nullptr) group.deliver(static_cast<int>(next->from.value), static_cast<int>(next->to.value));
    } while (!group.in_flight().empty() || !group.node(1).pending_writes.empty() ||
             !group.node(2).pending_writes.empty());
  };
  group.campaign(1);
  run_with_hung_member();
  REQUIRE(group.status(1).role == Role::leader);

  const std::string command(limits::kBytesBeyondWindowMax / 4, 'x');
  for (std::size_t count = 1; count <= 6; ++count) {
    group.propose(1, EntryType::command, command);
    run_with_hung_member();
    CHECK(group.applied(2).size() == count);
    CHECK(group.applied(3).size() == std::min<std::size_t>(count, 4));
  }
  group.run_until_idle();
  CHECK(group.applied(3).size() == 6);
}

TEST_CASE("a member does not follow a leader that an old snapshot of a disk has elected, and reports that") {
  testing::RaftGroup group({kDisc, kDisc, kDisc});
  REQUIRE(group.elect(1));
  const sim::Disk old_snapshot = group.node(1).disk;
  group.isolate(2);
  group.propose(1, EntryType::command, "forgotten");
  group.run(500);
  REQUIRE(group.applied(3) == std::vector<std::string>{"forgotten"});

  group.crash(1);
  group.node(1).disk = old_snapshot;
  group.isolate(3);
  group.reconnect(2);
  group.start(1);
  group.run(10'000);
  const int leader = group.status(1).role == Role::leader ? 1 : 2;
  group.propose(leader, EntryType::command, "new");
  group.reconnect(3);
  group.run(3000);
  CHECK(group.status(3).has_diverged);
  CHECK(group.applied(3) == std::vector<std::string>{"forgotten"});
  CHECK(group.applied(2) == std::vector<std::string>{"new"});
  CHECK_FALSE(group.status(2).has_diverged);
}

TEST_CASE("a wrong transcript is detected") {
  const std::string_view right = "group disc\nelect 1\n  leads\n";
  CHECK(testing::rerun_transcript(right) == right);
  CHECK(testing::rerun_transcript("group disc\nelect 1\n  does not lead\n") == right);
  CHECK(testing::rerun_transcript("group disc\nelekt 1\n") == "group disc\nelekt 1\n  not understood\n");
}

TEST_CASE("a hundred seeds break no invariant, and every group recovers" * doctest::test_suite("long")) {
  int lost = 0;
  std::size_t definitions = 0;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    const sim::SimulationResult outcome = sim::Simulation(seed).run();
    INFO(seed);
    CHECK(outcome.violation == "");
    lost += outcome.lost_majority ? 1 : 0;
    definitions += outcome.definitions;
  }
  CHECK(lost < 20);
  CHECK(definitions > 2000);
}

TEST_CASE("the same seed produces the same run") {
  const sim::SimulationResult first = sim::Simulation(11).run();
  const sim::SimulationResult second = sim::Simulation(11).run();
  CHECK(first.log == second.log);
  CHECK(first.committed == second.committed);
  CHECK(first.log.size() > 5);
}

}  // namespace warren::raft_test
