// Takes the dead messages of a shard's queues, and the due messages of its delayed queues, to their targets
// (docs/internals/dead-letters.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "base/rng.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/exchange/router.hpp"
#include "broker/queue/removal_recorder.hpp"
#include "shard/flow/busy_targets.hpp"
#include "shard/flow/thresholds.hpp"
#include "shard/queues/host_effects.hpp"
#include "shard/queues/local_queue.hpp"

namespace warren::shard {

// Works on the DeadMessages of each queue, like a consumer with credit. The
// QueueHost reports the queues' batches, and then calls run().
class DeadLetterService {
 public:
  // Requires: all references outlive this.
  DeadLetterService(const broker::Catalog& catalog, broker::Router& router, const LocalQueues& queues,
                    broker::RemovalRecorder& removals, const Thresholds& thresholds);
  ~DeadLetterService();

  // Targets send their confirms to `self`. Sequence numbers start after `last_sequence`, because the numbers of an
  // earlier process must not be reused.
  void start(SessionRef self, std::uint64_t last_sequence);

  struct Conditions {
    bool is_behind = false;     // the queues have not taken the dead letters of earlier steps yet
    bool is_congested = false;  // the disk or another shard is far behind
    BusyTargets is_busy = {};
  };
  // Each step calls begin_step() before its input, and set_conditions() after it.
  void begin_step(const Now& now);
  void set_conditions(Conditions conditions);

  // ---- inputs from the queues ----

  // The queues append to this list, and run() takes it.
  std::vector<broker::RejectedPublish>& rejected_publishes() { return rejected_publishes_; }
  // Requires: called after each Queue::end_batch().
  void on_batch_ended(const LocalQueue& queue, broker::QueuePhase phase);
  // Handles the event of DeadMessages::end_batch().
  void on_replicated(const broker::Delivery& event);
  // Takes over the dead messages that a deleted queue has in memory. Returns how many of
  // its dead messages are not lost.
  std::size_t adopt(const LocalQueue& queue);
  // Must be called when a queue leaves the shard. The queue's next owner republishes its unconfirmed dead letters.
  void on_queue_left(QueueId queue);

  // ---- inputs from the targets ----

  void on_reply(const broker::QueueEvent& event);
  // After each of these, replies may be lost; see the functions of ConfirmedPublisher.
  void on_peer_reset(NodeId node);
  void on_forwarded_lost(NodeId node);
  void on_owner_changes(std::span<const broker::OwnerChanged> moves, bool missed);

  // ---- work ----

  // Routes and publishes as much as the step allows. Returns the queues that need an end_batch(); some may have left.
  std::vector<QueueId> run(Rng& rng, const HostEffects& effects);
  // Whether run() has work now, and whether it will have some in the next step without any input.
  bool has_work() const;
  bool has_later_work() const;
  // When run() has work without any input, at the latest.
  Instant deadline() const;

  // ---- reads that no consumer's credit limits ----

  // Lets the queue read messages that it will only drop or dead-letter, in a later call of request_chunks().
  void request_read(QueueId queue);
  void request_chunks(std::size_t bytes_ahead, std::vector<broker::ChunkRequest>& loads);
  void on_read_ended(QueueId queue);

  // The amounts that the thresholds of these names limit.
  std::size_t in_flight_bytes() const;
  std::size_t record_bytes() const;
  std::size_t orphan_bytes() const;

 private:
  struct Parts;

  void add_rejected(broker::RejectedPublish rejected);

  std::unique_ptr<Parts> parts_;
  std::vector<broker::RejectedPublish> rejected_publishes_;
};

}  // namespace warren::shard
