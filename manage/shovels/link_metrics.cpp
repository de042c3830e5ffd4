// The metrics of the shovels, federation links and migrations that this node runs. RabbitMQ 3.13 has none of them.
#include "manage/core/metric_table.hpp"
#include "shovel/status.hpp"

namespace warren::manage {
namespace {

constexpr Metric link_metric(std::string_view name, MetricType type, std::string_view help,
                             MetricValue<LinkStats> value) {
  return {"link_metrics", name, type, help, MetricLabels::always, value};
}

constexpr Metric kLinkMetrics[] = {
    link_metric("link_up", MetricType::gauge,
                "Whether a shovel or link is running and its destination is accepting messages",
                [](const LinkStats& one) -> double {
                  return one.status.state == shovel::LinkState::running && one.status.reason.empty();
                }),
    link_metric("link_messages_forwarded_total", MetricType::counter, "Messages confirmed by the link's destination",
                [](const LinkStats& one) -> double { return one.status.forwarded; }),
    link_metric("link_messages_unroutable_total", MetricType::counter,
                "Messages dropped because the link's destination exchange could not route them",
                [](const LinkStats& one) -> double { return one.status.unroutable; }),
    link_metric("link_messages_pending", MetricType::gauge, "Messages received by the link but not yet confirmed",
                [](const LinkStats& one) -> double { return one.status.pending; }),
    link_metric("link_failures_total", MetricType::counter, "Connection failures of the link",
                [](const LinkStats& one) -> double { return one.status.failures; }),
};

}  // namespace

std::span<const Metric> link_metrics() { return kLinkMetrics; }

}  // namespace warren::manage
