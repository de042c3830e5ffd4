// The side of a partition that gives slots away: decides when their new partition may deliver (decision 61).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/time.hpp"
#include "broker/catalog/commands.hpp"
#include "broker/queue/queue_protocol.hpp"
#include "broker/queue/settings.hpp"
#include "broker/queue/types/classic_messages.hpp"

namespace warren::broker {

// A hand-over first accepts the publishes that are still on their way. When every shard has flushed its routes, it sets
// its *fence* at the next position and accepts no more. It ends when no message of the slots is left below the fence.
// Nothing is stored: another owner or process begins again, and the catalog ignores the result of the former one.
class HandOvers {
 public:
  // Publishes that arrive later than this are rejected, so that a silent node does not hold keys for ever.
  static constexpr Instant kFlushTimeout_ms = 10'000;

  enum class Wait : std::uint8_t { publishers, backlog, acks, commit };
  struct HandOver {
    HandOverId id = 0;
    WallSeconds since_s = 0;
    Instant flush_until = 0;
    Wait wait = Wait::publishers;
    Position fence = 0;             // zero exactly while it waits for publishers
    Instant propose_at = kNever;    // the earliest time for the next proposal; never before the backlog is delivered
    bool has_proposed_end = false;  // without busy slots
  };

  // Follows the slot map of the role. Requires: `role` lives until the next call.
  void set_role(const PartitionRole& role, const Now& now);
  void on(const RoutesFlushed& flushed);
  // Whether the partition takes another message of a slot in this range.
  bool accepts(const SlotRange& range) const;
  // Whether a hand-over that is not younger than `than` must deliver one of these messages before it can end.
  bool needs(const ReadyMessages& ready, HandOverId than) const;
  // Must be called after each batch, and at the deadline. Returns the commands to propose.
  std::vector<EndHandOver> step(const ClassicMessages& messages, const Now& now);
  Instant deadline() const { return deadline_; }
  // Oldest first.
  const std::vector<HandOver>& open() const { return open_; }
  // `next_position`: that of the partition.
  void check_invariants(Position next_position) const;

 private:
  bool is_flushed(HandOverId id) const;
  // None: more than one command can name, or unknown ones.
  std::optional<std::vector<Slot>> busy_slots(const HandOver& hand_over, const UnackedMessages& unacked) const;
  std::optional<EndHandOver> examine(HandOver& hand_over, const ClassicMessages& messages, Instant now);

  const PartitionRole* role_ = nullptr;
  std::vector<HandOver> open_;  // exactly those in which the role's slot map has this partition as the source
  std::map<std::pair<NodeId, ShardIndex>, RoutesFlushed> flushed_;  // the last one of each shard, while any is open
  Instant examine_at_ = 0;  // not earlier, because it visits all unacked messages
  Instant deadline_ = kNever;
};

}  // namespace warren::broker
