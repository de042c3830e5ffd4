// Settings for how a shard uses its disk.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/time.hpp"
#include "broker/queue/move_timeouts.hpp"

namespace warren::shard {

struct StorageSettings {
  bool enabled = false;                        // false: nothing is stored or paged out
  std::size_t ready_bytes = 32 << 20;          // ready messages in memory; beyond it the last ones are paged out
  std::size_t unacked_bytes = 128 << 20;       // unacked messages in memory; see ShardSettings::divide_memory()
  std::size_t chunk_bytes = 64 << 10;          // of a chunk, about
  std::size_t job_bytes = 4 << 20;             // of messages written by one job, about
  std::size_t read_ahead_bytes = 1 << 20;      // of a queue whose next messages are paged out
  std::size_t unsynced_bytes_max = 64 << 20;   // of the WAL; beyond it publishers are not read
  std::size_t direct_bytes = 256 << 10;        // with this much that is not durable, a backlog bypasses the WAL
  std::size_t direct_body_bytes = 1 << 20;     // a message with a body of this size bypasses it in any queue
  std::size_t catch_up_bytes = 64 << 20;       // that all catch-ups have read, and their mirrors have not acked
  std::size_t deferred_bytes = 64 << 20;       // of catch-ups, that all mirrors keep to apply them as a whole
  std::uint64_t catch_up_max_bytes_per_s = 0;  // per mirror; 0: see mirror::Replicator
  std::uint64_t segment_bytes = 0;             // of a file of the WAL, which the driver writes; 0: unknown
  std::uint32_t segments_kept = 2;             // full WAL segments before the oldest is flushed to the store
  Instant scrub_interval_ms = 0;               // between the beginnings of two passes of the Scrubber; 0: it is off
  std::uint64_t scrub_bytes_per_s = 2 << 20;   // not 0
  // Ready messages in memory of all replicated queues and mirrors; beyond it they are paged out. A change of the owner
  // hands them over in one step, whose time depends on their number and not on their bytes.
  std::size_t replicated_messages = 100'000;
  // How long an election waits for a missing member before it trusts the disks of the other ones after a crash.
  Instant member_wait_ms = broker::timeouts::kDefaultMemberWait_ms;
};

}  // namespace warren::shard
