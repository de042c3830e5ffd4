#include "broker/queue/stream/offset_map.hpp"

#include <algorithm>
#include <iterator>
#include <span>

#include "base/check.hpp"
#include "broker/queue/storage/contents.hpp"
#include "broker/queue/storage/varint.hpp"

namespace warren::broker {

void OffsetMap::set_first(Offset first) {
  first_ = first;
  runs_.erase(runs_.begin(), std::prev(std::ranges::upper_bound(runs_, first, {}, &Run::offset)));
}

std::optional<Position> OffsetMap::unknown_from() const {
  if (runs_.empty()) return std::nullopt;
  return first_position(Epoch(epoch_of(runs_.back().position).value + 1));
}

void OffsetMap::append(Run run) {
  while (!runs_.empty() && (runs_.back().offset >= run.offset || runs_.back().position >= run.position))
    runs_.pop_back();
  if (runs_.empty() || run.position - runs_.back().position != run.offset - runs_.back().offset) runs_.push_back(run);
}

PositionSet OffsetMap::unused_positions() const {
  if (runs_.empty()) return {};
  std::vector<PositionRange> unused{{0, position_of(first_) - 1}, {*unknown_from(), ~Position{0} >> 1}};
  for (std::size_t next = 1; next < runs_.size(); ++next) {
    const Position end = runs_[next - 1].position + (runs_[next].offset - runs_[next - 1].offset);
    if (end < runs_[next].position) unused.push_back({end, runs_[next].position - 1});
  }
  return PositionSet::from_ranges(std::move(unused));
}

Position OffsetMap::take_over(const PositionSet& present, Position next) {
  // The stored committed() may be too low. This replica received its map after all messages that the last owner had
  // found and could read. A hole among those is damage, and that owner may have committed the offsets after it. So they
  // keep their offsets, up to the last one that is here.
  Offset offset = committed_;
  if (!runs_.empty() && !present.empty())
    offset = std::max(offset, std::min(offset_from(present.ranges().back().last + 1), runs_.back().offset));
  const Position tail = runs_.empty() ? 1 : offset == first_ ? position_of(first_) : position_of(offset - 1) + 1;
  for (const PositionRange& range : present.ranges()) {
    if (range.last < tail) continue;
    const Position first = std::max(range.first, tail);
    append({first, offset});
    offset += range.last - first + 1;
  }
  next = std::max(next, tail);
  append({next, offset});
  // If retention has removed everything, the new run has the first offset, and the one before it has no message.
  set_first(first_);
  return next;
}

Position OffsetMap::position_of(Offset offset) const {
  offset = std::max(offset, first_);
  const Run& run = *std::prev(std::ranges::upper_bound(runs_, offset, {}, &Run::offset));
  return run.position + (offset - run.offset);
}

std::optional<Offset> OffsetMap::offset_of(Position position) const {
  const auto next = std::ranges::upper_bound(runs_, position, {}, &Run::position);
  if (next == runs_.begin()) return std::nullopt;
  const Offset offset = std::prev(next)->offset + (position - std::prev(next)->position);
  return next == runs_.end() || offset < next->offset ? std::optional(offset) : std::nullopt;
}

Offset OffsetMap::offset_from(Position position) const {
  if (const std::optional<Offset> offset = offset_of(position)) return *offset;
  return std::ranges::upper_bound(runs_, position, {}, &Run::position)->offset;
}

void OffsetMap::encode(ByteBuffer& out, Part part) const {
  append_varint(out, first_);
  append_varint(out, committed_);
  for (const Run& run : std::span(runs_).last(part == Part::last_run ? 1 : runs_.size())) {
    append_varint(out, run.position);
    append_varint(out, run.offset);
  }
}

bool OffsetMap::merge(std::string_view bytes) {
  VarintReader reader(bytes);
  const Offset first = reader.varint();
  const Offset committed = reader.varint();
  do {
    const Run run{reader.varint(), reader.varint()};
    if (reader.ok()) append(run);
  } while (reader.ok() && !reader.at_end());
  if (runs_.empty()) return false;
  set_first(std::max(first, runs_.front().offset));
  committed_ = std::max(committed, first_);
  return reader.ok();
}

void OffsetMap::check_invariants() const {
  WARREN_CHECK(first_ <= committed_, "retention removes only committed messages");
  WARREN_CHECK(runs_.empty() || runs_.front().offset <= first_, "a run has the first offset");
  for (std::size_t at = 1; at < runs_.size(); ++at) {
    const Run& before = runs_[at - 1];
    const Run& run = runs_[at];
    WARREN_CHECK(first_ < run.offset, "runs below the first offset are dropped");
    WARREN_CHECK(before.offset < run.offset && before.position + (run.offset - before.offset) <= run.position,
                 "each offset has one position, and each position at most one offset");
  }
}

}  // namespace warren::broker
