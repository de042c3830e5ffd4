#include "cluster/raft/raft.hpp"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

#include "tests/cluster/raft/sim/world.hpp"
#include "tests/cluster/raft/transcript.hpp"

namespace warren::raft_test {

using namespace warren::raft;

TEST_CASE("groups behave as their transcripts say") {
  int transcripts = 0;
  for (const auto& entry : std::filesystem::directory_iterator(WARREN_SOURCE_DIR "/tests/scenarios/raft")) {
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
