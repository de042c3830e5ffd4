// The output of Queue::step(). The caller carries it out.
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

// Returns the reason for the removal of a dead message that gets no dead letter.
constexpr RemovalReason removal_reason(DeathReason reason) {
  constexpr RemovalReason kReasons[] = {RemovalReason::rejected, RemovalReason::expired, RemovalReason::length_limit,
                                        RemovalReason::delivery_limit};
  return kReasons[static_cast<std::size_t>(reason)];
}

// A queue delivers its dead messages to the dead-letter service of its own shard, which therefore needs no node and no
// shard in its address. The number of the channel is the DeathReason. The queue gets an ack when all target queues have
// confirmed the dead letter.
inline constexpr SessionId kDeadLetterSession = session_id(Service::dead_letters);
// The channel on which that service publishes the dead letters that it does not repeat. It wants their confirms only to
// count those that are lost.
inline constexpr ChannelRef kAtMostOnceChannel{1, 2};

// A message that the caller publishes to the queue's dead-letter exchange. A message that stays in the queue until its
// dead letter is confirmed is delivered to kDeadLetterSession instead.
struct DeadLetter {
  MessageRef message;
  QueueId queue;
  DeathReason reason = DeathReason::rejected;
};

// The queue wants to be deleted. It changes nothing itself: the caller proposes the deletion, and keeps publishes and
// requests from the queue until it has the result.
struct DeletionRequest {
  QueueRef queue;
  DeletionCause cause = DeletionCause::request;
  // The DeleteReply or CancelOk for the client that has caused this. The caller sends it when it has the result.
  std::optional<AddressedEvent> reply = {};
  std::string user = {};   // who has requested it; empty: the broker itself
  bool if_unused = false;  // the conditions of the client, which hold at present
  bool if_empty = false;
};

// Whether most members of a queue are online. While they are not, the queue must neither hand out messages nor expire.
// It gets end_batch() when they return. The majority also counts as lost until the queue has won its election, because
// its messages may be outdated.
enum class Majority : std::uint8_t { not_needed, online, lost };

// Requires: the referenced objects outlive the call. The queue only appends to them.
struct QueueEffects {
  std::vector<AddressedEvent>& events;
  std::vector<DeadLetter>& dead_letters;
  std::vector<DeletionRequest>& deletions;
  // Records for the WAL, in order. Requires: the caller has called begin().
  WalRecordWriter& wal;
  // Events to send once the WAL records are durable.
  std::vector<AddressedEvent>& events_when_durable;
  // Chunks to delete from the store.
  std::vector<ChunkKey>& erased_chunks;
  // Records for the mirrors, in order; null without mirrors. If set, `events_when_durable` also waits for the in-sync
  // mirrors.
  WalRecordWriter* replication = nullptr;
  // The shard has too many unconfirmed dead letters, so the queue must not send more.
  bool dead_letters_full = false;
  // Too many dead messages wait in memory, and those of this queue for a node that is far behind. So it must keep even
  // those that need no confirm, because it can page them out.
  bool dead_letters_held = false;
  Majority majority = Majority::not_needed;
  QueuePhase phase = QueuePhase::serving;
  // How long the queue waits for a node that is silent.
  Instant wait_limit_ms = timeouts::kDefaultWaitLimit_ms;
  // Set by a queue that has dead letters to send as soon as the shard has room for them.
  bool has_blocked_dead_letters = false;
  // Takes the messages of a purged or deleted queue. Null: the queue frees them within the call.
  DroppedMessages* dropped = nullptr;
  // Counters of the queue and of all queues of the shard. Null: nothing is counted.
  MessageCounts* counts = nullptr;
  QueueHostCounts* host_counts = nullptr;
  // The shard's, which must outlive the queue. Null: consumers have only their own window.
  WindowReserve* window_reserve = nullptr;
  // The shard's. Null: no consumer is deferred.
  DeferredConsumers* deferred_consumers = nullptr;
  // Only for end_batch(). Requires: not null for a partition.
  const OwnerProposals* proposals = nullptr;
  // The shard's. Requires: not null for a stream.
  StreamContext* streams = nullptr;
  // The shard's. Null: removals are not recorded.
  RemovalRecorder* removals = nullptr;
  // Only for tick(): the nodes that have no contact with this one, but whose processes may still run.
  std::span<const NodeId> away_nodes = {};
  // Only for end_batch(): the nodes that the catalog lists as running.
  std::span<const NodeId> running_nodes = {};

  // Agrees to a client's request. `ready`: the number of messages for its queue.delete-ok.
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
  // Must accompany every removal of messages that no consumer has acked, unless they become dead letters.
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
};

}  // namespace warren::broker
