// Time as an input of state machines, which never read a clock.
#pragma once

#include <cstdint>
#include <limits>

namespace warren {

// Monotonic milliseconds since an arbitrary start, for deadlines and intervals.
using Instant = std::int64_t;

// Seconds since 1970, for timestamps that users see.
using WallSeconds = std::int64_t;

// Milliseconds since 1970, for deadlines that survive a restart.
using WallMs = std::int64_t;

inline constexpr Instant kNever = std::numeric_limits<Instant>::max();

// A reading of the monotonic clock and the wall clock. The driver takes one per input.
struct Now {
  Instant instant_ms = 0;
  WallSeconds wall_s = 0;
  std::int32_t wall_fraction_ms = 0;  // milliseconds within the current second

  constexpr WallMs wall_ms() const { return wall_s * 1000 + wall_fraction_ms; }
};

// Convert a deadline from the monotonic clock to the wall clock for storage, and back. kNever stays kNever.
constexpr WallMs to_wall(Instant deadline, const Now& now) {
  return deadline == kNever ? kNever : deadline - now.instant_ms + now.wall_ms();
}
constexpr Instant to_instant(WallMs deadline, const Now& now) {
  return deadline == kNever ? kNever : deadline - now.wall_ms() + now.instant_ms;
}

}  // namespace warren
