// The owner's side of replication: sends changes to the mirrors, and holds confirms and deliveries until enough mirrors
// have them. See docs/internals/failover.md, and docs/internals/election.md for queues with members.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/ring.hpp"
#include "base/time.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/queue/confirms.hpp"
#include "broker/queue/effects.hpp"
#include "broker/queue/proposals.hpp"
#include "broker/queue/storage/position_set.hpp"
#include "broker/queue/storage/queue_messages.hpp"
#include "broker/queue/storage/types.hpp"
#include "broker/queue/storage/wal_records.hpp"
#include "mirror/messages.hpp"
#include "mirror/mirror_progress.hpp"
#include "mirror/quorum.hpp"

namespace warren::mirror {

// The output of a replicator, and what its shard knows of the other nodes. Requires: the referenced objects outlive the
// call.
struct ReplicatorEffects {
  std::vector<OutboundReplication>& outbound_replication;
  broker::OwnerProposals proposals;
  std::vector<broker::AddressedEvent>& events;  // the confirms and other events that may be sent now
  std::vector<broker::ChunkRequest>& loads;     // chunks to read for a catch-up
  // The memory budget for catch-ups. It must be the same object in all calls, and outlive the replicator.
  CatchUpBudget& catch_up_budget;
  // Nodes that have been unreachable, or have processed nothing, for a long time. Replication to them is not started,
  // and publishes that wait for them are rejected.
  std::span<const NodeId> stalled = {};
  // Nodes whose backlog of unprocessed data far exceeds the flow control window. A member on such a node is
  // disconnected if the remaining members form a majority.
  std::span<const NodeId> overloaded = {};
  // A batch of at least this size is sent to a majority of the members first, and to the others later.
  std::size_t long_batch_bytes = SIZE_MAX;
};

// Replicates a queue's changes to its mirrors, and ensures that a client learns nothing from the owner that the next
// owner would not know.
//
// A queue with mirrors has one replicator for each epoch. The queue does not send its output itself. In each step it
// writes its changes to records(), and its output to confirms() and events(). end_batch() sends the changes to the
// mirrors as one batch, and holds the output. Acks of the mirrors and fsyncs of the WAL release it.
//
// Invariants:
// - A confirm is sent when its batch is durable here and on the required mirrors. broker/queue/confirms defines the
//   rule.
// - A delivery or another event is sent when those mirrors have received its batch, so the next owner knows which
//   messages a client may have seen. For a classic queue this wait is limited, because consumers can continue where
//   confirms cannot; a delivery that is sent early is flagged as redelivered.
// - The mirror of a classic queue is required from the moment it has caught up. The owner proposes it for the in-sync
//   set only when it also holds every message that was confirmed before that moment. It stays required until the
//   controller has committed its removal. So whenever the catalog lists it as in sync, it holds every confirmed
//   message.
// - A queue with members waits for any majority instead (Quorum). No time limit releases its deliveries.
//
// A long batch delays everything behind it on the connection to a node. So it goes to a majority first, and to the
// other members afterwards: meanwhile, other queues reach their majorities over the connections that are free.
class Replicator {
 public:
  // `last_replication_id` is shared by all queues of the shard and outlives this object. `catch_up_max_bytes_per_s`
  // limits the catch-up of each mirror; 0: limited only while clients use the queue. `last_batch`: the batch index in
  // the owner's version, from which the numbering continues. `wait_limit_ms`: how long a confirm waits for mirrors.
  Replicator(QueueRef queue, ReplicationId& last_replication_id, std::uint64_t catch_up_max_bytes_per_s = 0,
             std::uint64_t last_batch = 0, Instant wait_limit_ms = broker::timeouts::kDefaultWaitLimit_ms)
      : queue_(queue),
        last_replication_id_(last_replication_id),
        batch_index_(last_batch),
        confirmed_index_(last_batch),
        catch_up_max_bytes_per_s_(catch_up_max_bytes_per_s),
        wait_limit_ms_(wait_limit_ms) {}

  // Suspends replication until on_elected(). Replication makes the other replicas equal to this one, so a candidate
  // would erase from them the very messages that it lacks. Requires: end_batch() has not been called.
  void await_election() { is_candidate_ = true; }
  // Lets replication start, because this node has won the election. `write`: the WAL write with the owner's new
  // version; 0: none.
  void on_elected(std::uint64_t write) {
    is_candidate_ = false;
    version_write_ = write;
  }

  // Updates the list of mirrors and the in-sync set from the catalog's definition. `may_catch_up`: the policy lets new
  // mirrors catch up without a request by an operator.
  void set_mirrors(const broker::QueueDefinition& definition, bool may_catch_up);

  // Records which members are offline, so that nothing is sent to them: a member stays in the list of mirrors while its
  // node is down. For a queue with members, call it before each end_batch().
  void update_online(const broker::Catalog& catalog, broker::Majority majority);
  // Set when the queue has waited too long for its majority or its election. While it is set, publishes are nacked at
  // once instead of waiting for mirrors, and events that need no majority are released.
  void set_wait_expired(bool on) { has_wait_expired_ = on; }
  // Whether any mirror has caught up in this epoch. If so, a new mirror may be its replacement, and catches up without
  // an operator's request.
  bool has_had_complete_mirror() const { return !ever_caught_up_.empty() || expects_successor_; }
  // Records that a mirror had caught up under an earlier replicator of this epoch, so that its replacement catches up
  // without an operator's request.
  void expect_successor() { expects_successor_ = true; }
  // Called when `node` is online again. Returns whether end_batch() should be called soon.
  bool on_peer_found(NodeId node);

  // The queue writes the changes, confirms and events of a batch here.
  broker::WalRecordWriter& records();
  std::vector<broker::AddressedEvent>& confirms() { return confirms_; }
  std::vector<broker::AddressedEvent>& events() { return events_; }

  // Ends a batch, after the queue has ended it: replicates its records, continues catch-ups, releases the confirms and
  // events that are ready, and proposes changes of the in-sync set or the members. `next_write`: the WAL write that
  // gets the batch; 0: the step has written nothing. `durable_write`: the last WAL write that is fsynced.
  void end_batch(const broker::QueueMessages& queue, std::uint64_t next_write, std::uint64_t durable_write,
                 const Now& now, ReplicatorEffects effects);
  // Releases the confirms that were waiting only for the local disk. Call it after each WAL fsync.
  void on_wal_durable(std::uint64_t durable_write, ReplicatorEffects effects);

  // Sends all postponed batches now, so that a request that follows does not overtake them.
  void send_postponed(std::vector<OutboundReplication>& outbound);

  // Handle the replies of a mirror. Each returns whether end_batch() should be called soon.
  bool on(NodeId from, MirrorPositions& reported, const broker::QueueMessages& queue);
  bool on(NodeId from, const MirrorKeys& reported);
  bool on(NodeId from, const ReplicationAck& ack);
  bool on(NodeId from, const ReplicationGap& gap, Instant now);
  // Receives a chunk that was read from the store for a mirror's catch-up. Returns the number of messages that the
  // mirror will never get because they are corrupt, and then end_batch() should be called soon. Returns nullopt if no
  // catch-up waits for the chunk.
  std::optional<std::uint32_t> on_chunk_loaded(const broker::ChunkRequest& load,
                                               const std::vector<broker::StoredMessage>& messages,
                                               const broker::QueueMessages& queue);
  // Restarts replication to `node`, because messages to or from it were lost. Returns whether end_batch() should be
  // called soon.
  bool on_peer_reset(NodeId node);
  // Drops pending confirms and events for the sessions of a node that is down.
  void drop_events_to(NodeId node);

  // When end_batch() is due: to propose the removal of a mirror that is behind, or to start or continue a catch-up.
  Instant deadline() const;
  // Whether the replicator holds confirms or events that it has not released yet.
  bool has_pending() const {
    return !pending_confirms_.empty() || !confirms_.empty() || !pending_events_.empty() || !events_.empty();
  }
  // Whether a membership change waits for the owner's version to become durable. If so, end_batch() must be called
  // after the next WAL fsync.
  bool awaits_version() const { return quorum_.is_changing() && pending_confirms_.durable_write() < version_write_; }
  // Releases all held confirms and events without waiting for mirrors. Used when the queue is deleted.
  void release_all(std::vector<broker::AddressedEvent>& out);
  // Rejects all publishes with pending confirms: this node no longer owns the queue, and cannot know whether the next
  // owner has them. Numbered publishes are not nacked; their producer is asked to send them again. Drops pending
  // deliveries, because the next owner delivers those messages.
  void reject_pending(std::vector<broker::AddressedEvent>& out);
  // Sends the pending deliveries, flagged as redelivered, when the epoch has ended; reject_pending() must follow. A
  // session accepts them only for no-ack consumers, because the next owner may no longer hold those messages.
  void release_doubtful_deliveries(std::vector<broker::AddressedEvent>& out) const;
  // Releases held events without waiting for mirrors.
  void release_events(std::vector<broker::AddressedEvent>& out);
  const std::vector<MirrorProgress>& mirrors() const { return mirrors_; }
  // The index of the last batch of changes that the owner has replicated.
  std::uint64_t last_batch_index() const { return batch_index_; }
  // A position below which every message is on enough mirrors to be confirmed. Tracked only for a queue with
  // deduplication keys.
  Position replicated_end() const { return replicated_end_; }
  // The number of catch-up messages sent so far to the mirror that is furthest along; none if no mirror is catching up.
  std::optional<std::uint64_t> catch_up_progress() const;
  // Whether `node` hosts an in-sync mirror with every batch on its disk, so that a transfer to it loses nothing.
  bool is_durable_on(NodeId node) const;

  // Whether the queue has written something since the last end_batch().
  bool has_open_batch() const { return !records_.empty() || !confirms_.empty() || !events_.empty(); }
  // Checks the invariants against the queue's catalog definition, which is null if there is none.
  void check_invariants(const broker::QueueDefinition* definition) const;

 private:
  struct PendingEvent {
    std::uint64_t index = 0;  // the batch that mirrors must receive before the event is sent
    Instant since = 0;        // when the event began to wait
    broker::AddressedEvent event;
  };

  MirrorProgress* find(NodeId node);
  MirrorProgress* find_replicating(NodeId node, ReplicationId replication_id);
  bool replicate(Instant now, ReplicatorEffects& effects);
  // Returns the fewest mirrors that complete a majority and can receive a batch without delay; empty if there are too
  // few of them.
  std::vector<NodeId> first_receivers(const ReplicatorEffects& effects) const;
  void send_due(MirrorProgress& progress, Instant now, std::vector<OutboundReplication>& outbound) const;
  ReplicationBatch next_batch(const MirrorProgress& progress, broker::PeerRecordsRef records, bool completes) const;
  void hold_events(bool replicated, Instant now, ReplicatorEffects& effects);
  void drop_removed();
  void start_replication(MirrorProgress& progress, const broker::QueueMessages& queue, ReplicatorEffects& effects);
  bool is_catch_up_wanted(const MirrorProgress& progress) const {
    return may_catch_up_ || progress.in_sync || progress.must_catch_up;
  }
  void catch_up(MirrorProgress& progress, const broker::QueueMessages& queue, const Now& now,
                ReplicatorEffects& effects);
  void compare_keys(MirrorProgress& progress, const broker::QueueMessages& queue, const broker::PositionSet& surplus);
  void send_missing_keys(MirrorProgress& progress, const broker::QueueMessages& queue, const Now& now,
                         ReplicatorEffects& effects);
  // Sends a batch of catch-up that counts as `bytes` against the window and the rate limit.
  void send_catch_up(MirrorProgress& progress, broker::PeerRecordsRef records, std::size_t bytes,
                     ReplicatorEffects& effects);
  void track_replicated_end(Position next_position);
  void finish_catch_up(MirrorProgress& progress, const broker::QueueMessages& queue, const Now& now,
                       ReplicatorEffects& effects);
  void collect_missing(MirrorProgress& progress, const broker::QueueMessages& queue, std::size_t bytes_max,
                       const Now& now) const;
  void send_collected(MirrorProgress& progress, const Now& now, ReplicatorEffects& effects);
  bool read_next_chunk(MirrorProgress& progress, const broker::QueueMessages& queue, ReplicatorEffects& effects);
  void send(MirrorProgress& progress, broker::PeerRecordsRef records, bool completes, ReplicatorEffects& effects);
  void release_acked(ReplicatorEffects& effects);
  void release_stalled(ReplicatorEffects& effects);
  // Sends the events that have waited since `until` or longer, without the acks of the mirrors.
  void release_overdue(Instant until, ReplicatorEffects& effects);
  Instant removal_due_at() const;
  std::uint64_t catch_up_rate(const MirrorProgress& progress, Instant now) const;
  // Whether the confirms of the queue wait until this mirror has caught up.
  bool is_awaited(const MirrorProgress& progress) const;
  bool is_behind(const MirrorProgress& progress, Instant now) const;
  void propose_joins(ReplicatorEffects& effects);
  void propose_removals(Instant now, ReplicatorEffects& effects);
  void update_members(Instant now, ReplicatorEffects& effects);
  void leave_overloaded_behind(ReplicatorEffects& effects);
  // The index of the last batch that enough mirrors have on disk to release a confirm (durable_batch), or have received
  // to release an event (received_batch).
  std::uint64_t durable_batch() const;
  std::uint64_t received_batch() const;

  QueueRef queue_;
  ReplicationId& last_replication_id_;
  std::uint64_t mirrors_version_ = 0;  // the version of the last mirror list; proposals name it
  Quorum quorum_;
  bool has_lost_majority_ = false;   // the members' majority is lost; always false for a classic queue
  bool has_wait_expired_ = false;    // the queue has waited too long for its majority or its election
  bool is_candidate_ = false;        // the election is not won yet; all mirrors are disconnected
  std::uint64_t version_write_ = 0;  // the WAL write with the owner's new version; see on_elected()
  // The policy lets new mirrors catch up without an operator's request.
  bool may_catch_up_ = true;
  // The progress of each mirror that the queue's definition lists at mirrors_version_.
  std::vector<MirrorProgress> mirrors_;
  std::vector<NodeId> ever_caught_up_;  // nodes whose mirror had caught up in this epoch, each once
  // A mirror had caught up under an earlier replicator of this epoch.
  bool expects_successor_ = false;
  // The output of the queue in the open batch. end_batch() empties all three.
  broker::WalRecordWriter records_{broker::WalRecordWriter::LargeMessages::referred};
  std::vector<broker::AddressedEvent> confirms_;
  std::vector<broker::AddressedEvent> events_;
  broker::PendingConfirms pending_confirms_;
  // The events that wait for mirrors, in ascending order of batch index, up to batch_index_.
  Ring<PendingEvent> pending_events_;
  std::uint64_t batch_index_;  // the index of the last batch of changes
  // The index of the last batch for which a confirm was released. That batch is durable on a majority of the members
  // or, for a classic queue, on every mirror that has caught up and may become the owner.
  std::uint64_t confirmed_index_;
  struct BatchEnd {
    std::uint64_t index = 0;
    Position next_position = 0;  // one past the last deduplication key after that batch
  };
  // The end positions of the batches that are not durable on enough mirrors yet, ascending.
  Ring<BatchEnd> batch_ends_;
  Position replicated_end_ = 0;
  Instant removals_proposed_at_ = 0;   // when propose_removals() was last due
  Instant last_used_at_ = -1'000'000;  // when the queue last sent something to clients
  const std::uint64_t catch_up_max_bytes_per_s_;
  const Instant wait_limit_ms_;
};

}  // namespace warren::mirror
