// Counts the messages of the queues of one shard: per queue, per vhost and in total.
#pragma once

#include <cstddef>
#include <memory>

#include "base/flat_map.hpp"
#include "base/ids.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/counts/queue_traffic.hpp"
#include "broker/queue/queue.hpp"

namespace warren::shard {

// Counts a shard's messages per queue, per vhost and in total. A queue's counters are created with its first message.
// Requires: the catalog outlives this.
class QueueStatistics {
 public:
  explicit QueueStatistics(const broker::Catalog& catalog) : catalog_(catalog) {}

  // Sets the time and the statistics interval for this step. `interval` is 0 if no counter history is kept.
  void begin_step(broker::StatsInterval interval, std::size_t queues, Instant now) {
    now_ = now;
    if (interval == interval_) return;
    interval_ = interval;
    retention_ = broker::object_retention(queues);
  }

  // Returns the counters for a queue to update while it processes its next input. `traffic` is null if the queue has no
  // counters yet.
  broker::MessageCounts& begin_call(broker::QueueTraffic* traffic) {
    if (traffic == nullptr) return first_counts_ = {};
    traffic->counts.enter(interval_, retention_);
    return traffic->counts.now;
  }
  // Records the queue's depth after it has processed an input. Creates the queue's counters with its first message.
  void end_call(std::unique_ptr<broker::QueueTraffic>& traffic, const broker::Queue& queue) {
    const broker::QueueDepth depth = queue.depth();
    if (traffic == nullptr) {
      if (first_counts_ == broker::MessageCounts() && depth == broker::QueueDepth()) return;
      start(traffic, queue);
    }
    if (depth != traffic->depth.now) set_depth(*traffic, depth);
    traffic->trend.update(now_, depth.ready, traffic->counts.now.deliver_get());
  }
  // Removes a queue from the totals, because it is deleted or leaves this shard. `traffic` is null if the queue has no
  // counters.
  void remove(broker::QueueTraffic* traffic);

  broker::QueueHostCounts& host_counts() {
    host_counts_.enter(interval_, {});
    return host_counts_.now;
  }

  // ---- for listings ----

  broker::StatsInterval interval() const { return interval_; }
  const broker::Tracked<broker::QueueHostCounts>& counts() const { return host_counts_; }
  const broker::Tracked<broker::QueueDepth>& depth() const { return depth_; }
  // The total depth of the vhost's queues on this shard. Null if none of them has ever contained a message.
  const broker::Tracked<broker::QueueDepth>* depth(VhostId vhost) const;

 private:
  void start(std::unique_ptr<broker::QueueTraffic>& traffic, const broker::Queue& queue);
  void set_depth(broker::QueueTraffic& traffic, const broker::QueueDepth& depth);

  const broker::Catalog& catalog_;
  Instant now_ = 0;
  broker::StatsInterval interval_ = 0;
  broker::Retention retention_;
  broker::MessageCounts first_counts_;  // temporary counters for a queue that has none yet
  broker::Tracked<broker::QueueHostCounts> host_counts_;
  broker::Tracked<broker::QueueDepth> depth_;
  FlatMap<VhostId, std::shared_ptr<broker::Tracked<broker::QueueDepth>>> vhosts_;
};

}  // namespace warren::shard
