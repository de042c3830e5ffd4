// The rule by which vhosts share a pool that has one limit for all of them (docs/guides/security.md).
#pragma once

#include <algorithm>
#include <cstdint>

namespace warren {

// The last fifth of a pool is kept for vhosts that have at most a twentieth of it. So one vhost can use most of the
// pool, and cannot shut out the other ones. `own` and `total` include what the vhost asks for.
constexpr bool exceeds_fair_share(std::uint64_t own, std::uint64_t total, std::uint64_t limit) {
  return total > limit - limit / 5 && own > std::max<std::uint64_t>(limit / 20, 1);
}

}  // namespace warren
