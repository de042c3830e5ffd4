// Collects the values for Prometheus from the threads of all shards.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "manage/core/metric_samples.hpp"
#include "shard/status/metric_sampler.hpp"

namespace warren::server {

using SamplesHandler = std::function<void(manage::MetricSamples)>;

// A shard and the context of its thread.
struct ScrapedShard {
  boost::asio::io_context& context;
  const shard::Shard& shard;
};

// Collects metrics from one shard after another, yielding to the shard's other work every 0.3 ms. Requires: the shard
// threads end before this object is destroyed.
class MetricsScraper {
 public:
  // `process_status` is called on the first shard. `cluster_name`: the default for a cluster whose name is not set.
  MetricsScraper(std::vector<ScrapedShard> shards, std::function<manage::ProcessStatus()> process_status,
                 std::string cluster_name);

  // Collects the requested metrics. Callable from any thread. Calls `done` on the thread of the first shard.
  void collect(manage::ScrapeRequest request, SamplesHandler done) const;

 private:
  struct Scrape {
    manage::MetricSamples samples;
    SamplesHandler done;
    std::size_t shard = 0;
    shard::MetricSampler sampler = {};
  };

  void continue_on_shard(const std::shared_ptr<Scrape>& scrape) const;
  void step(const std::shared_ptr<Scrape>& scrape) const;

  const std::vector<ScrapedShard> shards_;
  const std::function<manage::ProcessStatus()> process_status_;
  const std::string cluster_name_;
};

}  // namespace warren::server
