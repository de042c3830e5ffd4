// The metrics of backlogs. RabbitMQ has none of them.
#include "broker/queue/control_arguments.hpp"
#include "manage/core/metric_table.hpp"

namespace warren::manage {
namespace {

template <auto Member>
double backlog_value(const QueueListing& queue) {
  return static_cast<double>(queue.backlog.*Member);
}

template <std::optional<std::int64_t> Backlog::*kMember>
double forecast_value(const QueueListing& queue) {
  const std::optional<std::int64_t>& seconds = queue.backlog.*kMember;
  return seconds ? static_cast<double>(*seconds) : kNoSample;
}

double paused_value(const QueueListing& queue) { return queue.definition.is_paused() ? 1 : 0; }

double rate_limit_value(const QueueListing& queue) {
  return broker::delivery_rate_of(queue.definition).value_or(kNoSample);
}

constexpr Metric backlog_gauge(std::string_view name, std::string_view help, MetricLabels labels,
                               MetricValue<QueueListing> value) {
  return {"queue_backlog_metrics", name, MetricType::gauge, help, labels, value};
}

constexpr Metric kBacklogMetrics[] = {
    backlog_gauge("queue_oldest_message_age_seconds", "How long the oldest ready message has been in the queue",
                  MetricLabels::maximum, backlog_value<&Backlog::oldest_age_s>),
    backlog_gauge("queue_consumer_lag_seconds", "Age of the oldest ready message; 0 for a stream or without consumers",
                  MetricLabels::maximum, backlog_value<&Backlog::consumer_lag_s>),
    backlog_gauge("queue_time_to_empty_seconds",
                  "Estimated time until no messages are ready; absent unless the queue is shrinking",
                  MetricLabels::maximum, forecast_value<&Backlog::time_to_empty_s>),
    backlog_gauge("queue_time_to_full_seconds",
                  "Estimated time until a length limit is reached; absent if that is not expected",
                  MetricLabels::minimum, forecast_value<&Backlog::time_to_full_s>),
    backlog_gauge("queue_growing", "1 if messages arrive faster than they leave and the oldest has waited a long time",
                  MetricLabels::object, backlog_value<&Backlog::is_growing>),
    backlog_gauge("queue_paused", "1 if an operator has paused the deliveries of the queue", MetricLabels::object,
                  paused_value),
    backlog_gauge("queue_delivery_rate_limit",
                  "The limit on deliveries per second that x-delivery-rate sets; absent without one",
                  MetricLabels::minimum, rate_limit_value),
};

}  // namespace

std::span<const Metric> backlog_metrics() { return kBacklogMetrics; }

}  // namespace warren::manage
