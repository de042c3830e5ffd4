// raft-sim [--seed S] [--seeds N]: runs the seeds one after another, prints failures, and exits with 1 if there are
// any.
#include <fmt/core.h>

#include <cstdlib>
#include <map>
#include <string>
#include <string_view>

#include "tests/cluster/raft/sim/world.hpp"

int main(int count, char** words) {
  std::uint64_t first = 1;
  std::uint64_t seeds = 1000;
  for (int i = 1; i + 1 < count; i += 2) {
    const std::string_view name = words[i];
    (name == "--seed" ? first : seeds) = std::strtoull(words[i + 1], nullptr, 10);
    if (name == "--seed") seeds = 1;
  }
  std::map<std::string, long> counts;
  int failed = 0;
  for (std::uint64_t seed = first; seed < first + seeds && failed < 10; ++seed) {
    using namespace warren::raft::sim;
    const SimulationResult outcome = Simulation(seed).run();
    for (const auto& [what, times] : outcome.event_counts) counts[what] += times;
    counts["majority lost for good"] += outcome.lost_majority;
    counts["definitions accepted"] += static_cast<long>(outcome.definitions);
    counts["entries committed"] += static_cast<long>(outcome.committed);
    if (outcome.violation.empty()) continue;
    if (seeds == 1)
      for (const std::string& line : outcome.log) fmt::print("{}\n", line);
    fmt::print("seed {}: {}\n", seed, outcome.violation);
    ++failed;
  }
  for (const auto& [what, times] : counts) fmt::print("{:<26}{}\n", what, times);
  fmt::print("{} seeds, {} failed\n", seeds, failed);
  return failed == 0 ? 0 : 1;
}
