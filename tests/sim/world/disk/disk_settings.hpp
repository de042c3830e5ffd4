// Faults, capacity and latency of a simulated disk.
#pragma once

#include <cstdint>
#include <limits>

#include "tests/sim/sim_context.hpp"

namespace warren::sim {

inline constexpr std::uint64_t kUnlimitedBytes = std::numeric_limits<std::uint64_t>::max();

// `..._error_each`: one operation in N fails; 0: none.
struct DiskSettings {
  std::uint64_t write_error_each = 0;  // writes, creates, renames and removals
  std::uint64_t sync_error_each = 0;
  std::uint64_t commit_error_each = 0;
  std::uint64_t read_error_each = 0;
  std::uint64_t flip_each = 0;  // one crash in N flips a durable bit; 0: none
  std::uint64_t capacity_bytes = kUnlimitedBytes;
  Micros latency_max = kMilli;  // of one operation
  Micros sync_delay = 0;        // each fsync and commit takes this much longer
  Micros hangs_until = 0;       // no fsync or commit ends before this time
};

enum class CrashKind : std::uint8_t {
  process,  // the process ends, the page cache survives
  power,    // unsynced data may be lost
};

}  // namespace warren::sim
