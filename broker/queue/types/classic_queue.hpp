// The classic queue: delivers to its consumers in order, and keeps its limits.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/partitions/partition.hpp"
#include "broker/queue/confirms.hpp"
#include "broker/queue/effects.hpp"
#include "broker/queue/queue.hpp"
#include "broker/queue/queue_protocol.hpp"
#include "broker/queue/queue_types.hpp"
#include "broker/queue/quorum/quorum_parts.hpp"
#include "broker/queue/settings.hpp"
#include "broker/queue/state/consumers.hpp"
#include "broker/queue/state/delivery_order.hpp"
#include "broker/queue/state/queue_limits.hpp"
#include "broker/queue/state/queue_use.hpp"
#include "broker/queue/types/classic_dead_letters.hpp"
#include "broker/queue/types/classic_messages.hpp"

namespace warren::broker {

extern const QueueTypeInfo kClassicQueue;
// A quorum queue is a ClassicQueue with QueueSettings::quorum.
extern const QueueTypeInfo kQuorumQueue;

class ClassicQueue final : public Queue {
 public:
  ClassicQueue(QueueRef ref, const QueueSettings& settings, const Now& now);

  void step(std::span<AddressedCommand> commands, const Now& now, QueueEffects& effects) override;
  void end_batch(const Now& now, QueueEffects& effects) override;
  void tick(const Now& now, QueueEffects& effects) override;
  Instant next_deadline() const override;
  void apply_settings(const QueueSettings& settings, const Now& now, QueueEffects& effects) override;
  void on_deleted(QueueEffects& effects) override;
  bool on_node_down(NodeId node, const Now& now, QueueEffects& effects, bool ended) override;
  bool on_node_ended(NodeId node, const Now& now) override;
  void await_consumers(std::span<const NodeId> nodes, const Now& now) override;

  ClassicMessages& messages() override { return messages_; }
  const ClassicMessages& messages() const override { return messages_; }
  void set_mirrored(bool on) override { messages_.set_mirrored(on); }
  QueueContents take_contents() override;
  bool take_chunk_requests(std::size_t bytes_ahead, std::vector<ChunkRequest>& loads, bool for_dead) override;
  std::uint32_t on_chunk_loaded(Level level, Position chunk, const std::vector<StoredMessage>& messages, const Now& now,
                                QueueEffects& effects) override;
  bool visit_ready(Level level, Position after, ReadyVisitor& visitor) const override;
  std::size_t remove_ready(Level level, std::span<const Removal> removals, const Now& now,
                           QueueEffects& effects) override;
  QueueDepth depth() const override {
    return {ready_count(), messages_.unacked().size() - parked() + messages_.unconfirmed_dead()};
  }
  QueueStats stats() const override;
  const Message* next_message() const override {
    return messages_.ready().available() ? messages_.ready().head().message.get() : nullptr;
  }
  MessageBreakdown breakdown() const override;
  bool can_deliver() const override { return consumers_ != nullptr && consumers_->can_receive(); }
  const QueueConsumer* active_consumer() const override {
    return consumers_ == nullptr ? nullptr : consumers_->active();
  }
  const Partition* partition() const override { return partition_.get(); }
  void check_invariants() const override;

 private:
  void on(Enqueue& enqueue, const Now& now, QueueEffects& effects);
  void on(const Consume& consume, const Now& now, QueueEffects& effects);
  void on(const Cancel& cancel, const Now& now, QueueEffects& effects);
  void on(const Get& get, const Now& now, QueueEffects& effects);
  void on(const Ack& ack, const Now& now, QueueEffects& effects);
  void on(const Reclaim& reclaim, const Now& now, QueueEffects& effects);
  void on(const WindowUpdate& update, const Now& now, QueueEffects& effects);
  void on(const Pause& pause, const Now& now, QueueEffects& effects);
  void on(const Inspect& inspect, const Now& now, QueueEffects& effects);
  void on(const Purge& purge, const Now& now, QueueEffects& effects);
  void on(const Delete& del, const Now& now, QueueEffects& effects);
  void on(const Claim& claim, const Now& now, QueueEffects& effects);
  void on(const ReclaimsSent& sent, const Now& now, QueueEffects& effects);
  void on(const RoutesFlushed& flushed, const Now& now, QueueEffects& effects);

  // The number of unacked messages that no session has.
  std::size_t parked() const {
    return (partition_ == nullptr ? 0 : partition_->parked()) + (quorum_ == nullptr ? 0 : quorum_->held_back());
  }
  std::size_t ready_count() const { return messages_.ready().size() + parked(); }
  void set_partition(const std::shared_ptr<const PartitionRole>& role, const Now& now);
  // Whether a get must wait for a chunk, or for the end of a takeover.
  bool must_get_wait(const QueueEffects& effects);
  std::size_t consumers() const { return consumers_ == nullptr ? 0 : consumers_->size(); }
  // `is_recorded`: the WAL or a mirror may have a record of the message.
  void deliver(QueueConsumer& consumer, QueuedMessage queued, QueueEffects& effects, bool is_recorded = true);
  // Delivers at most `most` ready messages to consumers that can receive.
  void deliver_ready(const Now& now, QueueEffects& effects, std::uint32_t most = ~0u);
  void reply_to_get(const Get& get, QueueEffects& effects);
  void reply_to_pending_gets(const Now& now, QueueEffects& effects);
  void on_consumers_removed(const Now& now, QueueEffects& effects);
  void finish_delivery(UnackedMessage&& delivery, AckOutcome outcome, QueueEffects& effects);
  void finish_paged_delivery(UnackedMessage&& delivery, AckOutcome outcome, QueueEffects& effects);
  void enforce_length_limit(QueueEffects& effects);
  void discard_expired(Instant now, QueueEffects& effects);
  void touch(Instant now) {
    if (limits_ != nullptr) limits_->touch(now);
  }
  void track_use(const QueueSettings& settings);
  bool is_abandoned() const { return auto_delete_ && use_->has_had_consumers() && use_->nodes().empty(); }
  // When the queue must ask for its deletion. Requires, like the next function: use_ is not null.
  Instant deletion_due() const;
  void end_use_batch(const Now& now, QueueEffects& effects);

  void discard(QueuedMessage queued, DeathReason reason, QueueEffects& effects) {
    dead_lettering_.discard(messages_, std::move(queued), reason, effects);
  }
  void nack(const Enqueue& enqueue);
  void reject_publish(Enqueue& enqueue, QueueEffects& effects);

  // ---- as a quorum queue (quorum/quorum_queue.cpp) ----

  void set_quorum(const QueueSettings& settings);
  Takeover* takeover() const { return quorum_ == nullptr ? nullptr : quorum_->takeover.get(); }
  // Must follow each change of the first ready message.
  void on_head_changed(QueueEffects& effects) {
    if (quorum_ != nullptr) [[unlikely]]
      advance_quorum(effects);
  }
  void advance_quorum(QueueEffects& effects);
  void end_quorum_batch(const Now& now, QueueEffects& effects);

  [[no_unique_address]] ClassicMessages messages_;  // the next four bytes fill its padding
  bool auto_delete_;
  bool single_active_;
  DeadLettering dead_lettering_;
  bool has_requeued_ = false;             // in this batch; deliveries wait for its end, so that they are in order
  std::unique_ptr<Consumers> consumers_;  // null before the first consumer
  DeliveryOrder delivery_order_;
  BatchConfirms confirms_;
  std::vector<Get> pending_gets_;         // the next message is paged out
  std::unique_ptr<QueueLimits> limits_;   // null: no limits
  std::unique_ptr<Partition> partition_;  // null: an ordinary queue
  std::unique_ptr<QuorumParts> quorum_;   // null: a classic queue
  std::unique_ptr<QueueUse> use_;         // null: the queue has neither auto-delete nor an expiry
  std::uint32_t first_slot_serial_;
};

}  // namespace warren::broker
