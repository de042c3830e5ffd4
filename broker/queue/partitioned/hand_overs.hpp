// The old partition's side of a slot hand-over: decides when the slots' new partition may start to deliver
// (docs/internals/slot-hand-over.md).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/time.hpp"
#include "broker/definitions/commands.hpp"
#include "broker/queue/fifo/fifo_messages.hpp"
#include "broker/queue/queue_protocol.hpp"
#include "broker/queue/settings.hpp"

namespace warren::broker {

// When a slot (the hash of a message key) moves to another partition, its older messages stay in the old partition, and
// the new partition parks the newer ones. This class runs in the old partition, and detects when none of the older
// messages is left.
//
// At first, the old partition still accepts in-flight publishes that were routed by the old slot map. When every shard
// has sent RoutesFlushed, the hand-over sets its *fence* at the next position, and no more are accepted. It ends when
// no message of its slots is left below the fence.
//
// No state is persisted: a new owner or process starts over, and the catalog ignores its predecessor's proposal.
class HandOvers {
 public:
  // The event that a hand-over waits for:
  // - publishers: RoutesFlushed from every shard. There is no fence yet.
  // - backlog: the delivery of all ready messages below the fence. A requeue leads back to this state.
  // - acks: the acks of the unacked messages in the moving slots.
  // - commit: the controller's commit of EndHandOver.
  enum class Wait : std::uint8_t { publishers, backlog, acks, commit };
  struct HandOver {
    HandOverId id = 0;
    WallSeconds since_s = 0;  // when this partition learned of the hand-over
    // When this partition learned of the hand-over. Once the wait limit has passed since then, the fence is set even if
    // some shard has not sent RoutesFlushed, so that an unresponsive node cannot block keys forever. That node's late
    // publishes are rejected.
    Instant known_since = 0;
    Wait wait = Wait::publishers;
    // All messages of the moving slots lie below this position. It is 0 if and only if `wait` is Wait::publishers.
    Position fence = 0;
    // The earliest time to propose EndHandOver for only some slots, or to repeat a proposal. kNever until the backlog
    // has been delivered once.
    Instant propose_at = kNever;
    bool has_proposed_end = false;  // whether the last EndHandOver proposal covered all slots
  };

  // Starts and ends hand-overs to match the slot map in `role`. Requires: `role` lives until the next call.
  void set_role(const PartitionRole& role, const Now& now);
  void on(const RoutesFlushed& flushed);
  // Whether the partition accepts new messages for the slots in this range: it owns them, or is handing them over and
  // has not set the fence yet.
  bool accepts(const SlotRange& range) const;
  // Whether an outgoing hand-over with an id up to `than` cannot end until one of the `ready` messages is delivered.
  // The partition then parks more messages than its limit allows, to reach that message. Otherwise two partitions that
  // exchange slots could deadlock.
  bool needs(const ReadyMessages& ready, HandOverId than) const;
  // Advances the hand-overs, and returns the EndHandOver commands to propose. Must be called after each batch, and at
  // deadline().
  std::vector<EndHandOver> step(const FifoMessages& messages, Instant wait_limit_ms, const Now& now);
  Instant deadline() const { return deadline_; }
  // The hand-overs in progress, oldest first.
  const std::vector<HandOver>& open() const { return open_; }
  // Checks the consistency of the hand-overs. `next_position`: the position of the partition's next new message.
  void check_invariants(Position next_position) const;

 private:
  // Whether every shard of every running node routes by a slot map that includes this hand-over.
  bool is_flushed(HandOverId id) const;
  // Returns the hand-over's slots that have unacked messages below the fence. Returns nullopt if there are too many to
  // list in one EndHandOver, or if a message is paged out, so that its slot is unknown.
  std::optional<std::vector<Slot>> busy_slots(const HandOver& hand_over, const UnackedMessages& unacked) const;
  // Returns an EndHandOver command for the slots that have no older messages left, if it is time to propose one.
  std::optional<EndHandOver> examine(HandOver& hand_over, const FifoMessages& messages, Instant now);

  const PartitionRole* role_ = nullptr;
  std::vector<HandOver> open_;  // exactly the hand-overs in the slot map whose source is this partition
  // The last RoutesFlushed command from each shard. Cleared when no hand-over is in progress.
  std::map<std::pair<NodeId, ShardIndex>, RoutesFlushed> flushed_;
  Instant examine_at_ = 0;  // the earliest time for the next examine(), which scans all unacked messages
  Instant deadline_ = kNever;
};

}  // namespace warren::broker
