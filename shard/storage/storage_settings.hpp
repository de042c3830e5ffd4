// Settings for how a shard uses its disk.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/time.hpp"
#include "broker/queue/move_timeouts.hpp"

namespace warren::shard {

struct StorageSettings {
  bool enabled = false;                    // whether the shard uses the disk; if false, nothing is stored or paged out
  std::size_t chunk_bytes = 64 << 10;      // approximate size of a chunk
  std::size_t job_bytes = 4 << 20;         // approximate message bytes written by one store job
  std::size_t read_ahead_bytes = 1 << 20;  // how far a queue reads ahead in its paged-out messages
  // Once this many bytes are not yet durable, a backlog bypasses the WAL and goes directly to the store.
  std::size_t direct_bytes = 256 << 10;
  // A message with a body of at least this size bypasses the WAL, in any queue.
  std::size_t direct_body_bytes = 1 << 20;
  // Catch-up rate limit per mirror; 0: limited only while clients use the queue (see mirror::Replicator).
  std::uint64_t catch_up_max_bytes_per_s = 0;
  std::uint64_t segment_bytes = 0;            // size of a WAL segment file, as written by the driver; 0: unknown
  std::uint32_t segments_kept = 2;            // full WAL segments to keep before the oldest is flushed to the store
  Instant scrub_interval_ms = 0;              // time between the starts of two Scrubber passes; 0: no scrubbing
  std::uint64_t scrub_bytes_per_s = 2 << 20;  // the Scrubber's read rate; must not be 0
  // Limit for the number of ready messages in memory, over all replicated queues and mirrors; the excess is paged out.
  // An owner change hands them over in one step, whose duration depends on their number rather than their size.
  std::size_t replicated_messages = 100'000;
  // How long a queue election waits for a missing member before it trusts the disks of the other members, which may
  // have lost writes in a crash.
  Instant member_wait_ms = broker::timeouts::kDefaultMemberWait_ms;
};

}  // namespace warren::shard
