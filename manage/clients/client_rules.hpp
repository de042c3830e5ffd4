// Doctor rules for clients that have reached their share of a node's memory.
#pragma once

#include <cstdint>
#include <string_view>

#include "broker/session/connection_counts.hpp"
#include "manage/clients/session_rows.hpp"
#include "manage/core/problem.hpp"

namespace warren::manage {

// Reports a connection whose consumers receive nothing because it holds too many unacked messages.
void find_session_problems(const SessionListing& listing, ProblemList& problems);

// Reports the vhosts whose channels and consumers on one shard are near `bytes_max`.
void find_channel_memory_problems(const broker::session::ConnectionCounts& counts, std::uint64_t bytes_max,
                                  const broker::Catalog& catalog, std::string_view node, ProblemList& problems);

}  // namespace warren::manage
