// A queue that this shard owns, with all the state that QueueHost keeps for it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <variant>
#include <vector>

#include "base/flat_map.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/counts/queue_traffic.hpp"
#include "broker/queue/queue.hpp"
#include "broker/queue/storage/paging_list.hpp"
#include "mirror/election.hpp"
#include "mirror/replicator.hpp"
#include "mirror/verification.hpp"
#include "shard/dead_letters/dead_letter_settings.hpp"

namespace warren::shard {

// The election state of a new queue owner, which does not know yet whether its replica contains every confirmed
// message.
struct Candidate {
  explicit Candidate(Instant now) : election(now) {}

  Instant deadline() const { return merge ? std::min(merge->deadline(), resumes_at) : election.deadline(); }
  // Cancels a running merge. The next time the election is won, a new merge fetches the messages that are still
  // missing.
  void cancel_merge() {
    if (merge) sources.clear();
    merge.reset();
  }

  mirror::Election election;
  std::optional<mirror::Merge> merge;  // fetches missing messages from other replicas; pauses the election
  Instant resumes_at = kNever;         // when a paused merge tries again to apply its batch
  // The replicas from which the running merge, or else the last completed merge, fetches messages.
  std::vector<mirror::MergeSource> sources;
  std::uint64_t merged_count = 0;  // number of messages that completed merges have added
};

struct LocalQueue {
  LocalQueue(const broker::QueueDefinition& definition, const broker::QueueSettings& settings, const Now& now);
  void set_dead_letter_settings(const broker::QueueDefinition& definition, const broker::QueueSettings& settings);
  // Loads recovered or inherited contents into the queue. Both sides of a split brain may have delivered the messages
  // of the epochs up to `last_split_epoch`.
  void load(broker::QueueContents contents, Epoch last_split_epoch);

  // Passes a mirror's reply to the part of the queue that awaits it, such as the election or the replicator. Returns
  // whether QueueHost::end_batch() has work to do for the queue.
  bool on_mirror_reply(NodeId from, mirror::ReplicationBody& reply, const Now& now);
  // Marks this replica as verified and authoritative as of `batch` in the current epoch. A durable queue also writes
  // the new version to the WAL.
  void take_version(std::uint64_t batch, broker::WalRecordWriter& wal);
  // candidate() returns the state of the queue's election, and release() that of the release of its retained replicas.
  // Each returns null unless the queue is in that stage.
  Candidate* candidate() const {
    const auto* held = std::get_if<std::unique_ptr<Candidate>>(&stage);
    return held == nullptr ? nullptr : held->get();
  }
  mirror::ReplicaRelease* release() const {
    const auto* held = std::get_if<std::unique_ptr<mirror::ReplicaRelease>>(&stage);
    return held == nullptr ? nullptr : held->get();
  }
  // Whether the queue may read chunks. During an election a merge may replace a chunk, and a pending read would then
  // lack messages that the new chunk contains.
  bool may_read() const { return candidate() == nullptr; }

  QueueRef ref;
  std::unique_ptr<broker::Queue> queue;
  broker::PagedMessages paged;
  broker::PolicyList::EffectivePolicyPtr policy;  // the queue's effective policy; null if none applies
  // The dead-lettering configuration; if null, dead messages are dropped.
  std::shared_ptr<const DeadLetterSettings> dead_letters;
  std::unique_ptr<mirror::Replicator> replicator;  // replicates the queue to its mirrors; null if it has none
  // The queue's stage in its epoch: an optional election, then the release of the replicas that former mirrors retain,
  // if there are any. Neither pointer is ever null.
  std::variant<std::monostate, std::unique_ptr<Candidate>, std::unique_ptr<mirror::ReplicaRelease>> stage;
  std::unique_ptr<mirror::Verification> verification;  // comparison with the mirrors; null if there is none
  std::unique_ptr<broker::QueueTraffic> traffic;       // message counters; null until the queue's first message
  Instant transfer_retry_ms = kNever;                  // when to retry the transfer to the preferred owner
  // When the queue's timer fires; after end_batch(), none of the queue's deadlines is earlier.
  Instant scheduled_ms = kNever;
  // The version and trust level of this replica. During the election they date from before this epoch; afterwards the
  // version follows the replicator's last batch. The version is zero if the queue was never replicated.
  broker::ReplicaState replica;
  Position copied_end = 0;
  std::uint64_t counted_bytes = 0;  // the queue's size as last recorded in QueueSizeTracker
  std::uint32_t movable_at_s = 0;   // the earliest time of the queue's next transfer
  std::uint32_t seen_changes = 0;   // QueueSweep::change_count() when the queue last applied peer changes
  broker::StatsInterval last_used = 0;
  bool dirty = false;           // the queue has had input in this batch, and is in QueueHost::dirty_
  bool lacks_settings = false;  // the queue must stay idle until its definition and policy are applied
  // The queue is in QueueHost::pending_. end_batch() sets this if the queue's replicator holds back confirms.
  bool is_pending = false;
  bool is_resized = false;       // the queue's size may have changed, so it is in QueueHost::resized_
  bool has_lost_mirror = false;  // the queue's last mirror had caught up, and the policy still wants one
  bool has_members;
  // Whether the queue was paused or had updated arguments when its settings were last applied.
  bool has_controls;
  // The fields below are copied from the queue's definition, because the catalog no longer contains the definition when
  // the queue's deletion is processed.
  VhostId vhost;
  bool is_delayed;
  bool is_exclusive;
  bool is_durable;  // the queue writes to the WAL
};

using LocalQueues = FlatMap<QueueId, std::unique_ptr<LocalQueue>>;

}  // namespace warren::shard
