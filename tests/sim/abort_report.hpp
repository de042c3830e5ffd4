// Names the seed of a simulation that aborts, as it does for a broken invariant.
#pragma once

#include <cstdint>

#include "tests/sim/sim_context.hpp"

namespace warren::sim {

// While this exists, an abort prints the event log and the seed before the process ends. Requires: `sim` outlives
// this, and there is one such object at a time.
class AbortReport {
 public:
  AbortReport(std::uint64_t seed, const SimContext& sim);
  ~AbortReport();
  AbortReport(const AbortReport&) = delete;
  AbortReport& operator=(const AbortReport&) = delete;

 private:
  static void on_abort(int signal);

  std::uint64_t seed_;
  const SimContext& sim_;
  void (*former_handler_)(int);
};

}  // namespace warren::sim
