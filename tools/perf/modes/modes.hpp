// The modes of warren-perf, one function each. They throw BrokerError.
#pragma once

#include "base/text/json.hpp"
#include "tools/perf/plan.hpp"

namespace warren::perf {

struct RunResult {
  JsonMap result;
  bool intact = true;  // nothing was lost, repeated, reordered or corrupted
};

// Runs the plan's publishers and consumers, and reports throughput and latency.
RunResult run_load(const Plan& plan);
// Opens and closes connections, channels or queues repeatedly.
RunResult run_churn(const Plan& plan);
// Keeps many connections idle.
RunResult run_idle_connections(const Plan& plan);
// Declares many queues, keeps them for a while, and deletes them.
RunResult run_declare_queues(const Plan& plan);

// Runs the mode that the plan selects.
RunResult run(const Plan& plan);

}  // namespace warren::perf
