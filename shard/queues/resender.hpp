// Keeps the publishes of a shard's clients to mirrored queues elsewhere until the queue has answered, and sends them
// again when the queue has another owner or the link was reset (decision 58).
//
// The publishes to one queue form a stream with consecutive numbers, by which the queue recognises those that it has
// (SenderTable). A stream ends with its last answer. Its messages count against the window to the owner.
#pragma once

#include <cstdint>
#include <vector>

#include "base/flat_map.hpp"
#include "base/ids.hpp"
#include "base/ring.hpp"
#include "base/time.hpp"
#include "broker/catalog/catalog.hpp"
#include "shard/pending_messages.hpp"
#include "shard/shard_sender.hpp"

namespace warren::shard {

class Resender {
 public:
  // `timeout_ms`: how long publishes wait for an answer after they were sent again or dropped. `first_stream` must be
  // random, so that no queue knows it from a former process. Requires: the references outlive this.
  Resender(const broker::Catalog& catalog, ShardSender& sender, PendingMessages& pending, ShardAddress self,
           Instant timeout_ms, std::uint32_t first_stream)
      : catalog_(catalog),
        sender_(sender),
        pending_(pending),
        self_(self),
        timeout_ms_(timeout_ms),
        last_stream_(first_stream) {}

  // Returns the queue if publishes to it are numbered now. They stay so while earlier ones are open, to keep the order.
  const broker::QueueDefinition* find_target(QueueId queue) const;
  // Keeps a client's publish and gives it a number. The caller sends it to the result. Requires: find_target() has
  // returned the queue.
  ShardAddress number(broker::Enqueue& publish, const broker::QueueDefinition& queue);
  // Passes a queue's answer on to the publishers.
  void on_reply(const broker::QueueEvent& event, Instant now);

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
  using StreamId = std::uint32_t;
  struct KeptPublish {
    broker::MessageRef message;
    SessionRef publisher;
    broker::ChannelRef channel;
    std::uint64_t sequence = 0;  // of the publisher; 0: it wants no confirm, or has got it
    Epoch first_sent_in;
    bool redelivered = false;
    bool is_migrated = false;
    bool is_answered = false;
  };
  struct Stream {
    QueueRef queue;  // with the epoch of `owner`
    ShardAddress owner;
    std::uint64_t first = 1;      // the number of kept[0]
    Ring<KeptPublish> kept = {};  // not empty; the first one is not answered
    std::int64_t bytes = 0;       // of `kept`
    Instant expires_at = kNever;
  };

  bool can_answer(const broker::QueueDefinition& queue) const;
  broker::Enqueue numbered(StreamId id, const Stream& stream, std::size_t index) const;
  void resend(StreamId id, Instant now);
  // May end the stream.
  void answer(StreamId id, std::uint64_t first, std::uint64_t last, bool is_confirmed);
  void reject_stream(StreamId id) { answer(id, 0, ~std::uint64_t{0}, false); }
  template <class Answer>
  void answer_publisher(const KeptPublish& publish);
  void start_timeout(Stream& stream, Instant now);
  template <class Wanted>
  std::vector<StreamId> streams_where(const Wanted& wanted) const;

  const broker::Catalog& catalog_;
  ShardSender& sender_;
  PendingMessages& pending_;
  ShardAddress self_;
  Instant timeout_ms_;
  StreamId last_stream_;
  FlatMap<StreamId, Stream> streams_;
  FlatMap<QueueId, StreamId> stream_of_;
  Instant deadline_ = kNever;  // no stream expires earlier
};

}  // namespace warren::shard
