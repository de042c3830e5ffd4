// A set of positions, stored as ranges, because most positions are consecutive.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/ids.hpp"

namespace warren::broker {

// A range of message positions, including both `first` and `last`.
struct PositionRange {
  Position first = 0;
  Position last = 0;

  // Widens this range so that it includes `other`. A range whose `first` is 0 counts as empty.
  void cover(const PositionRange& other) {
    if (other.first == 0) return;
    first = first == 0 ? other.first : std::min(first, other.first);
    last = std::max(last, other.last);
  }
  friend constexpr bool operator==(const PositionRange&, const PositionRange&) = default;
};

// Adds a position to ranges that are collected for PositionSet::from_ranges(). A position that follows the last range
// extends it, so a backlog leaves few ranges to sort.
inline void append_position(Position position, std::vector<PositionRange>& ranges) {
  if (!ranges.empty() && ranges.back().last + 1 == position)
    ranges.back().last = position;
  else
    ranges.push_back({position, position});
}

// A set of message positions, stored as sorted ranges that neither overlap nor touch.
class PositionSet {
 public:
  PositionSet() = default;
  // Builds a set from ranges, which may be in any order and may touch or overlap.
  static PositionSet from_ranges(std::vector<PositionRange> ranges);
  // Returns every position from `first` on that a message can have.
  static PositionSet all_from(Position first) { return from_ranges({{first, ~Position{0} >> 1}}); }

  // Adds the positions first..last. Requires: all positions in the set are below `first`.
  void append(Position first, Position last);
  bool empty() const { return ranges_.empty(); }
  bool contains(Position position) const;
  // Whether the set has a position in first..last.
  bool intersects(Position first, Position last) const;
  std::uint64_t count() const;
  // Returns the set difference: the positions of this set that are not in `other`.
  PositionSet without(const PositionSet& other) const;
  // Returns the intersection of this set and `other`.
  PositionSet within(const PositionSet& other) const { return without(without(other)); }
  // Returns the positions below `end`.
  PositionSet below(Position end) const;
  const std::vector<PositionRange>& ranges() const { return ranges_; }
  friend bool operator==(const PositionSet&, const PositionSet&) = default;

 private:
  std::vector<PositionRange> ranges_;
};

}  // namespace warren::broker
