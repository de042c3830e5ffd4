#include "tests/sim/workloads/run.hpp"

#include <utility>

#include "base/pool.hpp"
#include "base/table_hash.hpp"
#include "tests/sim/abort_report.hpp"
#include "tests/sim/workloads/simulation.hpp"

namespace warren::sim {

Outcome run(std::uint64_t seed, const Mix& mix, bool with_story) {
  set_table_hash_key({seed, 0});
  SimContext sim(with_story);
  const AbortReport abort_report(seed, sim);
  Outcome outcome;
  const std::int64_t pool_before = pool::live_bytes();
  {
    Simulation simulation(sim, seed, mix);
    simulation.run();
    outcome.events = simulation.events();
    // The shards still exist: they would never free the memory that they hold now.
    if (!sim.failed() && pool::live_bytes() != pool_before)
      sim.fail("memory is freed", "{} bytes are left when all is deleted", pool::live_bytes() - pool_before);
  }
  outcome.violations = sim.violations();
  outcome.story = sim.story();
  outcome.marks = sim.marks;
  return outcome;
}

}  // namespace warren::sim
