// The interface of queues, whatever their type (queue_types.hpp). A queue is a state machine: it takes commands and
// appends its effects.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/counts/counts.hpp"
#include "broker/queue/browse/ready_visitor.hpp"
#include "broker/queue/dead/dead_messages.hpp"
#include "broker/queue/effects.hpp"
#include "broker/queue/queue_protocol.hpp"
#include "broker/queue/settings.hpp"
#include "broker/queue/storage/queue_messages.hpp"
#include "broker/queue/storage/types.hpp"

namespace warren::broker {

struct QueueConsumer;
class DeliveryCounts;
class Partition;
class StreamLog;

// Deduplication statistics of a queue. The counters restart at zero on a new owner.
struct DeduplicationStats {
  std::uint64_t duplicates = 0;  // publishes that were dropped
  std::uint64_t keys = 0;        // the keys that the queue remembers now
  KeyTable::Evictions evictions = {};
};

struct QueueStats {
  std::uint64_t ready = 0;
  std::uint64_t unacked = 0;
  std::uint64_t consumers = 0;
  std::uint64_t ready_body_bytes = 0;
  std::uint64_t footprint_bytes = 0;  // memory use, including messages; a shared message counts in each queue
  // The part of `unacked` that no client holds: messages that wait until their dead letters are confirmed.
  std::uint64_t unconfirmed_dead = 0;
  std::int64_t overdue_ms = 0;  // how long a delayed queue's first message has been due; 0 for other queues
  // Deduplication statistics, or nullopt if the queue does not deduplicate.
  std::optional<DeduplicationStats> deduplication = {};
};

// Statistics on a queue's messages: how many are in memory, how large the unacked ones are, and how many are
// persistent.
struct MessageBreakdown {
  std::uint64_t ready_in_memory = 0;
  std::uint64_t unacked_in_memory = 0;
  std::uint64_t unacked_body_bytes = 0;
  std::uint64_t persistent = 0;  // number of persistent messages, counting all paged-out ones of a durable queue
};

// The state of a queue that operators can see besides its counts. The pointers are valid until the queue's next input.
struct QueueDescription {
  const Message* next_message = nullptr;            // the first ready message; null if there is none or it is paged out
  bool can_deliver = false;                         // at least one consumer can receive a message now
  const QueueConsumer* active_consumer = nullptr;   // the single active consumer, or null if there is none
  const Partition* partition = nullptr;             // the queue's partition state, or null if it is not a partition
  const StreamLog* stream_log = nullptr;            // the stream's log, or null if the queue is not a stream
  const DeliveryCounts* delivery_counts = nullptr;  // the requeue counts; null if no requeue was counted
  bool is_throttled = false;  // deliveries are held back by a pause or the rate limit, rather than by consumers
  bool awaits_retry = false;  // the queue is a partition that is blocked until a retry delay has passed
  // Identifies the latest message that a client requeued for at least the second time: its message_id, or else its
  // correlation_id. Empty if there is no such message, or it has neither.
  std::string_view repeated_message_id = {};
};

// How long the ready messages of a queue have waited, and what limits them.
struct WaitingMessages {
  // The time since the oldest ready message arrived, even if it was delivered and requeued in between; 0 if there is
  // none. For a stream, this refers to the oldest message that some consumer has not received yet.
  std::int64_t oldest_age_s = 0;
  // How many more messages of the usual size the length limits allow, or nullopt if no limit applies.
  std::optional<std::uint64_t> room = {};
  bool drops_when_full = false;  // whether a full queue drops its oldest message instead of rejecting publishes
  // Seconds until the next ready message expires, or nullopt if that message has no TTL.
  std::optional<std::int64_t> expires_in_s = {};
  bool has_dead_letter_target = false;
  bool are_held_back = false;  // no ready message is deliverable now, for example because of a retry delay
};

// The interface of all queue types. The caller passes a batch of commands to step() in one or more calls, then calls
// end_batch() once, and calls tick() when next_deadline() has passed. A Delete or a Cancel can produce a
// DeletionRequest, as can end_batch(), so either command must be the last in its step() call. No function is called
// once per message.
class Queue {
 public:
  virtual ~Queue() = default;

  // Processes commands in order. The queue may move data out of `commands`.
  virtual void step(std::span<AddressedCommand> commands, const Now& now, QueueEffects& effects) = 0;
  // Sends confirms, delivers requeued messages, and requests the deletion of an unused queue. Requires: called after
  // each batch of commands.
  virtual void end_batch(const Now& now, QueueEffects& effects) = 0;
  // Drops expired messages, and stops waiting for consumers that did not return. Requires: end_batch() follows.
  virtual void tick(const Now& now, QueueEffects& effects) = 0;
  // The time when tick() is due, or kNever.
  virtual Instant next_deadline() const = 0;
  // Applies new settings after a policy change. Existing messages keep their deadlines, and the queue keeps its
  // declared properties. Requires: end_batch() follows.
  virtual void apply_settings(const QueueSettings& settings, const Now& now, QueueEffects& effects) = 0;
  // Cancels all consumers, sends the pending confirms and drops all messages. No call may follow.
  virtual void on_deleted(QueueEffects& effects) = 0;

  // Called when a node is down. Removes the consumers of that node's sessions and requeues their unacked messages,
  // without notifying the sessions. Returns whether there was anything to remove. If the node's process may still run
  // (`ended` is false), its consumers may return, so the queue does not count as unused yet. Requires: end_batch()
  // follows.
  virtual bool on_node_down(NodeId node, const Now& now, QueueEffects& effects, bool ended) = 0;
  // Called when the process of a node that was down has ended. Returns whether the queue was waiting for its consumers.
  // Requires: end_batch() follows.
  virtual bool on_node_ended(NodeId, const Now&) { return false; }
  // Tells a new owner that the former owner had consumers on these nodes. They may subscribe again, so the queue does
  // not count as unused yet.
  virtual void await_consumers(std::span<const NodeId>, const Now&) {}
  // Adds each consumer's number of unacked deliveries to its session's entry in the map. A stream adds
  // nothing, because it keeps no record of its deliveries.
  virtual void count_unacked(std::map<SessionRef, std::uint64_t>&) const {}
  // Passes a StreamCommitted event back to the stream that sent it, in this or an earlier epoch, once the event has
  // finished waiting for the WAL and the members. Requires: end_batch() follows.
  virtual void on_committed(const StreamCommitted&, const Now&) {}

  // The messages that the shard's dead-letter service must publish (dead messages, or delayed messages that are due),
  // or null if there are none. The pointer is valid until end_batch(), take_contents() or on_deleted(). After the
  // service has changed them, end_batch() must follow.
  virtual DeadMessages* dead_messages() const { return nullptr; }
  // Whether a deletion would now lose dead letters, because they, or messages that are due to die, are paged out.
  virtual bool would_lose_dead_letters() const { return false; }
  // Moves the dead messages out, so that they outlive the queue. Only on_deleted() may follow.
  virtual std::unique_ptr<DeadMessages> take_dead_messages() { return nullptr; }

  // ---- contents ----

  virtual QueueMessages& messages() = 0;
  virtual const QueueMessages& messages() const = 0;
  // Starts or stops writing records for mirrors.
  virtual void set_mirrored(bool on) = 0;
  // Moves all messages out, unacked ones included, and sends nothing to sessions. Only on_deleted() may follow.
  virtual QueueContents take_contents() = 0;
  // Requests chunks that are needed soon and not requested yet, up to about bytes_ahead. If `for_dead` is false, skips
  // chunks whose messages would only be dropped or dead-lettered, and returns whether there are any.
  virtual bool take_chunk_requests(std::size_t bytes_ahead, std::vector<ChunkRequest>& loads, bool for_dead) = 0;
  // Called when the store has read a requested chunk. Messages are missing if the chunk is corrupt. Returns the number
  // of lost messages.
  virtual std::uint32_t on_chunk_loaded(Priority priority, Position chunk, const std::vector<StoredMessage>& messages,
                                        const Now& now, QueueEffects& effects) = 0;
  // Visits the ready messages of a priority whose positions follow `after`. Returns false if the visitor stopped early.
  virtual bool visit_ready(Priority priority, Position after, ReadyVisitor& visitor) const = 0;
  // Removes the listed messages that are still ready, as if they were acked, and returns how many it removed. Requires:
  // `removals` is in ascending order, and end_batch() follows.
  virtual std::size_t remove_ready(Priority priority, std::span<const Removal> removals, const Now& now,
                                   QueueEffects& effects) = 0;

  // Returns only the message counts, which is cheaper than stats().
  virtual QueueDepth depth() const = 0;
  virtual QueueStats stats() const = 0;
  // Returns memory and persistence statistics on the messages. Takes time proportional to the number of unacked
  // messages.
  virtual MessageBreakdown breakdown() const = 0;
  virtual QueueDescription describe() const { return {}; }
  virtual WaitingMessages waiting(const Now&) const { return {}; }

  // Checks the queue's internal consistency; see Shard::check_invariants().
  virtual void check_invariants() const {}
};

}  // namespace warren::broker
