// Makes the thresholds of a shard so small that the light load of a simulation reaches them.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/rng.hpp"
#include "shard/flow/thresholds.hpp"

namespace warren::sim {

// Divides each threshold by a power of two of its own, up to 4,096, as FoundationDB does with its knobs. Those that
// are small already keep their values. The thresholds for paging are left to the StoragePlan.
inline void shrink(shard::Thresholds& thresholds, Rng& rng) {
  const shard::Thresholds usual{.incomplete_bytes = 4 << 20};
  const auto divide = [&]<class Value>(Value shard::Thresholds::*threshold) {
    const std::uint64_t halvings = rng.one_in(2) ? 12 : rng.below(13);
    thresholds.*threshold = std::min(thresholds.*threshold, static_cast<Value>(usual.*threshold >> halvings));
  };
  using T = shard::Thresholds;
  for (const auto bytes : {&T::incomplete_bytes, &T::unsynced_bytes, &T::stalled_disk_bytes, &T::catch_up_bytes,
                           &T::deferred_bytes, &T::merge_bytes, &T::dead_in_flight_bytes, &T::dead_record_bytes,
                           &T::dead_orphan_bytes, &T::session_backlog_bytes, &T::provisional_bytes})
    divide(bytes);
  for (const auto value : {&T::window_bytes, &T::own_credit_bytes, &T::route_units}) divide(value);
}

}  // namespace warren::sim
