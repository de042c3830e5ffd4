// The side of a partition that gives slots away: decides when their new partition may deliver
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

// When a slot moves, its older messages stay in the old partition, and the new one parks the newer ones. This class
// runs in the old partition, and finds the moment at which none of the older ones is left.
//
// A hand-over first accepts the publishes that are still on their way by the old slot map. When every shard has flushed
// its routes, it sets its *fence* at the next position and accepts no more. It ends when no message of the slots is
// left below the fence.
//
// Nothing is stored: another owner or process begins again, and the catalog ignores the proposal of the former one.
class HandOvers {
 public:
  // The event that a hand-over waits for:
  // - publishers: RoutesFlushed from every shard. There is no fence yet.
  // - backlog: the delivery of all ready messages below the fence. A requeue leads back to this state.
  // - acks: the acks of the messages of its slots.
  // - commit: the controller's commit of EndHandOver.
  enum class Wait : std::uint8_t { publishers, backlog, acks, commit };
  struct HandOver {
    HandOverId id = 0;
    WallSeconds since_s = 0;  // when it began here
    // The wait limit after this, the fence is set even if some shard has not flushed its routes, so that a silent node
    // does not hold keys for ever. Its late publishes are rejected.
    Instant known_since = 0;
    Wait wait = Wait::publishers;
    Position fence = 0;  // all messages of the slots are below it; zero exactly while it waits for publishers
    // The earliest time for a partial or a repeated proposal; kNever until the backlog has been delivered once.
    Instant propose_at = kNever;
    bool has_proposed_end = false;  // the last proposal was for all slots
  };

  // Follows the slot map of the role. Requires: `role` lives until the next call.
  void set_role(const PartitionRole& role, const Now& now);
  void on(const RoutesFlushed& flushed);
  // Whether the partition takes another message of a slot in this range: the slot is its own, or is leaving and has no
  // fence yet.
  bool accepts(const SlotRange& range) const;
  // Whether a hand-over that is not younger than `than` must deliver one of these messages before it can end. The
  // partition then parks messages beyond its limit to reach that one. Otherwise two partitions that exchange slots
  // could each wait for the other one.
  bool needs(const ReadyMessages& ready, HandOverId than) const;
  // Must be called after each batch, and at the deadline. Returns the commands to propose.
  std::vector<EndHandOver> step(const FifoMessages& messages, Instant wait_limit_ms, const Now& now);
  Instant deadline() const { return deadline_; }
  // Oldest first.
  const std::vector<HandOver>& open() const { return open_; }
  // `next_position`: that of the partition.
  void check_invariants(Position next_position) const;

 private:
  // Whether every shard of every running node routes by a slot map that has this hand-over.
  bool is_flushed(HandOverId id) const;
  // The slots of the hand-over that have unacked messages below the fence. None: they are more than one command can
  // name, or a message is paged out and its slot unknown.
  std::optional<std::vector<Slot>> busy_slots(const HandOver& hand_over, const UnackedMessages& unacked) const;
  // Returns the command that ends the hand-over for all slots that are not busy, if one is due.
  std::optional<EndHandOver> examine(HandOver& hand_over, const FifoMessages& messages, Instant now);

  const PartitionRole* role_ = nullptr;
  std::vector<HandOver> open_;  // exactly those in which the role's slot map has this partition as the source
  std::map<std::pair<NodeId, ShardIndex>, RoutesFlushed> flushed_;  // the last one of each shard, while any is open
  Instant examine_at_ = 0;  // the next examine() is not earlier, because it visits all unacked messages
  Instant deadline_ = kNever;
};

}  // namespace warren::broker
