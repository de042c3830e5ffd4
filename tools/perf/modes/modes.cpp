#include "tools/perf/modes/modes.hpp"

#include <sys/resource.h>

namespace warren::perf {
namespace {

void allow_many_files() {
  rlimit files{};
  getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);
}

}  // namespace

RunResult run(const Plan& plan) {
  allow_many_files();
  switch (plan.mode) {
    case Mode::load: return run_load(plan);
    case Mode::churn_connections:
    case Mode::churn_channels:
    case Mode::churn_queues: return run_churn(plan);
    case Mode::idle_connections: return run_idle_connections(plan);
    case Mode::declare_queues: return run_declare_queues(plan);
  }
  return {};
}

}  // namespace warren::perf
