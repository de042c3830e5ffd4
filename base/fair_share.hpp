// The rule by which vhosts share a pool that has one limit for all of them (docs/guides/security.md).
#pragma once

#include <algorithm>
#include <cstdint>

namespace warren {

// Whether a vhost asks for more than its fair share of a pool. The last fifth of the pool is reserved for vhosts that
// use at most a twentieth of it, so one vhost can use most of the pool but cannot shut out the others. `own` and
// `total` include the requested amount.
constexpr bool exceeds_fair_share(std::uint64_t own, std::uint64_t total, std::uint64_t limit) {
  return total > limit - limit / 5 && own > std::max<std::uint64_t>(limit / 20, 1);
}

}  // namespace warren
