// The clock against which one replica of a delayed queue stores its deadlines (decision 66).
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/time.hpp"
#include "broker/queue/storage/varint.hpp"

namespace warren::broker {

// The times that a DelayClock and the wall clock showed at the same moment.
struct ClockReading {
  std::int64_t own_ms = 0;
  WallMs wall_ms = 0;
};

inline void append_reading(ByteBuffer& out, ClockReading reading) {
  append_varint(out, static_cast<std::uint64_t>(reading.own_ms));
  append_varint(out, static_cast<std::uint64_t>(reading.wall_ms));
}
inline ClockReading read_reading(VarintReader& reader) {
  return {static_cast<std::int64_t>(reader.varint()), static_cast<WallMs>(reader.varint())};
}

// The clock for the stored deadlines of delayed messages. It follows the monotonic clock, so a jump of the wall clock
// moves no deadline. The wall clock only measures the time from the last stored reading to the next process start.
class DelayClock {
 public:
  // A new reading must be stored when the wall clock has shifted against the monotonic clock by half of this tolerance.
  static constexpr std::int64_t kTolerance_ms = 10;

  // Resumes the clock from its last stored reading. The clock may run slightly behind, but never starts before `last`.
  DelayClock(ClockReading last, const Now& now)
      : lead_ms_(last.own_ms + std::max<std::int64_t>(now.wall_ms() - last.wall_ms - kTolerance_ms, 0) -
                 now.instant_ms),
        last_(last) {}

  // Returns this clock's time at `now`, in the form that to_wall() and to_instant() take to convert deadlines.
  Now at(Instant now) const {
    return {now, (now + lead_ms_) / 1000, static_cast<std::int32_t>((now + lead_ms_) % 1000)};
  }
  ClockReading read(const Now& now) { return last_ = {now.instant_ms + lead_ms_, now.wall_ms()}; }
  ClockReading last_reading() const { return last_; }

 private:
  std::int64_t lead_ms_;  // how far this clock is ahead of the monotonic clock
  ClockReading last_;
};

}  // namespace warren::broker
