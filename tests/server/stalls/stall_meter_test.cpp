#include "server/stalls/stall_meter.hpp"

#include <doctest/doctest.h>

#include <string>

namespace warren::stall_meter_test {

using namespace warren::server;
using enum ThreadSample::State;

namespace {

// Returns the log line of a stall of one second with this many equal samples.
std::string stall_with(int samples, const ThreadSample& sample) {
  StallMeter meter(2);
  for (int i = 0; i < samples; ++i) meter.on_sample(1, sample);
  return meter.on_stall(1, 1000, 2000).text;
}

}  // namespace

TEST_CASE("a stall is named after what the thread did for most of the time") {
  CHECK(stall_with(19, {1000, runnable, 50}) == "shard 1: stalled for 1000 ms: it was busy processing");
  CHECK(stall_with(19, {1000, waits_for_thread, 0}).ends_with("busy processing"));
  CHECK(stall_with(19, {1000, waits_for_file, 0}).ends_with("in a file operation"));
  CHECK(stall_with(19, {1000, runnable, 5}).ends_with("not scheduled"));
}

TEST_CASE("a pause of the process is not blamed on the work that it has interrupted") {
  CHECK(stall_with(1, {1000, waits_for_file, 0}).ends_with("not scheduled"));
  CHECK(stall_with(1, {1000, runnable, 1000}).ends_with("not scheduled"));
}

TEST_CASE("samples from before the last progress explain no stall") {
  CHECK(stall_with(19, {0, waits_for_file, 0}).ends_with("not scheduled"));
}

TEST_CASE("all stalls are counted, and a long one is remembered for five minutes") {
  StallMeter meter(1);
  CHECK(meter.on_stall(0, 0, 300).level == LogLevel::notice);
  CHECK_FALSE(meter.counts(300).last_long.has_value());
  CHECK(meter.on_stall(0, 300, 1000).level == LogLevel::warning);
  CHECK(meter.counts(300'999).last_long.has_value());
  const manage::StallCounts later = meter.counts(301'000);
  CHECK_FALSE(later.last_long.has_value());
  CHECK(later.count == 2);
  CHECK(later.times.unscheduled_ms == 1000);
}

}  // namespace warren::stall_meter_test
