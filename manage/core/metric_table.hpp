// The metrics for Prometheus, with RabbitMQ's names. Every registry is written from this table, which joins
// the rows in the files *_metrics.cpp of the subjects.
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
  object,    // those of the object; the aggregated registry has the sum of all objects without labels
  maximum,   // the same, but that registry has the highest value
  minimum,   // the same with the lowest one
  always,    // those of the object in every registry
  none,      // the sum of all objects in every registry
  protocol,  // the same, with the label `protocol`
};

// The value of an object that has no series at present. A sum with it has none either.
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
  std::string_view family;  // for which /metrics/detailed is asked; empty: that registry does not have it
  std::string_view name;    // without the prefix of the registry, which names of the Erlang VM do not get
  MetricType type;
  std::string_view help;
  MetricLabels labels;
  MetricSource source;
  // The value in the aggregated registry. Null: the sum of all objects. The sum of a counter would decrease when an
  // object is deleted.
  MetricValue<NodeStats> total = nullptr;
};

// A metric of several families has a row in each.
std::span<const Metric> info_metrics();     // in every registry
std::span<const Metric> metrics();          // of this node and its objects, in the order of a scrape
std::span<const Metric> cluster_metrics();  // of definitions, in /metrics/detailed only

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

// ---- values for the rows of several subjects ----

// `Get`: a lambda without captures that takes the object and returns a number.
template <class Object, class Get>
constexpr MetricSource metric_source(Get) {
  static_assert(std::is_empty_v<Get>, "a pointer to a function would be lost");
  return MetricValue<Object>([](const Object& object) { return static_cast<double>(Get{}(object)); });
}

// Each reads one member of the status of the process, or of the counters of the node.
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

// 0 if `counts` is null.
inline double counter_in(const broker::Tracked<broker::MessageCounts>* counts, broker::MessageCounter counter) {
  return counts == nullptr ? 0 : static_cast<double>(counts->now.*counter);
}

}  // namespace warren::manage
