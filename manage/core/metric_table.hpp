// The Prometheus metrics, with RabbitMQ's names. Every metric registry is written from this table, which joins the rows
// in the *_metrics.cpp files.
#pragma once

#include <cstdint>
#include <limits>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <variant>

#include "manage/core/metric_objects.hpp"

namespace warren::manage {

enum class MetricType : std::uint8_t { counter, gauge, histogram, untyped };

enum class MetricLabels : std::uint8_t {
  object,    // the object's labels; the aggregated registry reports the sum of all objects, without labels
  maximum,   // like `object`, but the aggregated registry reports the highest value
  minimum,   // like `object`, but the aggregated registry reports the lowest value
  always,    // the object's labels, in every registry
  none,      // no labels: every registry reports the sum of all objects
  protocol,  // like `none`, but with the label `protocol`
};

// Marks a metric value as absent, so that the object gets no time series. A sum that includes this value is absent too.
inline constexpr double kNoSample = std::numeric_limits<double>::quiet_NaN();

template <class Object>
using MetricValue = double (*)(const Object&);
// Returns the labels of a metric whose value is always 1.
using InfoLabels = std::string (*)(const NodeStats&);
using SizeHistogram = const broker::MessageSizes& (*)(const NodeStats&);

using MetricSource = std::variant<InfoLabels, SizeHistogram, MetricValue<NodeStats>, MetricValue<QueueListing>,
                                  MetricValue<SessionListing>, MetricValue<ChannelListing>, MetricValue<QueueTypeStats>,
                                  MetricValue<DeadLetterStats>, MetricValue<VhostStats>, MetricValue<ExchangeStats>,
                                  MetricValue<CertificateStats>, MetricValue<PeerStats>, MetricValue<RegistryStats>,
                                  MetricValue<MemberStats>, MetricValue<DelayedStats>, MetricValue<LinkStats>,
                                  MetricValue<RemovalStats>, MetricValue<BackendStatus>>;

struct Metric {
  std::string_view family;  // the family to request from /metrics/detailed; empty if that registry omits the metric
  // The metric's name without the registry's prefix. Erlang VM metrics get no prefix.
  std::string_view name;
  MetricType type;
  std::string_view help;
  MetricLabels labels;
  MetricSource source;
  // Computes the value for the aggregated registry; if null, the values of all objects are summed. Counters need this
  // function, because their sum would decrease when an object is deleted.
  MetricValue<NodeStats> total = nullptr;
};

// These functions return the rows of the metric table. A metric that belongs to several families has one row per
// family.
std::span<const Metric> info_metrics();     // metrics that every registry reports
std::span<const Metric> metrics();          // metrics of this node and its objects, in scrape order
std::span<const Metric> cluster_metrics();  // metrics of definitions, reported in /metrics/detailed only

// ---- the groups of rows that metrics() joins, by directory ----

// access/
std::span<const Metric> login_metrics();
std::span<const Metric> admission_metrics();

// clients/
std::span<const Metric> object_count_metrics();
std::span<const Metric> churn_metrics();
std::span<const Metric> connection_metrics();
std::span<const Metric> channel_metrics();

// messages/
std::span<const Metric> message_metrics();
std::span<const Metric> removal_metrics();
std::span<const Metric> delayed_metrics();

// nodes/
std::span<const Metric> health_metrics();
std::span<const Metric> peer_metrics();
std::span<const Metric> process_metrics();
std::span<const Metric> raft_metrics();

// queues/
std::span<const Metric> backlog_metrics();
std::span<const Metric> queue_column_metrics();
std::span<const Metric> queue_traffic_metrics();

// registry/
std::span<const Metric> registry_metrics();

// replication/
std::span<const Metric> damage_metrics();
std::span<const Metric> member_metrics();

// shovels/
std::span<const Metric> link_metrics();

// ---- value functions shared by several metric files ----

// Wraps a lambda as a MetricSource. `Get`: a lambda without captures that takes the object and returns a number.
template <class Object, class Get>
constexpr MetricSource metric_source(Get) {
  static_assert(std::is_empty_v<Get>, "a pointer to a function would be lost");
  return MetricValue<Object>([](const Object& object) { return static_cast<double>(Get{}(object)); });
}

// Value functions that read one member of the process status or of the node's counters.
template <auto Member>
double process_value(const NodeStats& node) {
  return static_cast<double>(node.process.*Member);
}

template <auto Member>
double message_counter(const NodeStats& node) {
  return static_cast<double>(node.traffic.messages.*Member);
}

template <auto Member>
double churn_counter(const NodeStats& node) {
  return static_cast<double>(node.traffic.churn.*Member);
}

template <auto Member>
double queue_host_counter(const NodeStats& node) {
  return static_cast<double>(node.traffic.queues.*Member);
}

// Returns the counter's value, or 0 if `counts` is null.
inline double counter_in(const broker::Tracked<broker::MessageCounts>* counts, broker::MessageCounter counter) {
  return counts == nullptr ? 0 : static_cast<double>(counts->now.*counter);
}

}  // namespace warren::manage
