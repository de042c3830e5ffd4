// The thresholds at which a shard makes work wait, pages messages out or drops them (decision 57).
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/ids.hpp"
#include "base/limits.hpp"
#include "base/work_budget.hpp"

namespace warren::shard {

// A shard's memory and work limits. The default values are the ceilings, which apply on a node with plenty of memory.
// divide_memory() lowers them to fit the memory watermark. shard/README.md lists who waits at each threshold, and what
// ends the wait.
struct Thresholds {
  static constexpr std::size_t kUnlimitedBytes = std::size_t{1} << 56;

  // ---- messages in queues ----

  // The memory limit for ready messages, above which queue tails are paged out.
  std::size_t ready_bytes = 32 << 20;
  // The memory limit for unacked messages, above which they are paged out.
  std::size_t unacked_bytes = kUnlimitedBytes;
  // The memory limit for deduplication keys, above which the oldest are forgotten. No alarm frees keys, so
  // message_bytes() omits this limit.
  std::size_t key_bytes = kUnlimitedBytes;

  // ---- publishes on their way to a queue or the disk ----

  // The memory limit for message bodies that are still arriving; see IncompleteMessages.
  std::size_t incomplete_bytes = kUnlimitedBytes;
  // The limit for WAL writes that await fsync, above which all publishers wait.
  std::size_t unsynced_bytes = 64 << 20;
  // The bytes that a shard publishes to a stalled disk before it blocks the publishers, so that light traffic is only
  // delayed.
  std::size_t stalled_disk_bytes = 1 << 20;
  // The limit for unprocessed publishes to one other shard or node; see PublishWindows. The functions below return
  // multiples of it.
  std::int64_t window_bytes = limits::kPublishWindowBytes;
  // The bytes that each connection may publish to full destinations per wait limit; see SessionHost::use_own_credit().
  std::int64_t own_credit_bytes = limits::kReadBytesMax;
  // The limit for publishes that are kept to be routed again; see ProvisionalRoutes. The limit applies separately to
  // publishes with and without confirms.
  std::size_t provisional_bytes = 32 << 20;
  // The limit for publishes held for the transient queues of crashed nodes; see EndingQueues.
  std::size_t ending_bytes = 64 << 20;

  // A node with more unprocessed bytes than this is overloaded. At full throughput, a frozen node reaches it in about
  // half a second.
  std::int64_t overloaded_bytes() const { return 4 * window_bytes; }
  // The unprocessed bytes for one node above which publishes that credit cannot slow down are refused.
  std::int64_t flooded_bytes() const { return 16 * window_bytes; }
  // The limit for publishes that the Resender keeps until they are confirmed. Above it, their publishers wait.
  std::int64_t resender_bytes() const { return 2 * window_bytes; }
  // While the QueueGate buffers more bytes than this, it refuses publishes without a producer sequence number.
  std::int64_t gate_bytes() const { return 2 * window_bytes; }
  // The limit for publishes that wait behind OrderBarriers. Above it, their publishers wait.
  std::int64_t barrier_bytes() const { return window_bytes / 2; }

  // ---- replication ----

  // The limit for data that all mirror catch-ups have read, and the mirrors have not acked yet.
  std::size_t catch_up_bytes = 64 << 20;
  // The limit for catch-up data that all mirrors buffer in order to apply it as a whole.
  std::size_t deferred_bytes = 64 << 20;
  // The limit for messages that replica merges have fetched and not yet stored. Merges run only after a failure, so
  // message_bytes() omits it.
  std::size_t merge_bytes = 32 << 20;

  // ---- dead letters ----

  // The memory limits for dead-lettering. docs/internals/dead-letters.md says what happens when each is exceeded.
  std::size_t dead_in_flight_bytes = 64 << 20;        // dead letters that are published and not confirmed
  std::size_t dead_record_bytes = 64 << 20;           // memory that dead messages use even when paged out
  std::size_t dead_orphan_bytes = 64 << 20;           // dead messages without a queue that wait for a stuck target
  std::int64_t route_units = WorkBudget::kStepUnits;  // work for one attempt to route a dead letter
  // Work per step for routing events and replayed histories; see InternalPublisher.
  std::int64_t internal_publish_units() const { return 4 * route_units; }

  // ---- clients ----

  std::size_t session_backlog_bytes = 16 << 20;  // unsent output above which a session gets no more deliveries
  // The memory for the channels and consumers of one vhost. The same limit applies to the vhost's unacked deliveries,
  // and to its unsent output. No alarm frees these, so they are not part of message_bytes().
  std::size_t vhost_channel_bytes = kUnlimitedBytes;
  // The memory limit for the histories of all x-recent-history exchanges. Every shard has the same messages, so this is
  // for the whole node.
  std::size_t history_bytes = kUnlimitedBytes;

  // The size from which a replication batch is sent to a majority of the members first, because it occupies a
  // connection for a long time.
  std::size_t long_batch_bytes() const { return unsynced_bytes / 2; }

  // The memory that the shard's messages take if every place where they can wait is at its threshold. It omits the
  // places that are used only while a node is cut off or has crashed.
  std::size_t message_bytes() const;
};

inline constexpr Thresholds kDefaultThresholds;

// The current size of one buffer in which messages wait.
struct WaitingBytes {
  const char* place;
  std::size_t bytes = 0;
  // The ceiling of the buffer's threshold. Input that the shard has already accepted is added even above the threshold.
  std::size_t ceiling_bytes = 0;
};

// The memory of a node, as last measured.
struct NodeMemory {
  // The memory watermark. Zero means that an operator has blocked all publishers, not that the node lacks memory.
  std::uint64_t watermark_bytes = 0;
  std::uint64_t other_bytes = 0;  // memory used for anything other than messages
  std::uint64_t free_bytes = 0;   // memory that is still unused below the watermark
  ShardIndex shards = 1;
};

// Returns the thresholds of one shard, so that it pages messages out and slows publishers down before the memory alarm
// must block them. No threshold exceeds its value in `ceilings`. If the shard's share of the watermark is at least 320
// MiB and no memory is free, message_bytes() fits into that share. In a smaller share, lower limits keep it usable.
Thresholds divide_memory(const Thresholds& ceilings, const NodeMemory& memory);

}  // namespace warren::shard
