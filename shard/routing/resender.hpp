// Keeps the publishes of a shard's clients to replicated queues until the queue has answered, and sends them
// again when the queue has another owner or the connection to its node was reset (decision 58,
// docs/internals/failover.md).
//
// Sending again must not enqueue a message twice. So the open publishes to one queue belong to a *producer*, which
// numbers them from 1, and the queue remembers the last number that it has seen (SenderTable). A producer ends with its
// last answer, and the next publish begins one with another id.
//
// While the owner of a queue is not available, its producer *holds* its publishes: it keeps them without sending them,
// until the queue has a reachable owner or the wait limit has passed (Catalog::is_awaited).
//
// This includes the queues of the shard itself, which fail over when this node is paused or cut off.
//
// Example: publishes 1 to 5 are sent, and 1 to 2 confirmed, when the owner dies. Its mirror has received 1 to 4. The
// resender sends 3 to 5 to the new owner, which confirms 3 and 4 without enqueuing them, and enqueues 5.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "base/flat_map.hpp"
#include "base/ids.hpp"
#include "base/ring.hpp"
#include "base/time.hpp"
#include "broker/catalog/catalog.hpp"
#include "shard/pending_messages.hpp"
#include "shard/routing/shard_sender.hpp"

namespace warren::shard {

class Resender {
 public:
  // `timeout_ms`: how long publishes wait for an answer after they were resent or dropped. `first_producer` must be
  // random, so that no queue confuses it with a producer of an earlier process. Requires: the references outlive this.
  Resender(const broker::Catalog& catalog, ShardSender& sender, PendingMessages& pending,
           broker::RemovalRecorder& removals, ShardAddress self, Instant timeout_ms, std::uint32_t first_producer)
      : catalog_(catalog),
        sender_(sender),
        pending_(pending),
        removals_(removals),
        self_(self),
        timeout_ms_(timeout_ms),
        last_producer_(first_producer) {}

  // Returns the queue's definition if publishes to it must go through number(), because the queue is replicated and its
  // owner can answer or is awaited. Otherwise returns null.
  const broker::QueueDefinition* find_target(QueueId queue) const;
  // Numbers a client's publish, and keeps it for resending. Returns the shard to which the caller must send it; none if
  // the publish is held. Requires: find_target() has returned the queue.
  std::optional<ShardAddress> number(broker::Enqueue& publish, const broker::QueueDefinition& queue, Instant now);
  // Passes a queue's answer on to the publishers.
  void on_reply(const broker::QueueEvent& event, Instant now);

  // Whether the publishers of this queue must wait. Above resender_bytes(), publishers wait only for their own queue's
  // answers, so a queue that cannot serve slows down other queues but does not stop them.
  bool is_full(QueueId queue) const {
    return kept_bytes_ > sender_.windows().thresholds().resender_bytes() && producer_ids_.contains(queue);
  }
  // The number of kept publishes that their queues have not answered, and whose clients requested no confirm.
  std::uint64_t unconfirmed() const;
  bool idle() const { return producers_.empty(); }
  // Whether is_full() may have become false for a queue since the last call.
  bool take_freed() { return std::exchange(has_freed_, false); }

  // Notes that a client's publish was sent to the queue without a number, because the queue has no mirrors yet.
  void on_unnumbered(QueueId queue, Instant now);
  // Whether an unnumbered publish to the queue may still be in flight. If the queue moves, only its former owner can
  // forward such a publish.
  bool has_unnumbered(QueueId queue, Instant now) const;
  std::size_t kept_bytes() const { return static_cast<std::size_t>(kept_bytes_); }
  // Rejects the held (unsent) publishes to a deleted queue. The queue's owner answers the publishes already sent.
  void on_deleted(QueueId queue);

  // Resends the queue's unanswered publishes to its new owner, or holds or rejects them if it cannot answer.
  void on_owner_changed(QueueId queue, Instant now);
  // Call when batches to or from the node are lost, or the node has stalled. Resends the unanswered publishes that went
  // to the node, or holds or rejects them if their queue has no owner that can answer.
  void on_peer_lost(NodeId node, Instant now);

  // Sends the held publishes whose queue has a reachable owner again, and rejects those whose wait has ended.
  void review_held(Instant now);
  // Nacks the unanswered publishes to a queue that is missing from a catalog snapshot.
  void reject(QueueId queue);
  // Call when this node has discarded its generation. Nacks the unanswered publishes to mirrored queues, whose former
  // owner republishes what it has accepted. A queue with members may have accepted nothing for lack of a majority, so
  // its publishes are kept for resending.
  void on_generation_discarded();
  // Rejects the publishes that have timed out. Returns false, without doing anything, before deadline().
  bool reject_expired(Instant now);
  Instant deadline() const { return deadline_; }

 private:
  using ProducerId = broker::ProducerId;
  struct KeptPublish {
    broker::MessageRef message;
    SessionRef publisher;
    broker::ChannelRef channel;
    std::uint64_t sequence = 0;  // the publisher's confirm sequence number; 0: no confirm was requested
    Epoch first_sent_in;         // the queue's epoch when the publish was first sent; unset if it was never sent
    bool redelivered = false;
    broker::PublishOrigin origin = broker::PublishOrigin::client;
    bool needs_wal = false;
    bool is_answered = false;
    broker::RouteBasis route = {};
  };
  struct Producer {
    QueueRef queue;  // the target queue, with the epoch in which `owner` owns it
    ShardAddress owner;
    std::uint64_t first = 1;      // the producer's sequence number for kept[0]
    Ring<KeptPublish> kept = {};  // the publishes from the oldest unanswered one on; never empty
    Instant expires_at = kNever;
    bool is_held = false;

    std::uint64_t unconfirmed() const;
  };

  bool can_answer(const broker::QueueDefinition& queue) const;
  bool must_hold(const broker::QueueDefinition& queue) const;
  broker::Enqueue numbered(ProducerId id, const Producer& producer, std::size_t index) const;
  void resend(ProducerId id, Instant now);
  // Confirms or rejects the producer's publishes `first` to `last`. Erases the producer once all its publishes are
  // answered.
  void answer(ProducerId id, std::uint64_t first, std::uint64_t last, bool is_confirmed);
  // Rejects the producer's unanswered publishes, and records those without confirms as lost.
  void reject_producer(ProducerId id);
  template <class Answer>
  void answer_publisher(const KeptPublish& publish);
  void start_timeout(Producer& producer, Instant now);
  template <class Wanted>
  std::vector<ProducerId> producers_where(const Wanted& wanted) const;

  const broker::Catalog& catalog_;
  ShardSender& sender_;
  PendingMessages& pending_;
  broker::RemovalRecorder& removals_;
  ShardAddress self_;
  Instant timeout_ms_;
  ProducerId last_producer_;
  FlatMap<ProducerId, Producer> producers_;
  FlatMap<QueueId, ProducerId> producer_ids_;
  // Time of each queue's last unnumbered publish, until a later numbered one is confirmed.
  FlatMap<QueueId, Instant> unnumbered_at_;
  std::int64_t kept_bytes_ = 0;  // size of the kept publishes of all producers
  bool has_freed_ = false;
  Instant deadline_ = kNever;  // lower bound for the `expires_at` of all producers
};

}  // namespace warren::shard
