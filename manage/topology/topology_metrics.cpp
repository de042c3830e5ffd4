// The metrics of vhosts and exchanges.
#include "manage/core/metric_table.hpp"

namespace warren::manage {

std::span<const Metric> cluster_metrics() {
  using enum MetricType;
  using enum MetricLabels;
  static constexpr Metric kRows[] = {
      {"vhost_status", "vhost_status", gauge, "1 if the vhost is available", object,
       metric_source<VhostStats>([](const VhostStats&) { return 1; })},
      {"exchange_names", "exchange_name", gauge, "Always 1; the labels identify the exchange", object,
       metric_source<ExchangeStats>([](const ExchangeStats&) { return 1; })},
      {"exchange_bindings", "exchange_bindings", gauge, "Bindings with this exchange as their source", object,
       metric_source<ExchangeStats>([](const ExchangeStats& one) { return one.exchange.outgoing_count; })},
  };
  return kRows;
}

}  // namespace warren::manage
