// The metrics of damaged data, and of its repair from other copies.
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
      {"", "damaged_copies", gauge, "Copies of replicated queues on this node that are known to lack messages", none,
       damage_count<&DamageCounts::damaged_copies>},
      {"", "repaired_copies_total", counter, "Damaged copies that have caught up with their owners", none,
       damage_count<&DamageCounts::repaired_copies>},
      {"", "damaged_chunks_total", counter, "Reads that found a damaged chunk", none,
       damage_count<&DamageCounts::damaged_chunks>},
      {"", "repaired_chunks_total", counter, "Damaged chunks that were repaired from another copy", none,
       damage_count<&DamageCounts::repaired_chunks>},
      {"", "scrub_passes_total", counter, "Complete passes of the scrub, summed over the shards", none,
       damage_count<&DamageCounts::scrub_passes>},
      {"", "scrubbed_chunks_total", counter, "Chunks that the scrub has read", none,
       damage_count<&DamageCounts::scrubbed_chunks>},
  };
  return kRows;
}

}  // namespace warren::manage
