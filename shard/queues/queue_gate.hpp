// Decides whether a queue gets an input now, later or not at all, and keeps the inputs that wait (decision 33).
//
// A queue that is not serving will usually serve again soon, here or on another node. So its clients wait, and are
// refused only when it has not served for the wait limit. queue_gate.cpp has the table for all phases and inputs.
//
// Invariants:
// - A queue's commands leave the gate in arrival order, and before all later commands.
// - Held publishes are bounded: numbered publishes by their senders' credit (Resender), the rest by
//   Thresholds::gate_bytes(). Beyond that they are refused, except during a transfer, which has a short timeout.
//   Other requests are bounded because a channel sends only one at a time.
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
#include "shard/flow/thresholds.hpp"
#include "shard/storage/store_jobs.hpp"

namespace warren::shard {

// The outputs of the QueueGate. Requires: the referenced objects outlive the call.
struct GateEffects {
  std::vector<broker::AddressedCommand>& requeued_commands;  // released commands, to be delivered before all others
  std::vector<broker::AddressedEvent>& events;               // the answers to refused commands
};

// Holds the inputs that a queue cannot process in its current phase. One gate serves all queues of a shard. It keeps no
// state for a queue that is serving.
class QueueGate {
 public:
  enum class Verdict : std::uint8_t { run, hold, refuse };

  // Requires: the references outlive this.
  QueueGate(Instant wait_limit_ms, broker::RemovalRecorder& removals, const Thresholds& thresholds = kDefaultThresholds)
      : wait_limit_ms_(wait_limit_ms), removals_(removals), thresholds_(thresholds) {}

  Instant wait_limit_ms() const { return wait_limit_ms_; }
  // Whether all inputs pass straight to the queue. If so, no other function of the gate needs to be called for the
  // queue.
  bool is_open(QueueId queue, broker::QueuePhase phase) const {
    return phase == broker::QueuePhase::serving && !waits_.contains(queue);
  }

  // Holds or refuses the commands that the queue cannot process in this phase, and returns the rest. update() must
  // follow.
  std::span<broker::AddressedCommand> admit(QueueId queue, broker::QueuePhase phase,
                                            std::span<broker::AddressedCommand> commands, Instant now,
                                            GateEffects effects);
  // Returns whether the queue may receive this chunk from the store now. If not, holds the chunk. update() must follow.
  bool admit(broker::QueuePhase phase, const ChunkReply& chunk, Instant now);
  // Decides whether an operator's job may remove messages from the queue now. The gate stores nothing for a held job,
  // which must ask again.
  Verdict admit_job(QueueId queue, broker::QueuePhase phase) const;

  // Releases the queue's held inputs if its phase has changed or its wait limit has expired. `must_refuse` ends the
  // wait early. Both update() and end() require that no list of commands is being delivered, because the rest of that
  // list would overtake the released commands.
  void update(QueueId queue, broker::QueuePhase phase, bool must_refuse, Instant now, GateEffects effects);
  // Releases all held inputs of the queue, because its epoch ends on this shard.
  void end(QueueId queue, GateEffects effects);
  // Drops the held commands that the node's sessions consider lost after a reset. The node sends them again, unless its
  // process has ended.
  void on_peer_reset(QueueId queue, NodeId node, bool has_ended);
  // Returns the released chunks, which must be delivered again.
  std::vector<ChunkReply> take_released_chunks() { return std::exchange(released_chunks_, {}); }

  // Whether the queue still is not serving and its wait has ended, so that inputs are no longer held for it.
  bool refuses(QueueId queue) const;
  // When update() is due for the queue.
  Instant deadline(QueueId queue) const;
  std::size_t held_bytes() const { return static_cast<std::size_t>(held_bytes_); }
  void check_invariants() const;

 private:
  // The held inputs of a queue that is not serving, or was not serving at its last update().
  struct Wait {
    broker::QueuePhase phase = broker::QueuePhase::serving;  // the phase in which the commands were held
    Instant ends_at = kNever;                                // when the wait ends; kNever if it has already ended
    std::vector<broker::AddressedCommand> commands = {};
    std::vector<ChunkReply> chunks = {};  // held chunks from the store; at most those that the queue has requested
  };

  Wait& wait_of(QueueId queue, broker::QueuePhase phase, Instant now);
  Verdict verdict_for(const broker::QueueCommand& command, broker::QueuePhase phase, const Wait& wait) const;
  // Answers the command with a refusal. Returns false if the command must reach the queue anyway, as a numbered publish
  // must.
  bool refuse(broker::AddressedCommand& addressed, broker::QueuePhase phase, GateEffects effects);
  void release(Wait& wait, GateEffects effects);

  Instant wait_limit_ms_;
  broker::RemovalRecorder& removals_;
  const Thresholds& thresholds_;
  FlatMap<QueueId, Wait> waits_;
  std::int64_t held_bytes_ = 0;  // total size of the unnumbered publishes in waits_
  std::vector<ChunkReply> released_chunks_;
};

}  // namespace warren::shard
