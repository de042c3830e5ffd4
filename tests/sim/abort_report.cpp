#include "tests/sim/abort_report.hpp"

#include <fmt/core.h>

#include <csignal>
#include <cstdio>

namespace warren::sim {
namespace {

const AbortReport* current_report = nullptr;

}  // namespace

AbortReport::AbortReport(std::uint64_t seed, const SimContext& sim)
    : seed_(seed), sim_(sim), former_handler_(std::signal(SIGABRT, on_abort)) {
  current_report = this;
}

AbortReport::~AbortReport() {
  std::signal(SIGABRT, former_handler_);
  current_report = nullptr;
}

// The simulation raises the signal itself, outside of any output, so this may use stdio.
void AbortReport::on_abort(int signal) {
  const AbortReport& report = *current_report;
  const SimContext& sim = report.sim_;
  fmt::print("{}seed {}: aborted at {}.{:06} s\n", sim.story(), report.seed_, sim.now / kSecond, sim.now % kSecond);
  std::fflush(stdout);
  std::signal(signal, report.former_handler_);
  std::raise(signal);
}

}  // namespace warren::sim
