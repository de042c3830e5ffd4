// The outputs of Queue::step(), such as events and WAL records, on which the caller must act.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "broker/counts/counts.hpp"
#include "broker/definitions/deletion_cause.hpp"
#include "broker/message.hpp"
#include "broker/queue/move_timeouts.hpp"
#include "broker/queue/phase.hpp"
#include "broker/queue/queue_protocol.hpp"
#include "broker/queue/removal_recorder.hpp"
#include "broker/queue/storage/types.hpp"
#include "broker/queue/storage/wal_records.hpp"

namespace warren::broker {

struct StreamContext;
class DroppedMessages;
class DeferredConsumers;
class OwnerProposals;
class WindowReserve;

struct AddressedEvent {
  SessionRef to;
  QueueEvent event;
};

enum class DeathReason : std::uint8_t { rejected, expired, maxlen, delivery_limit };

// Returns the RemovalReason to record for a message that is dropped instead of dead-lettered.
constexpr RemovalReason removal_reason(DeathReason reason) {
  constexpr RemovalReason kReasons[] = {RemovalReason::rejected, RemovalReason::expired, RemovalReason::length_limit,
                                        RemovalReason::delivery_limit};
  return kReasons[static_cast<std::size_t>(reason)];
}

// The session id of the dead-letter service. A queue always addresses the service on its own shard, so the address
// needs no node or shard. A Delivery to this session contains no message, and its position is a ticket from
// DeadMessages::end_batch().
inline constexpr SessionId kDeadLetterSession = session_id(Service::dead_letters);
// The channel on which the dead-letter service publishes at-most-once dead letters, which it never retries. It requests
// confirms for them only to count the lost ones.
inline constexpr ChannelRef kAtMostOnceChannel{1, 2};

// A publish that a queue in overflow mode reject-publish-dlx has rejected. The caller dead-letters it at most once.
struct RejectedPublish {
  MessageRef message;
  QueueId queue;
};

// A queue's request to be deleted. The queue changes nothing itself: the caller proposes the deletion to the
// controller, and withholds publishes and requests from the queue until the result is known.
struct DeletionRequest {
  QueueRef queue;
  DeletionCause cause = DeletionCause::request;
  // The DeleteReply or CancelOk for the client that caused the deletion. The caller sends it once the result is known.
  std::optional<AddressedEvent> reply = {};
  std::string user = {};   // the user who requested the deletion; empty: the broker itself
  bool if_unused = false;  // the client's if-unused and if-empty conditions, which currently hold
  bool if_empty = false;
};

// Whether a majority of a queue's members is online. Without one, the queue must neither deliver messages nor expire;
// end_batch() is called when the majority returns. The majority also counts as lost until the queue has won its
// election, because its messages may be outdated.
enum class Majority : std::uint8_t { not_needed, online, lost };

// The outputs of a queue's step, and the shard state that the queue depends on. Requires: the referenced objects
// outlive the call. The queue only appends to them.
struct QueueEffects {
  std::vector<AddressedEvent>& events;
  std::vector<RejectedPublish>& rejected_publishes;
  std::vector<DeletionRequest>& deletions;
  // Records for the WAL, in order. Requires: the caller has called begin().
  WalRecordWriter& wal;
  // Events to send once the WAL records are durable. Queues must append to this list through send_when_durable().
  std::vector<AddressedEvent>& events_when_durable;
  // Chunks to delete from the store.
  std::vector<ChunkKey>& erased_chunks;
  // Records for the mirrors, in order; null without mirrors. If set, `events_when_durable` also waits for the in-sync
  // mirrors.
  WalRecordWriter* replication = nullptr;
  Instant is_kept_until = 0;  // the queue must not ask to be deleted as unused before this time
  Majority majority = Majority::not_needed;
  QueuePhase phase = QueuePhase::serving;
  // How long the queue waits for an unresponsive node.
  Instant wait_limit_ms = timeouts::kDefaultWaitLimit_ms;
  FeatureLevel feature_level = kFeatureLevel;  // the cluster's feature level, as committed in the catalog
  // Receives the messages of a purged or deleted queue, to free them later. If null, the queue frees them at once.
  DroppedMessages* dropped = nullptr;
  // The message counters of this queue (`counts`) and of the whole shard (`host_counts`). If null, nothing is counted.
  MessageCounts* counts = nullptr;
  QueueHostCounts* host_counts = nullptr;
  // The shard's reserve, from which consumers can enlarge their delivery windows. Must outlive the queue. Null:
  // consumers have only their own window.
  WindowReserve* window_reserve = nullptr;
  // The shard's list of consumers whose deliveries are deferred. Null: no consumer is deferred.
  DeferredConsumers* deferred_consumers = nullptr;
  // Receives the queue's catalog proposals. Only used by end_batch(). Requires: not null for a partition.
  const OwnerProposals* proposals = nullptr;
  // The state that the shard's streams share. Requires: not null for a stream.
  StreamContext* streams = nullptr;
  // The shard's recorder of messages that are removed without an ack. Null: removals are not recorded.
  RemovalRecorder* removals = nullptr;
  // The nodes that are down or unreachable, but whose processes may still run. Valid only in tick().
  std::span<const NodeId> away_nodes = {};
  // The nodes that the catalog lists as running. Valid only in end_batch().
  std::span<const NodeId> running_nodes = {};

  // Accepts a client's queue.delete by adding a DeletionRequest. `ready`: the message count for queue.delete-ok.
  void accept_deletion(QueueRef queue, const Delete& request, std::uint32_t ready) {
    const DeleteReply reply{queue, request.channel, DeleteReply::DeleteStatus::deleted, ready};
    deletions.push_back({queue, DeletionCause::request, AddressedEvent{request.session, reply}, request.user,
                         request.if_unused, request.if_empty});
  }

  void count(MessageCounter counter, std::uint64_t number = 1) {
    if (counts != nullptr) counts->*counter += number;
  }
  void count_dead(DeathReason reason, DeadLetterStrategy strategy) {
    if (host_counts != nullptr)
      ++host_counts->dead[static_cast<std::size_t>(strategy)][static_cast<std::size_t>(reason)];
  }
  // Reports removed messages to the RemovalRecorder. Must be called whenever messages are removed without a consumer's
  // ack, unless they are dead-lettered.
  void record_removal(RemovalReason reason, QueueId queue, std::uint64_t messages = 1) {
    if (removals != nullptr) removals->record(reason, queue, messages);
  }
  void count_disk_write() {
    count(&MessageCounts::disk_writes);
    if (host_counts != nullptr) ++host_counts->disk_writes;
  }
  void count_disk_reads(std::uint64_t number) {
    count(&MessageCounts::disk_reads, number);
    if (host_counts != nullptr) host_counts->disk_reads += number;
  }
  // The queue of each event in `events_when_durable`, if several queues share that list; otherwise null. `queue` is the
  // id that send_when_durable() appends here.
  std::vector<QueueId>* queues_of_events = nullptr;
  QueueId queue = {};

  void send_when_durable(AddressedEvent event) {
    events_when_durable.push_back(std::move(event));
    if (queues_of_events != nullptr) queues_of_events->push_back(queue);
  }
};

}  // namespace warren::broker
