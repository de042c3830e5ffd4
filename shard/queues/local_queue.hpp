// A queue that this shard owns, with everything that its host keeps about it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "broker/catalog/catalog.hpp"
#include "broker/counts/queue_traffic.hpp"
#include "broker/queue/queue.hpp"
#include "broker/queue/storage/paging_list.hpp"
#include "mirror/election.hpp"
#include "mirror/replicator.hpp"
#include "mirror/verification.hpp"
#include "shard/queues/dead_letter_source.hpp"

namespace warren::shard {

// The state of an owner that does not know yet that it has every confirmed message.
struct Candidate {
  explicit Candidate(Instant now) : election(now) {}

  Instant deadline() const { return merge ? std::min(merge->deadline(), resumes_at) : election.deadline(); }
  // The next win begins another one, for the messages that are still missing.
  void cancel_merge() {
    if (merge) sources.clear();
    merge.reset();
  }

  mirror::Election election;
  std::optional<mirror::Merge> merge;        // while there is one, the election rests
  Instant resumes_at = kNever;               // of a merge whose batch has to wait
  std::vector<mirror::MergeSource> sources;  // of that merge, or else of the last one, which is complete
  std::uint64_t merged_count = 0;            // the messages that the complete merges have added
};

struct LocalQueue {
  LocalQueue(const broker::QueueDefinition& definition, const broker::QueueSettings& settings, const Now& now);
  void set_dead_letter_target(const broker::QueueDefinition& definition,
                              const std::optional<broker::DeadLetterTarget>& target);
  // `contested`: see EpochHistory.
  void load(broker::QueueContents contents, Epoch contested);

  // Returns whether end_batch has work.
  bool on_mirror_reply(NodeId from, mirror::ReplicationBody& reply, const Now& now);
  // The copy is now the one that counts, as of this batch of its epoch.
  void take_stamp(std::uint64_t batch, broker::WalRecordWriter& wal);

  QueueRef ref;
  std::unique_ptr<broker::Queue> queue;
  broker::PagedMessages paged;
  broker::PolicyList::EffectivePolicyPtr policy;         // null: none
  std::shared_ptr<const DeadLetterSource> dead_letters;  // null: dead messages are dropped
  std::unique_ptr<mirror::Replicator> replicator;        // null: it has no mirrors
  std::unique_ptr<Candidate> candidate;                  // null: the election is over, or none was needed
  std::unique_ptr<mirror::CopyRelease> release;          // null: it is a candidate, or has no retained copies
  std::unique_ptr<mirror::Verification> verification;    // null: none
  std::unique_ptr<broker::QueueTraffic> traffic;         // null: no message yet
  Instant transfer_retry_ms = kNever;                    // when to try again to move to the owner that a policy wants
  Instant scheduled_ms = kNever;  // of its timer; after end_batch, no deadline of its parts is earlier
  // During the election, the state from before this epoch. Afterwards the stamp has the replicator's last batch. It is
  // zero if the queue was never replicated.
  broker::CopyState copy;
  Position copied_end = 0;
  std::uint64_t counted_bytes = 0;  // see QueueSizeTracker
  std::uint32_t movable_at_s = 0;   // the earliest time of its next transfer
  std::uint32_t seen_changes = 0;   // see QueueSweep::changes_after()
  broker::StatsInterval last_used = 0;
  bool dirty = false;           // has had input in this batch, and is in QueueHost::dirty_
  bool lacks_settings = false;  // until it has those of its definition and policy, it must do nothing
  bool is_pending = false;      // is in QueueHost::pending_; set by end_batch if its replicator holds confirms
  bool is_resized = false;      // is in QueueHost::resized_
  bool has_members;
  // When the queue is deleted, the catalog no longer says these.
  bool is_exclusive;
  bool is_durable;  // it writes to the WAL
};

}  // namespace warren::shard
