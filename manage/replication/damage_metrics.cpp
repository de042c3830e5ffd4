// Metrics for damaged data, and for its repair from other replicas.
#include "manage/core/metric_table.hpp"

namespace warren::manage {
namespace {

template <auto Member>
double damage_count(const NodeStats& node) {
  return static_cast<double>(node.traffic.damage.*Member);
}

}  // namespace

std::span<const Metric> damage_metrics() {
  using enum MetricType;
  using enum MetricLabels;
  static constexpr Metric kRows[] = {
      {"", "damaged_copies", gauge, "Queue replicas on this node that are known to be missing messages", none,
       damage_count<&DamageCounts::damaged_replicas>},
      {"", "repaired_copies_total", counter, "Damaged replicas that have caught up with their owners", none,
       damage_count<&DamageCounts::repaired_replicas>},
      {"", "damaged_chunks_total", counter, "Reads that found a damaged chunk", none,
       damage_count<&DamageCounts::damaged_chunks>},
      {"", "repaired_chunks_total", counter, "Damaged chunks that were repaired from another replica", none,
       damage_count<&DamageCounts::repaired_chunks>},
      {"", "scrub_passes_total", counter,
       "Completed passes of the background integrity scan (scrub), summed over all worker threads", none,
       damage_count<&DamageCounts::scrub_passes>},
      {"", "scrubbed_chunks_total", counter, "Chunks read by the background integrity scan (scrub)", none,
       damage_count<&DamageCounts::scrubbed_chunks>},
  };
  return kRows;
}

}  // namespace warren::manage
