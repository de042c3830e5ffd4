// Checks that the simulators are deterministic: a seed always gives the same event log.
#include <doctest/doctest.h>

#include "tests/sim/cluster/world.hpp"
#include "tests/sim/workloads/run.hpp"

namespace warren::same_story_test {

using namespace warren::sim;

TEST_CASE("the same seed gives the same event log, byte for byte" * doctest::test_suite("long")) {
  for (const Mix& mix : mixes())
    for (std::uint64_t seed = 1; seed <= 3; ++seed) {
      const Outcome first = run(seed, mix, true);
      const Outcome second = run(seed, mix, true);
      CHECK(first.story.size() > 1000);
      CHECK((first.story == second.story));
      CHECK(first.violations.empty());
    }
}

TEST_CASE("the same seed gives the same event log of a cluster" * doctest::test_suite("long")) {
  for (const sim::multi_node::Mix mix : {sim::multi_node::Mix::definitions, sim::multi_node::Mix::mirrors})
    for (std::uint64_t seed = 1; seed <= 2; ++seed) {
      const sim::multi_node::Outcome first = sim::multi_node::World(seed, mix, true).run();
      CHECK(first.story.size() > 1000);
      CHECK((first.story == sim::multi_node::World(seed, mix, true).run().story));
      CHECK(first.violations.empty());
    }
}

TEST_CASE("another seed gives another event log") {
  CHECK((run(1, mixes().front(), true).story != run(2, mixes().front(), true).story));
}

}  // namespace warren::same_story_test
