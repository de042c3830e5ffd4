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

  // Null: the queue had no dead messages at the end of its last batch.
  SourcePtr find(QueueId queue) const;
  // Brings the source up to date with its queue, and returns it. Null: the queue has no dead messages.
  SourcePtr follow(const LocalQueue& queue, broker::QueuePhase phase, Instant now);
  void remove(QueueId queue);

  // ---- orphans ----

  // Takes the dead messages out of a deleted queue, and drops those that are paged out. Null: there are
  // none.
  SourcePtr adopt(const LocalQueue& queue, Instant now);
  // Returns the source that has the publish now. Null: its queue has left the shard.
  SourcePtr add_rejected(const LocalQueue* queue, broker::RejectedPublish rejected, Instant now);
  // Removes the finished orphans, as a queue does at the end of its batch. Drops and counts those that do not fit.
  void end_orphan_batch(Source& source, Instant now);

  // ---- limits ----

  // Whether routing would only add to the records of a queue that has too many.
  static bool has_too_many_parked(const Source& source);
  // Whether the messages that have died before exceed their limit, and this vhost has at least an average share.
  bool has_too_many_recurring(VhostId vhost) const;
  std::size_t record_bytes() const { return records_.total_bytes(); }
  std::size_t orphan_bytes() const { return stuck_orphans_.total_bytes(); }

 private:
  // Updates the sums with the source's current sizes.
  void count(Source& source);
  // Drops and counts the source's newest orphans while they are stuck, and exceed their limit.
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
