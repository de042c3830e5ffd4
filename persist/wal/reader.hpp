// Reads the WAL of one shard, from a given start.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include "persist/file.hpp"
#include "persist/wal/wal.hpp"

namespace warren::persist {

// Called for each batch. The payload is valid only during the call.
using VisitBatch = std::function<void(BatchLocation place, std::string_view payload)>;

// Visits the valid batches from `start` on, in order.
//
// Every batch records which LSN was durable when it was written, and so may `start`. With that the reader distinguishes
// two kinds of gaps:
// - Bytes that were durable are damage. They are reported and copied to `damaged-<shard>-<lsn>` if there is space, and
//   reading continues after them.
// - Anything else is an unfinished write. Reading ends there, even if a power failure has left later batches valid.
//
// Errors: the directory cannot be read, or belongs to a newer version. Needs memory for one large batch at most.
Result<WalReport, IoError> read_wal(Directory& directory, std::uint32_t shard, WalStart start, const VisitBatch& visit);

// Shards that have WAL files, sorted.
Result<std::vector<std::uint32_t>, IoError> wal_shards(Directory& directory);

}  // namespace warren::persist
