// Sums of connections and channels per vhost and user.
#pragma once

#include <cstddef>

#include "broker/session/connection_counts.hpp"

namespace warren::cluster {

// The maximum number of vhosts and users whose clients are counted cluster-wide. Any others are counted per shard.
inline constexpr std::size_t kClientCountsMax = 1024;

// Add counts to `sum`, or subtract counts from it. Requires: all arguments are sorted by ClientTotal::key(), and `sum`
// contains `part`.
void add_counts(broker::session::ClientTotals& sum, const broker::session::ClientTotals& more);
void subtract_counts(broker::session::ClientTotals& sum, const broker::session::ClientTotals& part);

}  // namespace warren::cluster
