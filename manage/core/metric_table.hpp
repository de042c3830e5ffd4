// The metrics for Prometheus, with RabbitMQ's names. Every registry is written from this table.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "manage/core/metric_objects.hpp"

namespace warren::manage {

enum class MetricType : std::uint8_t { counter, gauge, histogram, untyped };

enum class MetricLabels : std::uint8_t {
  object,    // those of the object; the aggregated registry has the sum of all objects without labels
  always,    // those of the object in every registry
  none,      // the sum of all objects in every registry
  protocol,  // the same, with the label `protocol`
};

template <class Object>
using MetricValue = double (*)(const Object&);
// Returns the labels of a metric whose value is always 1.
using InfoLabels = std::string (*)(const NodeStats&);
using SizeHistogram = const broker::MessageSizes& (*)(const NodeStats&);

using MetricSource = std::variant<
    InfoLabels, SizeHistogram, MetricValue<NodeStats>, MetricValue<QueueListing>, MetricValue<SessionListing>,
    MetricValue<ChannelListing>, MetricValue<QueueTypeStats>, MetricValue<DeadLetterStats>, MetricValue<VhostStats>,
    MetricValue<ExchangeStats>, MetricValue<CertificateStats>, MetricValue<PeerStats>, MetricValue<RegistryStats>,
    MetricValue<MemberStats>, MetricValue<DelayedStats>, MetricValue<LinkStats>, MetricValue<RemovalStats>>;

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
std::span<const Metric> metrics();          // of this node and its objects
std::span<const Metric> member_metrics();   // likewise, of queues with members
std::span<const Metric> delayed_metrics();  // likewise, of delayed exchanges
std::span<const Metric> link_metrics();     // likewise, of shovels and links
std::span<const Metric> cluster_metrics();  // of definitions, in /metrics/detailed only

}  // namespace warren::manage
