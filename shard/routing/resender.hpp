// Keeps the publishes of a shard's clients to replicated queues until the queue has answered, and sends them
// again when the queue has another owner or the connection to its node was reset (decision 58,
// docs/internals/failover.md).
//
// Sending again must not enqueue a message twice. So the open publishes to one queue belong to a *producer*, which
// numbers them from 1, and the queue remembers the last number that it has seen (SenderTable). A producer ends with its
// last answer, and the next publish begins one with another id.
//
// This includes the queues of the shard itself, which fail over when this node is paused or cut off.
//
// Example: publishes 1 to 5 are sent, and 1 to 2 confirmed, when the owner dies. Its mirror has received 1 to 4. The
// resender sends 3 to 5 to the new owner, which confirms 3 and 4 without enqueuing them, and enqueues 5.
#pragma once

#include <cstdint>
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
  // The credit of all publishers together, in waiting_publish_bytes().
  static constexpr std::int64_t kKeptBytesMax = 2 * limits::kPublishWindowBytes;

  // `timeout_ms`: how long publishes wait for an answer after they were sent again or dropped. `first_producer` must be
  // random, so that no queue knows it from a former process. Requires: the references outlive this.
  Resender(const broker::Catalog& catalog, ShardSender& sender, PendingMessages& pending,
           broker::RemovalRecorder& removals, ShardAddress self, Instant timeout_ms, std::uint32_t first_producer)
      : catalog_(catalog),
        sender_(sender),
        pending_(pending),
        removals_(removals),
        self_(self),
        timeout_ms_(timeout_ms),
        last_producer_(first_producer) {}

  // Returns the queue if publishes to it are numbered now.
  const broker::QueueDefinition* find_target(QueueId queue) const;
  // Keeps a client's publish and gives it a number. The caller sends it to the result. Requires: find_target() has
  // returned the queue.
  ShardAddress number(broker::Enqueue& publish, const broker::QueueDefinition& queue);
  // Passes a queue's answer on to the publishers.
  void on_reply(const broker::QueueEvent& event, Instant now);

  // Whether the publishers of this queue must wait. When the credit is used up, they wait only for their own queue's
  // answers, so a queue that cannot serve slows the other ones down, but does not stop them.
  bool is_full(QueueId queue) const { return kept_bytes_ > kKeptBytesMax && producer_ids_.contains(queue); }
  // The open publishes whose clients want no confirm.
  std::uint64_t unconfirmed() const;
  bool idle() const { return producers_.empty(); }
  // Whether is_full() may have become false for a queue since the last call.
  bool take_freed() { return std::exchange(has_freed_, false); }

  // A client's publish goes to the queue without a number, because that has no mirrors yet.
  void on_unnumbered(QueueId queue, Instant now);
  // Whether such a publish may still be on its way. If the queue moves, only its former owner can pass that on.
  bool has_unnumbered(QueueId queue, Instant now) const;
  void on_deleted(QueueId queue) { unnumbered_at_.erase(queue); }

  // These send publishes again, or reject them if their queue has no owner that can answer.
  void on_owner_changed(QueueId queue, Instant now);
  // The batches to or from that node are lost, or the node is stalled.
  void on_peer_lost(NodeId node, Instant now);

  // These reject publishes: their queue is not the same in another generation, or this node has discarded its own.
  void reject(QueueId queue);
  void reject_all();
  // Returns whether the deadline had come.
  bool reject_expired(Instant now);
  Instant deadline() const { return deadline_; }

 private:
  using ProducerId = broker::ProducerId;
  struct KeptPublish {
    broker::MessageRef message;
    SessionRef publisher;
    broker::ChannelRef channel;
    std::uint64_t sequence = 0;  // of the publisher; 0: it wants no confirm
    Epoch first_sent_in;
    bool redelivered = false;
    bool is_migrated = false;
    bool is_transactional = false;
    bool is_answered = false;
  };
  struct Producer {
    QueueRef queue;  // with the epoch of `owner`
    ShardAddress owner;
    std::uint64_t first = 1;      // the number of kept[0]
    Ring<KeptPublish> kept = {};  // not empty; the first one is not answered
    Instant expires_at = kNever;

    std::uint64_t unconfirmed() const;
  };

  bool can_answer(const broker::QueueDefinition& queue) const;
  broker::Enqueue numbered(ProducerId id, const Producer& producer, std::size_t index) const;
  void resend(ProducerId id, Instant now);
  // May end the producer.
  void answer(ProducerId id, std::uint64_t first, std::uint64_t last, bool is_confirmed);
  // Rejects its open publishes, and records those without confirms as lost.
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
  FlatMap<QueueId, Instant> unnumbered_at_;  // the last such publish, until a later numbered one is confirmed
  std::int64_t kept_bytes_ = 0;              // of all producers
  bool has_freed_ = false;
  Instant deadline_ = kNever;  // no producer expires earlier
};

}  // namespace warren::shard
