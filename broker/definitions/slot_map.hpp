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

// The version of the map in which a hand-over began, so a higher id is a younger hand-over. Zero: none.
using HandOverId = std::uint64_t;

// Neighbouring slots with the same state. A slot has one hand-over at a time, so a second move waits in `wanted`. If it
// is moved from partition 0 to 1, and to 2 before that has ended:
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
  // During a hand-over `source` still holds older messages, and `partition` delivers none of these slots.
  HandOverId hand_over = 0;
  PartitionNumber source = 0;  // zero without a hand-over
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

// The map is a value: every change returns another one, so that catalogs and queues can share a map without copying it.
// A change sets `wanted`, and hand-overs begin by themselves for the slots that are free to move.
struct SlotMap {
  // Commands refuse to split a map into more ranges. Hand-overs that end in parts may exceed this, up to a range for
  // each slot.
  static constexpr std::size_t kRangesMax = 2048;

  std::vector<SlotRange> ranges;  // ascending; they cover all slots, and neighbours differ in their state
  HandOverId version = 0;         // grows whenever hand-overs begin, so no hand-over has a higher id

  // Returns a map that divides the slots equally among this many partitions.
  static SlotMap even(std::size_t partitions);

  // Whether the ranges cover all slots, and name only partitions below this number.
  bool is_valid(std::size_t partitions) const;
  // `partitions`: the queue's total number of partitions. `in_use`: the number that are not retired.
  void check_invariants(std::size_t partitions, std::size_t in_use) const;
  const SlotRange& range_of(Slot slot) const;
  // The number of slots whose new messages the partition gets.
  std::size_t slots_of(PartitionNumber partition) const;
  // The partitions that hand slots over, ascending.
  std::vector<PartitionNumber> sources() const;

  // Moves the slots first..last to a partition. Requires: first <= last < kSlots.
  SlotMap moved(Slot first, Slot last, PartitionNumber to) const;
  // Gives equal shares to that many partitions, and moves as few slots as possible.
  SlotMap resized(std::size_t partitions) const;
  // Ends the hand-over from the source, except for the slots in `busy`. Has no effect if it has ended already.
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
