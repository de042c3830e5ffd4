// The offsets of a stream's messages. Positions jump when the owner changes or restarts; offsets do not (decision 65).
//
// An owner makes its map when it starts, and never changes a run. A mirror gets that map with the end of its catch-up.
// So every copy that can become the owner has the runs of all committed messages.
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
  // Retention has given up the messages below this offset. At most committed().
  Offset first() const { return first_; }
  // The messages below this offset are durable on a majority of the members. A stored value may be too low.
  Offset committed() const { return committed_; }
  // Requires: both only grow.
  void set_first(Offset first);
  void set_committed(Offset committed) { committed_ = committed; }

  // The first position of the epochs whose owners this copy has never caught up with. None: the map is empty.
  std::optional<Position> unknown_from() const;
  // The positions that are no part of the stream: retention has passed them, or no owner known here has kept them.
  PositionSet unused_positions() const;
  // Makes the map of a new owner that has these messages. Those behind committed() are numbered again, which changes
  // nothing for committed ones, and closes holes among the rest. Returns the position of the next new message, which
  // is at least `next`.
  Position take_over(const PositionSet& present, Position next);

  // Also for future messages. An offset below first() counts as first(). Requires: take_over().
  Position position_of(Offset offset) const;
  // None: the position is not part of the stream.
  std::optional<Offset> offset_of(Position position) const;
  // The offset of the first message at or behind the position. Requires: take_over().
  Offset offset_from(Position position) const;

  enum class Part : std::uint8_t { all_runs, last_run };
  void encode(ByteBuffer& out, Part part = Part::all_runs) const;
  // Applies an encoded map, and keeps the runs that precede its own. False: the bytes are invalid.
  bool merge(std::string_view bytes);

  void check_invariants() const;

 private:
  // Messages with consecutive positions, up to the offset of the next run.
  struct Run {
    Position position = 0;
    Offset offset = 0;
  };

  void append(Run run);

  std::vector<Run> runs_;  // ascending in both fields, and without common positions; the first one has first_
  Offset first_ = 0;
  Offset committed_ = 0;
};

}  // namespace warren::broker
