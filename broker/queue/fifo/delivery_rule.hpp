// The interface by which a feature changes which messages a FIFO queue delivers, and to whom.
//
// On its own the queue gives its oldest message to the next consumer, and puts a requeued message back at its head. A
// rule adds to that: it can pause deliveries, restrict them to one receiver, hold single messages back, and handle
// commands that the queue does not know. broker/queue/delivery_rules.cpp lists the rules, and says which queues have
// them.
//
// The queue calls each of its rules at the points below. A rule overrides only those that concern it; the defaults
// leave the queue's behaviour as it is. Wherever a function takes `Consumers*`, null means that the queue has never had
// a consumer.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "broker/queue/consumers/consumers.hpp"
#include "broker/queue/fifo/dead_lettering.hpp"
#include "broker/queue/fifo/held_back.hpp"
#include "broker/queue/fifo/queue_limits.hpp"
#include "broker/queue/queue.hpp"

namespace warren::broker {

// The queue commands that only a delivery rule handles. A queue without that rule ignores them, because their sender
// may not know yet that the queue was converted to another type.
template <class Command>
concept RuleCommand = std::same_as<Command, PartitionClaim> || std::same_as<Command, RoutesFlushed> ||
    std::same_as<Command, Reclaim> || std::same_as<Command, ReclaimsSent>;

class DeliveryRule {
 public:
  virtual ~DeliveryRule() = default;

  // Applies the queue's settings, after construction and whenever they change. Returns whether messages that were held
  // back may be ready now.
  virtual bool apply_settings(const QueueSettings& settings, const Now& now) = 0;
  // Releases all messages that this rule holds back. Called before a purge, and before the rule is removed.
  virtual void release_all() = 0;

  // ---- commands ----

  // Called for each command before the queue handles it. Returns true to hide it from later rules and the queue.
  virtual bool intercept(const QueueCommand&, Consumers*, const Now&, QueueEffects&) { return false; }
  // Returns the intercepted commands that the rule deferred and that can be handled now. The queue runs them again.
  virtual std::vector<AddressedCommand> take_deferred(const Now&, const QueueEffects&) { return {}; }
  // Whether the queue may accept the published message. If not, the publisher gets a nack.
  virtual bool admit(const Enqueue&) { return true; }
  // Called before the queue checks a new message against its length limits. Returns whether the rule has released
  // held-back messages, so that the limits can apply to them.
  virtual bool prepare_limits(QueueLimits&, const Message&) { return false; }

  // ---- receivers ----

  // Whether this rule, rather than the subscription order, chooses the single active consumer.
  virtual bool chooses_active_consumer() const { return false; }
  // Called after a consumer was added. `awaits_reclaims`: whether awaits_reclaims() is true for any rule of the queue.
  virtual void on_consumer_added(const Consume&, Consumers&, bool /*awaits_reclaims*/, const Now&, QueueEffects&) {}
  // Whether, after a failover, channels may still reclaim the unacked messages that the former owner delivered to them.
  // While they may, the queue does not know which messages are ready, so a basic.get waits.
  virtual bool awaits_reclaims() const { return false; }
  // Whether deliveries to consumers must pause until the end of this batch of commands, when the queue asks again.
  virtual bool pauses_deliveries(Consumers*) { return false; }
  // Whether an operator has paused the queue, so that its consumers are not waiting for more messages.
  virtual bool is_paused() const { return false; }
  // Whether the consumers may get the next message. The queue asks again after each command that may change this.
  virtual bool may_serve(const Consumers&) const { return true; }
  // Whether a channel that calls basic.get may get the next message.
  virtual bool may_serve_get(const ConsumerChannel&) const { return true; }

  // ---- deliveries ----

  // Whether a new message may go straight to a waiting consumer, bypassing the ready messages and prepare_head().
  virtual bool may_skip_line(const Consumers&) const { return true; }
  // Called before the queue delivers its first ready message. The rule may hold back that message and following ones.
  // Returns false if the message that is then at the head must not be delivered either.
  virtual bool prepare_head() { return true; }
  // Called when a different message may have become the head of the queue. The rule may release or hold back messages,
  // and discard messages through `dead_lettering`.
  virtual void on_head_changed(const DeadLettering&, QueueEffects&) {}
  // Called when a message is delivered to this channel. The consumer handle is empty for basic.get.
  virtual void on_delivered(const ConsumerChannel&, ConsumerHandle) {}
  // Returns the x-delivery-count header for a redelivered message, or zero to omit the header.
  virtual std::uint32_t delivery_count(const QueuedMessage&) const { return 0; }

  // ---- messages that come back ----

  // Called when a client requeues a message, or its channel closes for a reason that the broker did not cause. Returns
  // true if the rule has taken (moved from) the message, and will place it in end_requeue(). The rule must not access
  // the queue's unacked messages during this call.
  virtual bool take_requeued(UnackedMessage&) { return false; }
  // Called after all messages of one nack, or of one lost node, have been requeued. `may_be_in_use`: only the link to
  // the consumer's node has failed, so the consumer may still be processing the messages.
  virtual void end_requeue(RequeueCause, bool /*may_be_in_use*/, const Now&) {}
  // Called when a delivery that never reached its client is returned to the queue.
  virtual void on_undelivered() {}
  // Called when a client rejects the message at this position without requeuing it.
  virtual void on_rejected(Position) {}
  // Called when a node is lost: its sessions will send no more commands to the queue.
  virtual void on_node_down(NodeId) {}

  // ---- the end of a batch ----

  // Called at the end of a batch of commands, before the final deliveries. Returns whether the queue must try to
  // deliver.
  virtual bool begin_last_deliveries(Consumers* consumers, bool awaits_reclaims, const Now& now,
                                     const QueueEffects& effects) = 0;
  // Called at the end of a batch of commands, after the final deliveries.
  virtual void end_batch(const Consumers*, const Now&, QueueEffects&) {}
  // The time at which the queue must run a batch for this rule even if no command arrives, or kNever.
  virtual Instant deadline() const = 0;

  // ---- paging ----

  // Whether the rule needs paged-out messages, so that the queue must load their chunks as it would for a consumer.
  virtual bool waits_for_chunks() const { return false; }
  // Whether the first ready message of each priority must be in memory even without a consumer, because the rule may
  // discard it or hold it back.
  virtual bool needs_head() const { return false; }

  // ---- for operators ----

  // Implements Queue::visit_ready() if the rule holds back messages that browsing must include, and returns its result.
  // Returns nullopt to leave the visit to the queue.
  virtual std::optional<bool> visit_ready(Priority, Position /*after*/, ReadyVisitor&) const { return std::nullopt; }
  // Releases those of the listed messages that the rule holds back, so that the queue can remove them.
  virtual void release(std::span<const Removal>) {}
  virtual void describe(QueueDescription&) const {}
  virtual std::size_t footprint_bytes() const = 0;

  virtual void check_invariants() const = 0;
};

}  // namespace warren::broker
