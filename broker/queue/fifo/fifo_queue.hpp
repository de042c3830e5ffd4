// The FIFO queue: delivers its messages in order, round-robin to its consumers, and enforces its TTL and length limits.
//
// A message is *ready* from its publish until its delivery, and *unacked* from then until the client's ack removes it.
// A nack or the closing of the channel makes it ready again, at its original position. TTL and length limits discard
// ready messages, which may then become dead letters.
//
// A classic queue needs nothing more. Other features change this behavior through delivery rules (delivery_rule.hpp),
// and a queue without rules pays one branch at each point where a rule could act. Replication is outside the queue too:
// the queue only writes the records of its changes to QueueEffects.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/queue/confirms.hpp"
#include "broker/queue/consumers/consumers.hpp"
#include "broker/queue/delivery_rules.hpp"
#include "broker/queue/effects.hpp"
#include "broker/queue/fifo/dead_lettering.hpp"
#include "broker/queue/fifo/deduplicator.hpp"
#include "broker/queue/fifo/delivery_order.hpp"
#include "broker/queue/fifo/fifo_messages.hpp"
#include "broker/queue/fifo/queue_limits.hpp"
#include "broker/queue/fifo/queue_use.hpp"
#include "broker/queue/queue.hpp"
#include "broker/queue/queue_protocol.hpp"
#include "broker/queue/settings.hpp"

namespace warren::broker {

class FifoQueue final : public Queue {
 public:
  FifoQueue(QueueRef ref, const QueueSettings& settings, const Now& now);

  void step(std::span<AddressedCommand> commands, const Now& now, QueueEffects& effects) override;
  void end_batch(const Now& now, QueueEffects& effects) override;
  void tick(const Now& now, QueueEffects& effects) override;
  Instant next_deadline() const override;
  void apply_settings(const QueueSettings& settings, const Now& now, QueueEffects& effects) override;
  void on_deleted(QueueEffects& effects) override;
  bool on_node_down(NodeId node, const Now& now, QueueEffects& effects, bool ended) override;
  bool on_node_ended(NodeId node, const Now& now) override;
  void await_consumers(std::span<const NodeId> nodes, const Now& now) override;
  void count_unacked(std::map<SessionRef, std::uint64_t>& counts) const override;
  DeadMessages* dead_messages() const override { return messages_.dead(); }
  bool would_lose_dead_letters() const override;
  std::unique_ptr<DeadMessages> take_dead_messages() override { return messages_.take_dead(); }

  FifoMessages& messages() override { return messages_; }
  const FifoMessages& messages() const override { return messages_; }
  void set_mirrored(bool on) override { messages_.set_mirrored(on); }
  QueueContents take_contents() override;
  bool take_chunk_requests(std::size_t bytes_ahead, std::vector<ChunkRequest>& loads, bool for_dead) override;
  std::uint32_t on_chunk_loaded(Priority priority, Position chunk, const std::vector<StoredMessage>& messages,
                                const Now& now, QueueEffects& effects) override;
  bool visit_ready(Priority priority, Position after, ReadyVisitor& visitor) const override;
  std::size_t remove_ready(Priority priority, std::span<const Removal> removals, const Now& now,
                           QueueEffects& effects) override;
  QueueDepth depth() const override;
  QueueStats stats() const override;
  MessageBreakdown breakdown() const override;
  QueueDescription describe() const override;
  WaitingMessages waiting(const Now& now) const override;
  void check_invariants() const override;

 private:
  // Why deliveries are suspended for the rest of the batch of commands. end_batch() clears this and tries to deliver.
  enum class Blocker : std::uint8_t {
    none,
    // Messages have been requeued, and more may follow in this batch. If a client nacks 3 and then 2, delivering 3 at
    // once would put it before 2.
    requeue_in_batch,
    no_majority,  // a majority of the queue's members is unavailable (Majority::lost)
    rule,         // a delivery rule has paused deliveries (DeliveryRule::pauses_deliveries())
  };

  // ---- commands (fifo_commands.cpp) ----

  void on(Enqueue& enqueue, const Now& now, QueueEffects& effects);
  void on(const Consume& consume, const Now& now, QueueEffects& effects);
  void on(const Cancel& cancel, const Now& now, QueueEffects& effects);
  void on(const Get& get, const Now& now, QueueEffects& effects);
  void on(const Ack& ack, const Now& now, QueueEffects& effects);
  void on(const WindowUpdate& update, const Now& now, QueueEffects& effects);
  void on(const Pause& pause, const Now& now, QueueEffects& effects);
  void on(const Inspect& inspect, const Now& now, QueueEffects& effects);
  void on(const Purge& purge, const Now& now, QueueEffects& effects);
  void on(const Delete& del, const Now& now, QueueEffects& effects);
  void on(const Barrier& barrier, const Now& now, QueueEffects& effects);
  // Ignores a command that only delivery rules handle. The rules have already seen it in DeliveryRule::intercept().
  void on(const RuleCommand auto&, const Now&, QueueEffects&) {}

  // ---- publishes ----

  enum class Admission : std::uint8_t { accepted, rejected, dead_lettered };
  // Checks a publish against the queue's limits, and nacks it if it is rejected. Requires: the queue has limits.
  Admission check_limits(Enqueue& enqueue, const Now& now, QueueEffects& effects);
  // The message count and body bytes that are compared with the length limits when a publish arrives.
  QueueLimits::Length limited_length() const;
  // Whether the length limits forbid one more message.
  bool is_full_for(const Message& message) const;
  // Returns a consumer to which a new message can be delivered immediately, or null if the message must be queued.
  QueueConsumer* find_waiting_consumer(QueueEffects& effects);
  void nack(const Enqueue& enqueue);

  // ---- deduplication ----

  void update_deduplicator(const QueueSettings& settings);
  // Checks whether the publish is a duplicate, and confirms it if so. Requires: deduplication is enabled.
  Deduplicator::Verdict deduplicate(const Enqueue& enqueue, const Now& now, QueueEffects& effects);
  void add_key(DeduplicationKey key, const QueuedMessage& queued, const Now& now, QueueEffects& effects);
  // Removes the deduplication keys that the current settings do not need. Requires: the queue has a key table.
  void trim_keys(const Now& now, const QueueEffects& effects);

  // ---- deliveries ----

  // Delivers at most `most` ready messages to consumers that can receive.
  void deliver_ready(const Now& now, QueueEffects& effects, std::uint32_t most = ~0u);
  // Delivers a message to a consumer. `is_recorded`: the WAL or a mirror may have a record of the message.
  void deliver(QueueConsumer& consumer, QueuedMessage queued, QueueEffects& effects, bool is_recorded = true);
  // Sets the x-delivery-count of a redelivered message in `event`, which is a Delivery or a GetReply.
  template <class Event>
  void set_delivery_count(Event& event, const QueuedMessage& queued) const;
  // Whether a basic.get must wait: for a chunk to be loaded, or, after a failover, until the queue knows which messages
  // are ready.
  bool must_get_wait(const QueueEffects& effects);
  void reply_to_get(const Get& get, QueueEffects& effects);
  void reply_to_pending_gets(const Now& now, QueueEffects& effects);
  void on_consumers_removed(const Now& now, QueueEffects& effects);

  // ---- the end of a delivery ----

  // Offers a requeued message to the delivery rules. If no rule takes it, makes it ready again at its original
  // position.
  void requeue(UnackedMessage&& delivery, QueueEffects& effects);
  // Counts that a client has requeued a redelivered message, and remembers its id for the `doctor` command.
  void note_repeated_requeue(const QueuedMessage& queued, QueueEffects& effects);
  // Called after all messages of one nack, or of one lost node, have been requeued.
  void end_requeue(RequeueCause cause, bool may_be_in_use, const Now& now, QueueEffects& effects);
  void finish_delivery(UnackedMessage&& delivery, AckOutcome outcome, QueueEffects& effects);
  void finish_paged_delivery(UnackedMessage&& delivery, AckOutcome outcome, QueueEffects& effects);

  // ---- limits ----

  // Whether the queue exceeds a length limit and must drop its head message. Requires: the queue has limits.
  bool is_over_limit() const;
  // Returns which ready messages must not be evicted after this batch, because a client, limit or rule needs them.
  FifoMessages::Demand demand() const;
  void enforce_length_limit(QueueEffects& effects);
  void discard_expired(Instant now, QueueEffects& effects);
  // Discards expired messages, but stops while too many messages await dead-lettering (DeadMessages::Status).
  void discard_expired_if_room(Instant now, QueueEffects& effects);
  void discard(QueuedMessage queued, DeathReason reason, QueueEffects& effects) {
    dead_lettering_.discard(messages_, std::move(queued), reason, effects);
  }

  // ---- auto-delete and x-expires ----

  // Records that the queue was used, which restarts its x-expires timer.
  void touch(Instant now) {
    if (limits_ != nullptr) limits_->touch(now);
  }
  void track_use(const QueueSettings& settings);
  void start_tracking_use();
  bool is_abandoned() const { return auto_delete_ && use_->has_had_consumers() && use_->nodes().empty(); }
  // The time at which the unused queue must request its own deletion (auto-delete or x-expires), or kNever. This
  // function and end_use_batch() require that use_ is not null.
  Instant deletion_due() const;
  // Whether the deletion of the unused queue must be postponed, because of pending dead letters or
  // QueueEffects::is_kept_until.
  bool must_be_kept(const Now& now, const QueueEffects& effects) const;
  void end_use_batch(const Now& now, QueueEffects& effects);

  // ---- rules ----

  std::span<DeliveryRule* const> rules() const {
    return rules_ == nullptr ? std::span<DeliveryRule* const>() : rules_->all();
  }
  // Calls the member function `question` on each delivery rule in order, until one returns true.
  template <class Question, class... Arguments>
  bool any_rule(Question question, Arguments&&... arguments) const {
    return std::ranges::any_of(rules(), [&](DeliveryRule* rule) { return (rule->*question)(arguments...); });
  }
  // Calls the member function `question` on each delivery rule in order, until one returns false.
  template <class Question, class... Arguments>
  bool every_rule(Question question, Arguments&&... arguments) const {
    return std::ranges::all_of(rules(), [&](DeliveryRule* rule) { return (rule->*question)(arguments...); });
  }
  // Adds and removes delivery rules to match the settings. `follows_owner`: this object is taking over from another
  // owner or an earlier process.
  void update_rules(const QueueSettings& settings, bool follows_owner, const Now& now);
  // Runs the rules' deferred commands and end-of-batch preparations. Returns whether the queue must try to deliver.
  bool begin_last_deliveries(const Now& now, QueueEffects& effects);
  // Notifies the delivery rules. Must be called whenever a different message becomes the first ready message.
  void on_head_changed(QueueEffects& effects) {
    for (DeliveryRule* rule : rules()) rule->on_head_changed(dead_lettering_, effects);
  }

  std::size_t held_back() const { return rules_ == nullptr ? 0 : rules_->held_back().size(); }
  // ready_count() and ready_body_bytes() include the messages that delivery rules hold back.
  std::size_t ready_count() const { return messages_.ready().size() + held_back(); }
  std::uint64_t ready_body_bytes() const {
    return messages_.ready().body_bytes() + (rules_ == nullptr ? 0 : rules_->held_back().body_bytes());
  }
  std::size_t consumers() const { return consumers_ == nullptr ? 0 : consumers_->size(); }

  [[no_unique_address]] FifoMessages messages_;  // the queue's messages; the next four fields fit into its padding
  bool auto_delete_;
  bool single_active_;
  DeadLettering dead_lettering_;
  Blocker blocked_by_ = Blocker::none;
  std::unique_ptr<Consumers> consumers_;  // the queue's consumers; null until the first one subscribes
  DeliveryOrder delivery_order_;
  BatchConfirms confirms_;
  std::vector<Get> pending_gets_;         // waiting basic.get requests, oldest first; see must_get_wait()
  std::unique_ptr<QueueLimits> limits_;   // the TTL, length limits and expiry; null if none is set
  std::unique_ptr<DeliveryRules> rules_;  // the delivery rules; null if the queue needs none
  // Tracks whether the queue is in use. Null only if the queue has no auto-delete, no x-expires and no awaited
  // consumers.
  std::unique_ptr<QueueUse> use_;
  std::unique_ptr<Deduplicator> deduplicator_;  // detects duplicate publishes; null if deduplication is off
  // The id of the latest message that was requeued at least twice (see QueueDescription), or null if there is none.
  std::unique_ptr<std::string> repeated_message_id_;
  std::uint32_t first_handle_serial_;
};

}  // namespace warren::broker
