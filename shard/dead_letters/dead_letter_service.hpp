// Delivers the dead messages of a shard's queues, and the due messages of its delayed queues, to their targets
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

// Consumes the DeadMessages of each queue, like a consumer with credit. QueueHost reports the end of each queue's
// batch, and then calls run().
class DeadLetterService {
 public:
  // Requires: all references outlive this.
  DeadLetterService(const broker::Catalog& catalog, broker::Router& router, const LocalQueues& queues,
                    broker::RemovalRecorder& removals, const Thresholds& thresholds);
  ~DeadLetterService();

  // Starts the service. Target queues send their confirms to `self`. Sequence numbers start after `last_sequence`,
  // because the numbers of an earlier process must not be reused.
  void start(SessionRef self, std::uint64_t last_sequence);

  struct Conditions {
    bool is_behind = false;     // the target queues have not processed the dead letters of earlier steps yet
    bool is_congested = false;  // the disk or another shard is far behind
    BusyTargets is_busy = {};
  };
  // Each step calls begin_step() before its input, and set_conditions() after it.
  void begin_step(const Now& now);
  void set_conditions(Conditions conditions);

  // ---- inputs from the queues ----

  // Queues append their rejected publishes to this list, and run() consumes it.
  std::vector<broker::RejectedPublish>& rejected_publishes() { return rejected_publishes_; }
  // Picks up the queue's new dead messages. Must be called after each Queue::end_batch().
  void on_batch_ended(const LocalQueue& queue, broker::QueuePhase phase);
  // Called when a batch's dead messages are replicated, with the event that DeadMessages::end_batch() produced.
  void on_replicated(const broker::Delivery& event);
  // Takes over the in-memory dead messages of a deleted queue. Returns how many of the queue's dead messages are not
  // lost.
  std::size_t adopt(const LocalQueue& queue);
  // Forgets a queue's dead messages. Must be called when the queue leaves the shard. The queue's next owner republishes
  // its unconfirmed dead letters.
  void on_queue_left(QueueId queue);

  // ---- inputs from the targets ----

  void on_reply(const broker::QueueEvent& event);
  // These three functions end the publishes whose confirms may have been lost through a peer failure or an owner
  // change; see the ConfirmedPublisher functions of the same names.
  void on_peer_reset(NodeId node);
  void on_forwarded_lost(NodeId node);
  void on_owner_changes(std::span<const broker::OwnerChanged> moves, bool missed);

  // ---- work ----

  // Routes and publishes as many dead letters as the step allows. Returns the queues that need an end_batch(); some of
  // them may have left the shard.
  std::vector<QueueId> run(Rng& rng, const HostEffects& effects);
  // Whether run() has work now (has_work), or will have work in the next step even without input (has_later_work).
  bool has_work() const;
  bool has_later_work() const;
  // The latest time at which run() must be called, even without input.
  Instant deadline() const;

  // ---- chunk reads that are not limited by a consumer's credit ----

  // Lets the queue read messages that it will only drop or dead-letter, in a later call of request_chunks().
  void request_read(QueueId queue);
  void request_chunks(std::size_t bytes_ahead, std::vector<broker::ChunkRequest>& loads);
  void on_read_ended(QueueId queue);

  // The current memory use, which the Thresholds named dead_*_bytes limit.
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
