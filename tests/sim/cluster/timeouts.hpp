// The timeouts of the nodes of one seed, and what they mean for the durations of faults and for the limits of checks.
#pragma once

#include <algorithm>

#include "base/rng.hpp"
#include "base/time.hpp"
#include "tests/sim/sim_context.hpp"

namespace warren::sim::multi_node {

// The constants of the simulator are meant for these defaults.
struct Timeouts {
  static constexpr Instant kHeartbeat_ms = 100;
  static constexpr Instant kDownAfter_ms = 600;
  static constexpr Instant kEndedAfter_ms = 60'000;
  static constexpr Instant kPublish_ms = 1000;

  Instant heartbeat_ms = kHeartbeat_ms;     // cluster_heartbeat_interval
  Instant down_after_ms = kDownAfter_ms;    // cluster_down_after
  Instant ended_after_ms = kEndedAfter_ms;  // net_ticktime
  Instant publish_ms = kPublish_ms;         // cluster_publish_timeout

  static Timeouts random(Rng& rng) {
    const auto between = [&](Instant low, Instant high) {
      return low + static_cast<Instant>(rng.below(static_cast<std::uint64_t>(high - low + 1)));
    };
    Timeouts timeouts;
    timeouts.down_after_ms = rng.one_in(2) ? between(250, 1000) : between(1000, 5000);
    if (rng.one_in(2) || timeouts.down_after_ms < 3 * kHeartbeat_ms)
      timeouts.heartbeat_ms = between(50, timeouts.down_after_ms / 3);
    if (rng.one_in(3)) timeouts.ended_after_ms = between(1000, 5000);
    if (rng.one_in(3)) timeouts.publish_ms = between(1000, 10'000);
    return timeouts;
  }

  // How much later than with the defaults the nodes agree that one of them is down.
  Micros detection_delay() const {
    return (std::max<Instant>(0, down_after_ms - kDownAfter_ms) + std::max<Instant>(0, heartbeat_ms - kHeartbeat_ms)) *
           kMilli;
  }
  // How much longer than with the defaults a publisher may wait.
  Micros publish_delay() const { return detection_delay() + (publish_ms - kPublish_ms) * kMilli; }
  // The duration that makes a fault as noticeable as `usual` does with the defaults.
  Micros stretch(Micros usual) const { return usual * std::max(down_after_ms, kDownAfter_ms) / kDownAfter_ms; }
};

}  // namespace warren::sim::multi_node
