// Decides whether a queue gets an input now, later or not at all, and keeps the inputs that wait (decision 33).
//
// A queue that is not serving will usually serve again soon, here or on another node. So its clients wait, and are
// refused only when it has not served for the wait limit. queue_gate.cpp has the table for all phases and inputs.
//
// Invariants:
// - The commands of a queue leave the gate in the order in which they came, and before all later ones.
// - The publishes here are bounded: numbered ones by the credit of their senders (Resender), the rest by kHeldBytesMax.
//   A channel has one request at a time.
#pragma once

#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "base/flat_map.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/queue/effects.hpp"
#include "broker/queue/phase.hpp"
#include "shard/storage/store_jobs.hpp"

namespace warren::shard {

// Requires: the referenced objects outlive the call.
struct GateEffects {
  std::vector<broker::AddressedCommand>& requeued_commands;  // were held; to be delivered again before all others
  std::vector<broker::AddressedEvent>& events;               // the answers to refused commands
};

// One for all queues of a shard. A serving queue has no state here.
class QueueGate {
 public:
  // The unnumbered publishes that all queues together may hold, in waiting_publish_bytes(). Further ones are refused,
  // except during a transfer, which has a short time limit.
  static constexpr std::int64_t kHeldBytesMax = 16 << 20;

  enum class Verdict : std::uint8_t { run, hold, refuse };

  // Requires: `removals` outlives this.
  QueueGate(Instant wait_limit_ms, broker::RemovalRecorder& removals)
      : wait_limit_ms_(wait_limit_ms), removals_(removals) {}

  Instant wait_limit_ms() const { return wait_limit_ms_; }
  // Whether the queue gets every input at once. Then no other function needs to be called for it.
  bool is_open(QueueId queue, broker::QueuePhase phase) const {
    return phase == broker::QueuePhase::serving && !waits_.contains(queue);
  }

  // Holds or answers the commands that the queue must not get now, and returns the rest. update() must follow.
  std::span<broker::AddressedCommand> admit(QueueId queue, broker::QueuePhase phase,
                                            std::span<broker::AddressedCommand> commands, Instant now,
                                            GateEffects effects);
  // Returns whether the queue may get messages from the store now, and otherwise holds them. update() must follow.
  bool admit(broker::QueuePhase phase, const ChunkReply& chunk, Instant now);
  // For a step of an operator's job, which removes messages. The job asks again by itself.
  Verdict admit_job(QueueId queue, broker::QueuePhase phase) const;

  // Releases what the queue holds if its phase is another one, or its wait is over. `must_refuse`: it is over before
  // the limit. Requires, like end(): no list of commands is being delivered, whose rest would overtake the released
  // ones.
  void update(QueueId queue, broker::QueuePhase phase, bool must_refuse, Instant now, GateEffects effects);
  // The epoch of the queue ends on this shard: releases everything.
  void end(QueueId queue, GateEffects effects);
  // Drops the commands that the node's sessions count as lost, and will send again unless its process has ended.
  void on_peer_reset(QueueId queue, NodeId node, bool has_ended);
  // Returns the released chunks, which must be delivered again.
  std::vector<ChunkReply> take_released_chunks() { return std::exchange(released_chunks_, {}); }

  // Whether the queue's wait is over, although it does not serve.
  bool refuses(QueueId queue) const;
  // When update() is due for the queue.
  Instant deadline(QueueId queue) const;
  void check_invariants() const;

 private:
  // A queue that is not serving, or was not at its last update().
  struct Wait {
    broker::QueuePhase phase = broker::QueuePhase::serving;  // in which the commands were held
    Instant ends_at = kNever;                                // kNever: it is over
    std::vector<broker::AddressedCommand> commands = {};
    std::vector<ChunkReply> chunks = {};  // at most those that the queue has requested
  };

  Wait& wait_of(QueueId queue, broker::QueuePhase phase, Instant now);
  Verdict verdict_for(const broker::QueueCommand& command, broker::QueuePhase phase, const Wait& wait) const;
  // Returns false if the command must still go to the queue.
  bool refuse(broker::AddressedCommand& addressed, broker::QueuePhase phase, GateEffects effects);
  void release(Wait& wait, GateEffects effects);

  Instant wait_limit_ms_;
  broker::RemovalRecorder& removals_;
  FlatMap<QueueId, Wait> waits_;
  std::int64_t held_bytes_ = 0;  // of the unnumbered publishes in waits_
  std::vector<ChunkReply> released_chunks_;
};

}  // namespace warren::shard
