#include "broker/definitions/slot_map.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/check.hpp"
#include "base/work_budget.hpp"

namespace warren::broker {
namespace {

// A map with a range for each slot. Changes work on this form, and next_map() joins the ranges again.
using Slots = std::vector<SlotRange>;

Slots expand(const SlotMap& map) {
  WorkBudget::spend_from_all(kSlots);
  Slots slots;
  slots.reserve(kSlots);
  for (const SlotRange& range : map.ranges)
    for (std::size_t slot = range.first; slot <= range.last; ++slot) {
      slots.push_back(range);
      slots.back().first = slots.back().last = static_cast<Slot>(slot);
    }
  return slots;
}

auto state_of(const SlotRange& range) { return std::tie(range.partition, range.hand_over, range.source, range.wanted); }

// Begins a hand-over for every slot that is wanted elsewhere and has none, and joins equal neighbours.
SlotMap next_map(Slots slots, HandOverId version) {
  SlotMap map{{}, version};
  for (SlotRange& slot : slots) {
    if (slot.hand_over == 0 && slot.wanted != slot.partition) {
      slot.hand_over = map.version = version + 1;
      slot.source = std::exchange(slot.partition, slot.wanted);
    }
    if (!map.ranges.empty() && state_of(map.ranges.back()) == state_of(slot))
      map.ranges.back().last = slot.last;
    else
      map.ranges.push_back(slot);
  }
  return map;
}

std::size_t first_slot(std::size_t partition, std::size_t partitions) { return partition * kSlots / partitions; }

}  // namespace

SlotMap SlotMap::even(std::size_t partitions) {
  SlotMap map;
  for (PartitionNumber number = 0; number < partitions; ++number)
    map.ranges.push_back({.first = static_cast<Slot>(first_slot(number, partitions)),
                          .last = static_cast<Slot>(first_slot(number + 1u, partitions) - 1),
                          .partition = number,
                          .wanted = number});
  return map;
}

bool SlotMap::is_valid(std::size_t partitions) const {
  std::size_t next = 0;
  for (const SlotRange& range : ranges) {
    if (range.first != next || range.last < range.first) return false;
    if (std::max({range.partition, range.source, range.wanted}) >= partitions) return false;
    next = range.last + 1u;
  }
  return next == kSlots;
}

void SlotMap::check_invariants(std::size_t partitions, std::size_t in_use) const {
  WARREN_CHECK(is_valid(partitions), "each slot belongs to one partition that exists");
  const SlotRange* before = nullptr;
  for (const SlotRange& range : ranges) {
    WARREN_CHECK(range.wanted < in_use, "a retired partition gets no slots");
    if (range.hand_over == 0)
      WARREN_CHECK(range.source == 0 && range.wanted == range.partition, "a slot moves only by a hand-over");
    else
      WARREN_CHECK(range.source != range.partition && range.hand_over <= version,
                   "a hand-over is between two partitions, and began with a version of the map");
    WARREN_CHECK(before == nullptr || state_of(*before) != state_of(range), "equal neighbours are one range");
    before = &range;
  }
}

const SlotRange& SlotMap::range_of(Slot slot) const {
  return *std::ranges::lower_bound(ranges, slot, {}, &SlotRange::last);
}

std::size_t SlotMap::slots_of(PartitionNumber partition) const {
  std::size_t slots = 0;
  for (const SlotRange& range : ranges) slots += range.partition == partition ? range.size() : 0;
  return slots;
}

std::vector<PartitionNumber> SlotMap::sources() const {
  std::vector<PartitionNumber> found;
  for (const SlotRange& range : ranges)
    if (range.hand_over != 0) found.push_back(range.source);
  std::ranges::sort(found);
  found.erase(std::unique(found.begin(), found.end()), found.end());
  return found;
}

SlotMap SlotMap::moved(Slot first, Slot last, PartitionNumber to) const {
  WARREN_CHECK(first <= last && last < kSlots, "only slots that exist are moved");
  Slots slots = expand(*this);
  for (std::size_t slot = first; slot <= last; ++slot) slots[slot].wanted = to;
  return next_map(std::move(slots), version);
}

SlotMap SlotMap::resized(std::size_t partitions) const {
  Slots slots = expand(*this);
  // Each partition keeps its slots up to its new share. The rest, and all slots of retired partitions, go to the
  // partitions that still have room.
  std::vector<std::size_t> room(kPartitionsMax);
  for (std::size_t number = 0; number < partitions; ++number)
    room[number] = first_slot(number + 1, partitions) - first_slot(number, partitions);
  std::vector<SlotRange*> surplus;
  for (SlotRange& slot : slots)
    if (room[slot.wanted] == 0)
      surplus.push_back(&slot);
    else
      --room[slot.wanted];
  PartitionNumber taker = 0;
  for (SlotRange* slot : surplus) {
    while (room[taker] == 0) ++taker;
    --room[slot->wanted = taker];
  }
  SlotMap map = next_map(slots, version);
  if (map.ranges.size() <= kRangesMax) return map;
  // Moving few slots has fragmented the map too much. One range for each partition moves more slots, but is small.
  for (const SlotRange& range : even(partitions).ranges)
    for (std::size_t slot = range.first; slot <= range.last; ++slot) slots[slot].wanted = range.partition;
  return next_map(std::move(slots), version);
}

SlotMap SlotMap::ended(PartitionNumber source, HandOverId hand_over, std::span<const Slot> busy) const {
  Slots slots = expand(*this);
  for (SlotRange& slot : slots) {
    if (!slot.is_leaving(source) || slot.hand_over != hand_over) continue;
    if (std::ranges::find(busy, slot.first) != busy.end()) continue;
    slot.hand_over = 0;
    slot.source = 0;
  }
  return next_map(std::move(slots), version);
}

PartitionNumber partition_count(const amqp::Value* value) {
  const std::int64_t count = value == nullptr ? 0 : amqp::as_integer(*value).value_or(0);
  return count > 0 && count <= std::int64_t{kPartitionsMax} ? static_cast<PartitionNumber>(count) : 0;
}

}  // namespace warren::broker
