// The owner's side of replication: sends changes to the mirrors and holds confirms until enough of them have them.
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
#include "broker/queue/owner_proposals.hpp"
#include "broker/queue/storage/position_set.hpp"
#include "broker/queue/storage/queue_messages.hpp"
#include "broker/queue/storage/types.hpp"
#include "broker/queue/storage/wal_records.hpp"
#include "mirror/messages.hpp"
#include "mirror/mirror_progress.hpp"
#include "mirror/quorum.hpp"

namespace warren::mirror {

struct ReplicatorEffects {
  std::vector<OutboundReplication>& outbound_replication;
  broker::OwnerProposals proposals;
  std::vector<broker::AddressedEvent>& events;
  std::vector<broker::ChunkRequest>& loads;
  // Unresponsive nodes: nothing is sent to them, and clients do not wait for them.
  std::span<const NodeId> stalled = {};
  // Nodes that have not processed far more than a window. Members there are left behind if the rest is a majority.
  std::span<const NodeId> overloaded = {};
};

// Invariants (ARCHITECTURE.md, mirrors):
// - broker/queue/confirms says which confirms wait for which mirrors.
// - A delivery or another event is sent when every such mirror has received the batch that it follows from: a new owner
//   knows which messages a client may have seen. This wait is limited, because consumers can continue where confirms
//   cannot.
// - The mirror of a classic queue blocks confirms as soon as it has caught up. The owner proposes it for the in-sync
//   set when it also has all messages that were confirmed before. An in-sync mirror blocks confirms until the
//   controller has committed its removal.
// - A queue with members waits for any majority instead (Quorum). No time limit releases its deliveries.
class Replicator {
 public:
  // `last_replication_id` is shared by all queues of the shard and outlives this object. `catch_up_max_bytes_per_s`
  // limits the catch-up of each mirror; 0: limited only while clients use the queue. `last_batch`: the one in the
  // owner's stamp, from which the count continues.
  Replicator(QueueRef queue, ReplicationId& last_replication_id, std::uint64_t catch_up_max_bytes_per_s = 0,
             std::uint64_t last_batch = 0)
      : queue_(queue),
        last_replication_id_(last_replication_id),
        batch_index_(last_batch),
        confirmed_index_(last_batch),
        catch_up_max_bytes_per_s_(catch_up_max_bytes_per_s) {}

  // Nothing is sent to the mirrors until on_elected(): a candidate would remove from them what it lacks. Requires:
  // end_batch() has not been called.
  void await_election() { is_candidate_ = true; }
  // `write`: the WAL write with the owner's new stamp; 0: none.
  void on_elected(std::uint64_t write) {
    is_candidate_ = false;
    stamp_write_ = write;
  }

  // Applies the queue's definition. `may_catch_up`: new mirrors catch up without a request by an operator.
  void set_mirrors(const broker::QueueDefinition& definition, bool may_catch_up);

  // For a queue with members, before each end_batch(): replication to the members that are offline rests.
  void update_online(const broker::Catalog& catalog, broker::Majority majority);
  // The node is online again. Returns whether end_batch() should be called soon.
  bool on_peer_found(NodeId node);

  // The queue writes the changes, confirms and events of a batch here.
  broker::WalRecordWriter& records();
  std::vector<broker::AddressedEvent>& confirms() { return confirms_; }
  std::vector<broker::AddressedEvent>& events() { return events_; }

  // Ends a batch, after the queue has ended it. `next_write`: number of the WAL write that gets the batch.
  void end_batch(const broker::QueueMessages& queue, std::uint64_t next_write, std::uint64_t durable_write,
                 const Now& now, ReplicatorEffects effects);
  // To be called after each WAL sync.
  void on_wal_durable(std::uint64_t durable_write, ReplicatorEffects effects);

  // Messages from a mirror. Return whether end_batch() should be called soon.
  bool on(NodeId from, MirrorPositions& reported, const broker::QueueMessages& queue);
  bool on(NodeId from, const ReplicationAck& ack);
  bool on(NodeId from, const ReplicationGap& gap, Instant now);
  // A chunk was read for a mirror.
  bool on_chunk_loaded(const broker::ChunkRequest& load, const std::vector<broker::StoredMessage>& messages,
                       const broker::QueueMessages& queue);
  // Messages from and to this node were lost.
  bool on_peer_reset(NodeId node);
  // Drops pending confirms and events for the sessions of a node that is down.
  void drop_events_to(NodeId node);

  // When end_batch() is due: to propose the removal of a mirror that is behind, or to start or continue a catch-up.
  Instant deadline() const;
  // Whether confirms or events wait.
  bool has_pending() const {
    return !pending_confirms_.empty() || !confirms_.empty() || !pending_events_.empty() || !events_.empty();
  }
  // Whether a change of the members waits for the WAL. Then end_batch() must follow its next sync.
  bool awaits_stamp() const { return quorum_.is_changing() && pending_confirms_.durable_write() < stamp_write_; }
  // Releases all confirms and events: the queue is deleted.
  void release_all(std::vector<broker::AddressedEvent>& out);
  // Rejects all publishes with pending confirms: this node no longer owns the queue, and their outcome is unknown.
  // Numbered publishes get no answer, because they are sent again. Drops pending deliveries; the next owner delivers
  // the messages.
  void reject_pending(std::vector<broker::AddressedEvent>& out);
  // Releases held events without waiting for mirrors.
  void release_events(std::vector<broker::AddressedEvent>& out);
  const std::vector<MirrorProgress>& mirrors() const { return mirrors_; }
  // Counts the batches of changes in this epoch.
  std::uint64_t last_batch_index() const { return batch_index_; }
  // Messages that the most advanced mirror in catch-up has received so far; none: no mirror catches up.
  std::optional<std::uint64_t> catch_up_progress() const;
  // Whether an in-sync mirror on this node has all batches durably.
  bool is_durable_on(NodeId node) const;

  // Whether the queue has written something since the last end_batch().
  bool has_open_batch() const { return !records_.empty() || !confirms_.empty() || !events_.empty(); }
  // `definition`: the one in the catalog; null if there is none.
  void check_invariants(const broker::QueueDefinition* definition) const;

 private:
  struct PendingEvent {
    std::uint64_t index = 0;  // the batch that the event follows from
    Instant since = 0;
    broker::AddressedEvent event;
  };

  MirrorProgress* find(NodeId node);
  MirrorProgress* find_replicating(NodeId node, ReplicationId replication_id);
  bool replicate(ReplicatorEffects& effects);
  void hold_events(bool replicated, Instant now, ReplicatorEffects& effects);
  void drop_removed();
  void start_replication(MirrorProgress& progress, const broker::QueueMessages& queue, ReplicatorEffects& effects);
  bool is_catch_up_wanted(const MirrorProgress& progress) const {
    return may_catch_up_ || progress.in_sync || progress.must_catch_up;
  }
  void catch_up(MirrorProgress& progress, const broker::QueueMessages& queue, const Now& now,
                ReplicatorEffects& effects);
  void finish_catch_up(MirrorProgress& progress, const broker::QueueMessages& queue, ReplicatorEffects& effects);
  void collect_missing(MirrorProgress& progress, const broker::QueueMessages& queue, const Now& now) const;
  void send_collected(MirrorProgress& progress, const Now& now, ReplicatorEffects& effects);
  bool read_next_chunk(MirrorProgress& progress, const broker::QueueMessages& queue, ReplicatorEffects& effects);
  void send(MirrorProgress& progress, std::shared_ptr<const ByteBuffer> records, bool completes,
            ReplicatorEffects& effects);
  void release_acked(ReplicatorEffects& effects);
  void release_stalled(ReplicatorEffects& effects);
  // Sends the events that have waited since `until` or longer, without the acks of the mirrors.
  void release_overdue(Instant until, ReplicatorEffects& effects);
  Instant removal_due_at() const;
  std::uint64_t catch_up_rate(const MirrorProgress& progress, Instant now) const;
  bool is_behind(const MirrorProgress& progress, Instant now) const;
  void propose_joins(ReplicatorEffects& effects);
  void propose_removals(Instant now, ReplicatorEffects& effects);
  void update_members(Instant now, ReplicatorEffects& effects);
  void leave_overloaded_behind(ReplicatorEffects& effects);
  // The last batch that enough mirrors have on disk for a confirm, or have received for an event.
  std::uint64_t durable_batch() const;
  std::uint64_t received_batch() const;

  QueueRef queue_;
  ReplicationId& last_replication_id_;
  std::uint64_t mirrors_version_ = 0;  // QueueDefinition::mirrors_version
  Quorum quorum_;
  bool has_lost_majority_ = false;  // only with members
  bool is_candidate_ = false;       // then all mirrors are disconnected
  std::uint64_t stamp_write_ = 0;   // see on_elected()
  bool may_catch_up_ = true;
  std::vector<MirrorProgress> mirrors_;  // those of the definition with mirrors_version_
  std::vector<NodeId> ever_caught_up_;   // nodes whose mirror had caught up in this epoch, each once
  broker::WalRecordWriter records_;
  std::vector<broker::AddressedEvent> confirms_;
  std::vector<broker::AddressedEvent> events_;
  broker::PendingConfirms pending_confirms_;
  Ring<PendingEvent> pending_events_;  // ascending by index, up to batch_index_
  std::uint64_t batch_index_;          // number of the last batch of changes
  // The last batch with a released confirm. It is durable on a majority of the members, or on each mirror of a classic
  // queue that has caught up and may become the owner.
  std::uint64_t confirmed_index_;
  Instant removals_proposed_at_ = 0;   // when removals were last proposed
  Instant last_used_at_ = -1'000'000;  // when the queue last sent something to clients
  const std::uint64_t catch_up_max_bytes_per_s_;
};

}  // namespace warren::mirror
