// The arrival times of a queue's messages, to the second, so that operators can see how long the oldest one has waited.
//
// A timestamp in each message would make a backlog larger and change every format. Positions grow with time, so one
// *mark* (position and time) for each second with a publish carries the same information (docs/internals/storage.md).
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"

namespace warren::broker {

class ArrivalTimes {
 public:
  // Records that the messages from position `first` up to the next mark arrived in the second `time_s`. Once old marks
  // have been thinned out, some of these messages may have arrived later.
  struct Mark {
    Position first = 0;
    WallSeconds time_s = 0;
    friend constexpr bool operator==(const Mark&, const Mark&) = default;
  };
  // The number of marks above which old marks are thinned out. A message's age is then slightly overestimated.
  static constexpr std::size_t kMarksMax = 512;

  bool empty() const { return marks_.empty(); }
  std::size_t size() const { return marks_.size(); }
  std::size_t heap_bytes() const { return marks_.capacity() * sizeof(Mark); }
  // The most recent mark. Requires: there is at least one mark.
  Mark last() const { return marks_.back(); }

  // Whether a message that arrives now needs a new mark, because no mark exists for the current second.
  bool needs_mark(const Now& now) const { return marks_.empty() || marks_.back().time_s != now.wall_s; }
  // Appends a mark, and removes existing marks that contradict it: those with later positions, and those with later
  // times, which remain after the clock was set back.
  void add(Mark mark);
  // Drops the marks that cover only positions below `oldest`. The last mark is always kept.
  void forget_below(Position oldest);

  // Returns the arrival time of the message at `position`, or nullopt if there are no marks. A message before the first
  // mark was stored by a version that kept no times, and gets the time of the first mark as the closest estimate.
  std::optional<WallSeconds> time_of(Position position) const;

  // Encodes the marks with times relative to `origin_s`. For a peer, `origin_s` is the current wall clock of the node
  // that encodes or merges, because the clocks of two nodes may differ (docs/internals/storage.md). On disk it is zero.
  void encode(ByteBuffer& out, WallSeconds origin_s = 0) const;
  static void encode(ByteBuffer& out, Mark mark, WallSeconds origin_s = 0);
  // Decodes marks and adds them. Returns false if the bytes are invalid; marks decoded before the error are kept.
  bool merge(std::string_view encoded, WallSeconds origin_s = 0);

  friend bool operator==(const ArrivalTimes&, const ArrivalTimes&) = default;

 private:
  void thin_out();

  std::vector<Mark> marks_;  // at most kMarksMax marks, whose positions and times are strictly ascending
};

}  // namespace warren::broker
