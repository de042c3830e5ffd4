// Maps between a stream's offsets and its messages' positions. Positions jump when the owner changes or restarts;
// offsets have no gaps (decision 65).
//
// The map consists of runs of consecutive positions. An owner builds its map when it starts, and never changes a run. A
// mirror receives that map at the end of its catch-up. So every replica that can become the owner knows the runs of all
// committed messages.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "broker/queue/storage/position_set.hpp"

namespace warren::broker {

// The number of a message in its stream, from 0 on and without gaps.
using Offset = std::uint64_t;

class OffsetMap {
 public:
  // The stream's first offset: retention has discarded the messages below it. At most committed().
  Offset first() const { return first_; }
  // The messages below this offset are durable on a majority of the members. A stored value may be too low.
  Offset committed() const { return committed_; }
  // set_first() and set_committed() advance these offsets. Requires: the new offset is not lower than the current one.
  void set_first(Offset first);
  void set_committed(Offset committed) { committed_ = committed; }

  // Returns the first position whose offset this replica cannot know, or nullopt if the map is empty. That position
  // follows the last epoch in the map: this replica has never caught up with an owner of a later epoch.
  std::optional<Position> unknown_from() const;
  // The positions that are not part of the stream: retention has discarded them, or no owner known to this replica kept
  // them.
  PositionSet unused_positions() const;
  // Builds the map for a new owner that holds the messages at `present`. Messages from committed() on get consecutive
  // offsets again, which closes gaps but never changes the offset of a committed message. Returns the position of the
  // next new message, which is at least `next`.
  Position take_over(const PositionSet& present, Position next);

  // Returns the position for an offset, even if that message does not exist yet. An offset below first() counts as
  // first(). Requires: take_over() was called.
  Position position_of(Offset offset) const;
  // Returns the offset of the message at `position`, or nothing if the position is not part of the stream.
  std::optional<Offset> offset_of(Position position) const;
  // The offset of the first message at or after the position. Requires: take_over() was called.
  Offset offset_from(Position position) const;

  enum class Part : std::uint8_t { all_runs, last_run };
  void encode(ByteBuffer& out, Part part = Part::all_runs) const;
  // Merges an encoded map into this one, keeping the existing runs that precede the encoded runs. Returns false if the
  // bytes are invalid.
  bool merge(std::string_view bytes);

  void check_invariants() const;

 private:
  // A sequence of messages with consecutive positions. It starts at `position` and `offset`, and ends at the offset of
  // the next run.
  struct Run {
    Position position = 0;
    Offset offset = 0;
  };

  void append(Run run);

  std::vector<Run> runs_;  // ascending by position and offset, without overlap; the first run contains first_
  Offset first_ = 0;
  Offset committed_ = 0;
};

}  // namespace warren::broker
