// The values of one scrape. They are collected from the shards one after another, and then written.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "manage/core/metric_labels.hpp"
#include "manage/core/metric_table.hpp"
#include "manage/core/scrape_request.hpp"

namespace warren::manage {

// The metric values and labels of up to kObjectsMax objects, stored compactly because a node may have 100,000 queues.
struct SamplePage {
  static constexpr std::size_t kObjectsMax = 1000;

  std::string labels;                     // the labels of all objects, concatenated
  std::vector<std::uint32_t> label_ends;  // for each object, where its labels end in `labels`
  std::vector<double> values;             // indexed by object, then by metric

  std::string_view labels_of(std::size_t object) const {
    const std::size_t begin = object == 0 ? 0 : label_ends[object - 1];
    return std::string_view(labels).substr(begin, label_ends[object] - begin);
  }
};

// One value for all objects of a kind: their sum, minimum or maximum, as the metric's MetricLabels specify.
struct AggregatedSample {
  AggregatedSample(MetricSource its_source, MetricLabels its_labels);
  void add(double of_object);

  MetricSource source;
  MetricLabels labels;
  // The aggregate so far. A minimum or maximum is kNoSample until some object contributes a value.
  double value;
};

// The values of all objects of one kind.
struct ObjectSamples {
  std::vector<MetricSource> listed;  // the metrics with a value for each object
  std::vector<SamplePage> pages;
  std::vector<AggregatedSample> aggregated;  // the metrics with one value for all objects together
};

class MetricSamples {
 public:
  struct Selected {
    const Metric* metric;
    std::size_t kind = 0;  // the kind of object that the metric describes, as an index into the MetricSource variant
    bool is_listed = false;
    std::size_t column = 0;  // the metric's index among the samples for that kind of object
  };

  explicit MetricSamples(ScrapeRequest request);

  const ScrapeRequest& request() const { return request_; }
  // The selected metrics, in output order.
  const std::vector<Selected>& selected() const { return selected_; }
  const ObjectSamples& objects_of(const Selected& selected) const { return objects_[selected.kind]; }

  // Whether any metric for objects of this type is selected.
  template <class Object>
  bool wants() const {
    const ObjectSamples& objects = objects_[kind_of<Object>()];
    return !objects.listed.empty() || !objects.aggregated.empty();
  }
  // Adds the values of one object.
  template <class Object>
  void add(const Object& object) {
    ObjectSamples& objects = objects_[kind_of<Object>()];
    for (AggregatedSample& sample : objects.aggregated)
      sample.add((*std::get_if<MetricValue<Object>>(&sample.source))(object));
    if (objects.listed.empty()) return;
    SamplePage& page = page_with_room(objects);
    for (const MetricSource& source : objects.listed)
      page.values.push_back((*std::get_if<MetricValue<Object>>(&source))(object));
    write_labels(object, page.labels);
    page.label_ends.push_back(static_cast<std::uint32_t>(page.labels.size()));
  }
  // Adds the counters of one shard.
  void add_traffic(const TrafficCounts& traffic) { traffic_ += traffic; }
  // Adds the values of the node. Call it once, after the counters of all shards. Sets `endpoint` and `traffic`.
  void add_node(NodeStats node);
  // The labels of a selected info metric, and the values of a selected histogram.
  const std::string& info_labels(const Selected& info) const { return info_labels_[info.column]; }
  const broker::MessageSizes& histogram(const Selected& selected) const { return histograms_[selected.column]; }

 private:
  template <class Object>
  static constexpr std::size_t kind_of() {
    return MetricSource(MetricValue<Object>()).index();
  }
  static SamplePage& page_with_room(ObjectSamples& objects);
  void select(const Metric& metric);

  ScrapeRequest request_;
  std::vector<Selected> selected_;
  TrafficCounts traffic_;
  std::vector<std::string> info_labels_;
  std::vector<broker::MessageSizes> histograms_;
  std::array<ObjectSamples, std::variant_size_v<MetricSource>> objects_;
};

}  // namespace warren::manage
