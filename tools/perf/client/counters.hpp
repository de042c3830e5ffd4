// Counters that the publishers and consumers of a run share.
#pragma once

#include <cstdint>

#include "tools/perf/histogram.hpp"
#include "tools/perf/integrity.hpp"

namespace warren::perf {

struct Counters {
  Counters(std::size_t queues, std::size_t consumers) : integrity(queues, consumers) {}

  std::uint64_t published = 0;
  std::uint64_t confirmed = 0;
  std::uint64_t nacked = 0;
  std::uint64_t returned = 0;
  std::uint64_t delivered = 0;
  std::uint64_t redelivered = 0;
  std::uint64_t cancelled = 0;   // consumers that the broker cancelled
  bool measuring = false;        // whether latencies are being recorded
  Histogram latency_ns;          // the time from each message's scheduled send to its delivery
  Histogram confirm_latency_ns;  // the time from each message's scheduled send to its confirm
  IntegrityChecker integrity;
};

}  // namespace warren::perf
