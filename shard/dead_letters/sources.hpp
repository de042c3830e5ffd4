// Tracks which queues have dead messages, and limits the memory that they cannot page out. Private to this directory.
#pragma once

#include <cstddef>
#include <map>

#include "base/vhost_shares.hpp"
#include "broker/queue/removal_recorder.hpp"
#include "shard/dead_letters/source.hpp"
#include "shard/flow/thresholds.hpp"
#include "shard/queues/local_queue.hpp"

namespace warren::shard::dead_letters {

class Sources {
 public:
  // Requires: the references outlive this.
  Sources(broker::RemovalRecorder& removals, const Thresholds& thresholds)
      : removals_(removals), thresholds_(thresholds) {}

  // Returns the queue's source, or null if the queue had no dead messages at the end of its last batch.
  SourcePtr find(QueueId queue) const;
  // Updates the queue's source and returns it. Returns null if the queue has no dead messages.
  SourcePtr follow(const LocalQueue& queue, broker::QueuePhase phase, Instant now);
  void remove(QueueId queue);

  // ---- orphans: dead messages that belong to no queue ----

  // Takes the dead messages out of a deleted queue, dropping those that are paged out. Returns their source, or null if
  // there are none.
  SourcePtr adopt(const LocalQueue& queue, Instant now);
  // Adds a rejected publish, and returns the source that now holds it. Returns null if its queue has left the shard.
  SourcePtr add_rejected(const LocalQueue* queue, broker::RejectedPublish rejected, Instant now);
  // Removes the finished orphans, as a queue does at the end of its batch. Drops and counts the orphans that exceed the
  // memory limit.
  void end_orphan_batch(Source& source, Instant now);

  // ---- limits ----

  // Whether the source already has too many records of parked messages, so that routing more would only add to them.
  static bool has_too_many_parked(const Source& source);
  // Whether messages that are dead-lettered repeatedly exceed their memory limit, and this vhost holds at least an
  // average share of them.
  bool has_too_many_recurring(VhostId vhost) const;
  std::size_t record_bytes() const { return records_.total_bytes(); }
  std::size_t orphan_bytes() const { return stuck_orphans_.total_bytes(); }

 private:
  // Updates the per-vhost memory totals with the source's current sizes.
  void count(Source& source);
  // Drops and counts the source's newest orphans, as long as they are stuck and exceed their memory limit.
  void trim_orphans(Source& source, Instant now);

  broker::RemovalRecorder& removals_;
  const Thresholds& thresholds_;
  std::map<QueueId, SourcePtr> of_queues_;
  std::map<QueueId, SourcePtr> of_rejected_;  // the rejected publishes of each queue
  VhostShares records_;
  VhostShares recurring_;
  VhostShares stuck_orphans_;
};

}  // namespace warren::shard::dead_letters
