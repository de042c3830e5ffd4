// The counters of one queue.
#pragma once

#include <memory>

#include "base/ids.hpp"
#include "broker/counts/backlog_trend.hpp"
#include "broker/counts/counts.hpp"
#include "broker/counts/history.hpp"

namespace warren::broker {

struct QueueTraffic {
  Tracked<MessageCounts> counts;
  Tracked<QueueDepth> depth;
  VhostId vhost;
  std::shared_ptr<Tracked<QueueDepth>> vhost_depth;  // the total depth of the vhost's queues on this shard
  BacklogTrend trend{};
};

}  // namespace warren::broker
