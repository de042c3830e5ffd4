// The results of a run.
#pragma once

#include <cmath>
#include <cstdint>

#include "base/text/json.hpp"
#include "tools/perf/client/counters.hpp"
#include "tools/perf/histogram.hpp"
#include "tools/perf/plan.hpp"
#include "tools/perf/process.hpp"

namespace warren::perf {

// A snapshot of a run's counters and CPU times.
struct Sample {
  std::uint64_t at_ns = 0;
  std::uint64_t published = 0;
  std::uint64_t confirmed = 0;
  std::uint64_t delivered = 0;
  double own_cpu_s = 0;
  ProcessUse broker;
};

Sample take_sample(const Plan& plan, const Counters& counters, std::uint64_t now_ns);

// Rounds to `digits` after the decimal point.
double rounded(double value, int digits);

// Returns the percentiles of a histogram of nanoseconds, converted to microseconds.
JsonMap percentiles(const Histogram& ns);

// Reports rates between two samples, totals and percentiles. `lost`: messages that did not arrive.
JsonMap load_report(const Plan& plan, const Counters& counters, const Sample& from, const Sample& to,
                    std::uint64_t lost, bool drained);

}  // namespace warren::perf
