// The metrics of the registry. A scrape has them only while the registry is on.
#include "manage/core/metric_table.hpp"

namespace warren::manage {
namespace {

template <auto Member>
double of_registry(const RegistryStats& stats) {
  return static_cast<double>(stats.*Member);
}

}  // namespace

std::span<const Metric> registry_metrics() {
  using enum MetricType;
  using enum MetricLabels;
  static constexpr Metric kRows[] = {
      {"", "registry_services", gauge, "Services in the registry", none, of_registry<&RegistryStats::services>},
      {"", "registry_instances", gauge, "Registered instances", none, of_registry<&RegistryStats::instances>},
      {"", "registry_configs", gauge, "Configuration values", none, of_registry<&RegistryStats::values>},
      {"", "registry_size_bytes", gauge, "Total size of instances and configuration values", none,
       of_registry<&RegistryStats::bytes>},
      {"", "registry_history_bytes", gauge, "Size of the configuration history", none,
       of_registry<&RegistryStats::history_bytes>},
      {"", "registry_subscriptions", gauge, "Service subscriptions on this node", none,
       of_registry<&RegistryStats::subscriptions>},
      {"", "registry_listeners", gauge, "Configuration listeners on this node", none,
       of_registry<&RegistryStats::listeners>},
      {"", "registry_connections", gauge, "Registry clients connected to this node", none,
       of_registry<&RegistryStats::connections>},
  };
  return kRows;
}

}  // namespace warren::manage
