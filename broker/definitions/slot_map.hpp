// Assigns the slots of a partitioned queue to its partitions, and records the hand-overs between them
// (docs/internals/slot-hand-over.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "amqp/table.hpp"
#include "broker/definitions/slots.hpp"

namespace warren::broker {

// The index of a partition, below kPartitionsMax.
using PartitionNumber = std::uint16_t;
inline constexpr std::size_t kPartitionsMax = 256;

// Identifies a hand-over by the slot map version in which it began, so a later hand-over has a higher id. Zero means no
// hand-over.
using HandOverId = std::uint64_t;

// A run of adjacent slots with the same state. A slot is in at most one hand-over at a time, so a second move waits in
// `wanted`. For example, a slot moves from partition 0 to 1, and then to 2 before the first hand-over has ended:
//
//                      partition   source   wanted
//   first move         1           0        1
//   second move        1           0        2
//   first one ended    2           1        2
//   second one ended   2           none     2
struct SlotRange {
  Slot first = 0;
  Slot last = 0;
  PartitionNumber partition = 0;  // the partition that receives new messages
  // The hand-over in progress, or zero. Until it ends, `source` still holds older messages of these slots, and
  // `partition` delivers no message of these slots.
  HandOverId hand_over = 0;
  PartitionNumber source = 0;  // the partition that hands the slots over; zero without a hand-over
  PartitionNumber wanted = 0;  // the final destination; differs from `partition` only during a hand-over

  std::size_t size() const { return last - first + 1u; }
  bool is_leaving(PartitionNumber from) const { return hand_over != 0 && source == from; }
  bool is_arriving(PartitionNumber at) const { return hand_over != 0 && partition == at; }
  friend bool operator==(const SlotRange&, const SlotRange&) = default;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.first);
    visit.number(2, self.last);
    visit.number(3, self.partition);
    visit.number(4, self.hand_over);
    visit.number(5, self.source);
    visit.number(6, self.wanted);
  }
};

// Assigns every slot to a partition. Each change returns a new map, so catalogs and queues can share a map without
// copying it. A change sets SlotRange::wanted, and starts a hand-over for each moved slot that is not in one already.
struct SlotMap {
  // The number of ranges beyond which commands refuse to split a map. Hand-overs that end for only some of their slots
  // may exceed this limit, up to one range per slot.
  static constexpr std::size_t kRangesMax = 2048;

  // Ranges that cover all slots, in ascending order. Adjacent ranges differ in their state.
  std::vector<SlotRange> ranges;
  HandOverId version = 0;  // grows whenever hand-overs begin, so no hand-over has a higher id

  // Returns a map that divides the slots equally among this many partitions.
  static SlotMap even(std::size_t partitions);

  // Whether the ranges cover all slots, and name only partitions below this number.
  bool is_valid(std::size_t partitions) const;
  // Checks the map's consistency. `partitions`: the queue's total number of partitions. `in_use`: the number of
  // partitions that are not retired.
  void check_invariants(std::size_t partitions, std::size_t in_use) const;
  const SlotRange& range_of(Slot slot) const;
  // The number of slots whose new messages the partition gets.
  std::size_t slots_of(PartitionNumber partition) const;
  // Returns the partitions that are handing slots over, in ascending order.
  std::vector<PartitionNumber> sources() const;

  // Returns a map in which the slots first..last move to partition `to`. Requires: first <= last < kSlots.
  SlotMap moved(Slot first, Slot last, PartitionNumber to) const;
  // Returns a map that divides the slots equally among `partitions` partitions, and moves as few slots as possible.
  SlotMap resized(std::size_t partitions) const;
  // Returns a map in which this hand-over from `source` has ended, except for the slots in `busy`. The map is unchanged
  // if the hand-over has already ended.
  SlotMap ended(PartitionNumber source, HandOverId hand_over, std::span<const Slot> busy) const;

  friend bool operator==(const SlotMap&, const SlotMap&) = default;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.records(1, self.ranges, kSlots);
    visit.number(2, self.version);
  }
};

// Parses the value of x-partitions or of the policy key. Returns zero if the value is null or invalid.
PartitionNumber partition_count(const amqp::Value* value);

}  // namespace warren::broker
