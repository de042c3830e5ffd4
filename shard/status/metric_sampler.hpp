// Collects the values of a shard's objects for Prometheus.
#pragma once

#include <string>
#include <vector>

#include "base/ids.hpp"
#include "base/work_budget.hpp"
#include "manage/core/metric_samples.hpp"
#include "shard/shard.hpp"

namespace warren::shard {

// Collects the metrics of one shard for one Prometheus scrape, over several steps. Objects created during the scrape
// are omitted.
class MetricSampler {
 public:
  // The work budget of one sample_some() call, in WorkBudget units: about 0.3 ms, during which other inputs wait.
  static constexpr std::int64_t kStepUnits = 30'000;

  // Adds the metrics of the next objects to `samples`. Returns whether objects remain to be sampled.
  bool sample_some(const Shard& shard, const Now& now, manage::MetricSamples& samples);

 private:
  void find_objects(const Shard& shard, const manage::MetricSamples& samples);
  void find_exchanges(const broker::Catalog& catalog, const manage::MetricSamples& samples);

  bool is_started_ = false;
  // The ids of the objects that remain to be sampled.
  std::vector<QueueId> queues_;
  std::vector<QueueId> with_members_;
  std::vector<SessionId> sessions_;
  // The exchanges left to sample; filled only on shard 0, because every shard knows all exchanges.
  std::vector<ExchangeId> exchanges_;
};

// Returns the shard's data damage counts. Visits every queue and mirror of the shard.
manage::DamageCounts damage_counts(const Shard& shard);

// Returns the node-level metrics; call it on shard 0. `process`: the process status, to which this function adds the
// alarms and health. `cluster_name`: the node's setting, which may be empty.
manage::NodeStats node_stats(const Shard& shard, manage::ProcessStatus process, std::string_view cluster_name);

}  // namespace warren::shard
