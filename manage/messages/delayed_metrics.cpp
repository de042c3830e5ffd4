// The metrics of delayed exchanges. RabbitMQ has none of them. Every registry has their labels, because a sum of ages
// means nothing.
#include "manage/core/metric_table.hpp"

namespace warren::manage {
namespace {

constexpr Metric delayed_metric(std::string_view name, MetricType type, std::string_view help,
                                MetricValue<DelayedStats> value) {
  return {"exchange_delayed_metrics", name, type, help, MetricLabels::always, value};
}

constexpr Metric kDelayedMetrics[] = {
    delayed_metric("exchange_messages_delayed", MetricType::gauge, "Messages held by a delayed exchange",
                   [](const DelayedStats& one) -> double { return one.held.stats->ready; }),
    delayed_metric("exchange_delayed_overdue_seconds", MetricType::gauge,
                   "How long the next message of a delayed exchange has been overdue",
                   [](const DelayedStats& one) { return one.held.stats->overdue_ms / 1000.0; }),
    delayed_metric("exchange_delayed_unroutable_total", MetricType::counter,
                   "Delayed messages that were unroutable when they became due",
                   [](const DelayedStats& one) -> double {
                     return one.held.traffic == nullptr ? 0 : one.held.traffic->counts.now.drop_unroutable;
                   }),
};

}  // namespace

std::span<const Metric> delayed_metrics() { return kDelayedMetrics; }

}  // namespace warren::manage
