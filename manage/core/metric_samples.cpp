#include "manage/core/metric_samples.hpp"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <utility>

namespace warren::manage {
namespace {

constexpr std::string_view endpoint_name(MetricRegistry registry) {
  switch (registry) {
    case MetricRegistry::aggregated: return "aggregated";
    case MetricRegistry::per_object: return "per-object";
    case MetricRegistry::detailed: return "detailed";
  }
  return {};
}

// Sessions do not count by type, so these series stay 0, and that of classic queues has all messages.
constexpr std::string_view kOtherQueueTypes[] = {"rabbit_quorum_queue", "rabbit_stream_queue"};

// By broker::DeadLetterStrategy.
constexpr std::string_view kStrategies[] = {"disabled", "at_most_once", "at_least_once"};
constexpr auto kAtLeastOnce = static_cast<std::size_t>(broker::DeadLetterStrategy::at_least_once);

// The listeners of a protocol share their files.
std::vector<CertificateStats> certificate_files(const ProcessStatus& process) {
  std::vector<CertificateStats> files;
  for (const ListenerCertificates& one : process.certificates) {
    if (std::ranges::count(files, one.listener.protocol, &CertificateStats::protocol) != 0) continue;
    const auto add = [&](std::string_view file, const std::vector<CertificateExpiry>& expiries) {
      if (!expiries.empty())
        files.push_back(
            {one.listener.protocol, file, std::ranges::min(expiries, {}, &CertificateExpiry::time_s).time_s});
    };
    add(one.certificate_file, one.certificate_expiries);
    add(one.ca_file, one.ca_expiries);
  }
  return files;
}

bool is_extreme(MetricLabels labels) { return labels == MetricLabels::maximum || labels == MetricLabels::minimum; }

}  // namespace

AggregatedSample::AggregatedSample(MetricSource its_source, MetricLabels its_labels)
    : source(its_source), labels(its_labels), value(is_extreme(labels) ? kNoSample : 0) {}

// fmax() and fmin() pass over kNoSample.
void AggregatedSample::add(double of_object) {
  if (!is_extreme(labels))
    value += std::isnan(of_object) ? 0 : of_object;
  else
    value = labels == MetricLabels::maximum ? std::fmax(value, of_object) : std::fmin(value, of_object);
}

MetricSamples::MetricSamples(ScrapeRequest request) : request_(std::move(request)) {
  const bool is_detailed = request_.registry == MetricRegistry::detailed;
  for (const Metric& metric : info_metrics()) select(metric);
  for (const Metric& metric : metrics())
    if (!is_detailed || request_.wants_family(metric.family)) select(metric);
  for (const Metric& metric : cluster_metrics())
    if (is_detailed && request_.wants_family(metric.family)) select(metric);
}

void MetricSamples::select(const Metric& metric) {
  const auto has_its_name = [&](const Selected& other) { return other.metric->name == metric.name; };
  if (std::ranges::any_of(selected_, has_its_name)) return;
  const bool is_aggregated = request_.registry == MetricRegistry::aggregated;
  const MetricSource source = is_aggregated && metric.total != nullptr ? MetricSource(metric.total) : metric.source;
  const bool is_of_object = metric.labels == MetricLabels::object || is_extreme(metric.labels);
  const bool is_listed = metric.labels == MetricLabels::always || (is_of_object && !is_aggregated);
  ObjectSamples& objects = objects_[source.index()];
  selected_.push_back(
      {&metric, source.index(), is_listed, is_listed ? objects.listed.size() : objects.aggregated.size()});
  if (is_listed)
    objects.listed.push_back(source);
  else
    objects.aggregated.emplace_back(source, metric.labels);
}

void MetricSamples::add_node(NodeStats node) {
  node.endpoint = endpoint_name(request_.registry);
  node.traffic = traffic_;
  for (const AggregatedSample& info : objects_[MetricSource(InfoLabels()).index()].aggregated)
    info_labels_.push_back((*std::get_if<InfoLabels>(&info.source))(node));
  for (const AggregatedSample& sizes : objects_[MetricSource(SizeHistogram()).index()].aggregated)
    histograms_.push_back((*std::get_if<SizeHistogram>(&sizes.source))(node));
  add(node);
  for (const PeerStats& peer : node.peers) add(peer);
  if (node.service_registry)
    add(*node.service_registry);
  else
    std::erase_if(selected_, [](const Selected& one) { return one.kind == kind_of<RegistryStats>(); });
  for (const CertificateStats& file : certificate_files(node.process)) add(file);
  for (const BackendStatus& backend : node.process.auth_backends) add(backend);
  const broker::MessageCounts none;
  add(QueueTypeStats{traffic_.messages, kClassicQueue});
  for (const std::string_view type : kOtherQueueTypes) add(QueueTypeStats{none, type});
  for (std::size_t i = 0; i < std::size(kStrategies); ++i)
    add(DeadLetterStats{traffic_.queues.dead[i], i == kAtLeastOnce ? traffic_.queues.dead_confirmed : 0,
                        kStrategies[i]});
  for (std::size_t i = 0; i < broker::kRemovalReasons; ++i) {
    const auto reason = static_cast<broker::RemovalReason>(i);
    add(RemovalStats{reason, traffic_.removals[reason]});
  }
}

SamplePage& MetricSamples::page_with_room(ObjectSamples& objects) {
  if (objects.pages.empty() || objects.pages.back().label_ends.size() >= SamplePage::kObjectsMax)
    objects.pages.emplace_back();
  return objects.pages.back();
}

}  // namespace warren::manage
