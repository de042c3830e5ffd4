// The input and the result of a run.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "tests/sim/sim_context.hpp"

namespace warren::sim::multi_node {

// The main subject of the workload.
// `failovers` is `mirrors` with the scenario of that name, `quorum` is `mirrors` with QuorumWork, and
// `disks` is `quorum` with DiskWork. `elastic` adds ElasticWork to a mix that depends on the seed.
// `splits` is `swarm` on the smallest clusters, with the faults and features that bear on a recovery.
// `controls` is `swarm` with an operator who updates, pauses and resumes queues, and with their rate limits.
// `forced` is `swarm` with an operator who forces and restores nodes whose mirrors are out of date.
enum class Mix : std::uint8_t {
  definitions,
  mirrors,
  membership,
  failovers,
  partitions,
  registry,
  quorum,
  disks,
  shovels,
  swarm,
  splits,
  forced,
  controls,
  elastic,
  pauses,
  overload,
  everyday,
  remedies,
  retries
};

struct Outcome {
  std::vector<Violation> violations;
  std::string story;
  std::map<std::string, long> counts;
};

}  // namespace warren::sim::multi_node
