// Moves queues of this shard to in-sync mirrors on other nodes while the owner is running, for example for a rebalance
// or before a shutdown. docs/internals/failover.md describes the unplanned case.
#pragma once

#include <cstddef>

#include "base/flat_map.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/queue/proposals.hpp"
#include "mirror/replicator.hpp"

namespace warren::mirror {

// Runs the planned ownership transfers of a shard's queues. Simply changing the owner would nack the publishes that
// wait for mirrors, and repeat the last deliveries. A transfer avoids that by quiescing the queue first:
//
//   1. All new inputs of the queue are held (shard/queues/queue_gate).
//   2. The transfer waits until no confirm or event is pending, and the mirror has every batch on its disk.
//   3. The transfer proposes TransferOwner.
//   4. When that is committed, the host calls end(), and the held commands go to the new owner.
//
// Every transfer ends. If the queue has not moved after two seconds, it stays here and processes the held commands. A
// transfer that is already proposed waits up to ten seconds, as long as this node can reach all running nodes.
class OwnerTransfers {
 public:
  // Requires: the catalog outlives this.
  explicit OwnerTransfers(const broker::Catalog& catalog) : catalog_(catalog) {}

  // Whether node `to` can become the queue's owner now.
  bool is_possible(const broker::QueueDefinition& definition, NodeId to) const;
  // Schedules a transfer to `to`. The queue works as usual until `begin`. Requires: the queue is not being transferred.
  void start(QueueId queue, NodeId to, Instant begin, const Now& now);
  // Proposes the transfer as soon as the target mirror has every batch on its disk, and ends it if it takes too long or
  // has become impossible. `replicator`: null if the queue has no mirrors.
  void step(QueueRef queue, const Replicator* replicator, const Now& now, broker::OwnerProposals proposals);
  // Ends the queue's transfer. Does nothing if the queue is not being transferred.
  void end(QueueId queue) { running_.erase(queue); }

  bool empty() const { return running_.empty(); }
  bool contains(QueueId queue) const { return running_.contains(queue); }
  // Whether a transfer of the queue has begun, so that its commands wait.
  bool has_begun(QueueId queue) const {
    const Transfer* transfer = running_.find(queue);
    return transfer != nullptr && transfer->begun;
  }
  // The node that the queue is moving to; none if the queue is not being transferred.
  NodeId target(QueueId queue) const {
    const Transfer* transfer = running_.find(queue);
    return transfer == nullptr ? NodeId() : transfer->to;
  }
  // When step() is due for the queue.
  Instant deadline(QueueId queue) const {
    const Transfer* transfer = running_.find(queue);
    if (transfer == nullptr) return kNever;
    return transfer->begun ? transfer->deadline_ms : transfer->begin_ms;
  }
  std::size_t size() const { return running_.size(); }
  void check_invariants() const;

 private:
  struct Transfer {
    NodeId to;
    Instant begin_ms = 0;
    Instant deadline_ms = kNever;  // when the transfer times out; finite, and after begin_ms
    bool begun = false;            // begin_ms has passed: commands are held, and the transfer may be proposed
    bool proposed = false;
  };

  const broker::Catalog& catalog_;
  FlatMap<QueueId, Transfer> running_;
};

}  // namespace warren::mirror
