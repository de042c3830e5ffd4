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

// The commands that mean something only to a rule. A queue without that rule ignores them: their sender may not know
// yet that the queue was converted.
template <class Command>
concept RuleCommand = std::same_as<Command, PartitionClaim> || std::same_as<Command, RoutesFlushed> ||
    std::same_as<Command, Reclaim> || std::same_as<Command, ReclaimsSent>;

class DeliveryRule {
 public:
  virtual ~DeliveryRule() = default;

  // Called after the construction, and whenever the queue's settings change. Returns whether messages that were held
  // back may be ready now.
  virtual bool apply_settings(const QueueSettings& settings, const Now& now) = 0;
  // Makes all messages ready that this rule holds back. Called before a purge, and before the rule is removed.
  virtual void release_all() = 0;

  // ---- commands ----

  // Sees each command before the queue does. Returns true if neither later rules nor the queue may see it.
  virtual bool intercept(const QueueCommand& command, Consumers* consumers, const Now& now, QueueEffects& effects) = 0;
  // Returns commands that the rule has kept because they came too early. The queue runs them again.
  virtual std::vector<AddressedCommand> take_deferred(const Now&, const QueueEffects&) { return {}; }
  // Whether the queue may take the message. If not, the publisher gets a nack.
  virtual bool admit(const Enqueue&) { return true; }
  // The queue is about to check its length limits for an admitted message. Returns whether the rule has released
  // messages, so that the limits can reach them.
  virtual bool prepare_limits(QueueLimits&, const Message&) { return false; }

  // ---- receivers ----

  // Whether the rule, and not the order of subscription, decides which single consumer is active.
  virtual bool chooses_active_consumer() const { return false; }
  // `awaits_reclaims`: the result of awaits_reclaims() for any rule of the queue.
  virtual void on_consumer_added(const Consume&, Consumers&, bool /*awaits_reclaims*/, const Now&, QueueEffects&) {}
  // Whether channels may still report messages that a former owner has delivered to them. Until then the queue does
  // not know which messages are ready, so a basic.get waits.
  virtual bool awaits_reclaims() const { return false; }
  // Whether no consumer may get a message before the end of this batch, when the queue asks again.
  virtual bool pauses_deliveries(Consumers*) { return false; }
  // Whether the consumers may get the next message. The queue asks again after each command that may change this.
  virtual bool may_serve(const Consumers&) const { return true; }
  // Whether a channel that calls basic.get may get the next message.
  virtual bool may_serve_get(const ConsumerChannel&) const { return true; }

  // ---- deliveries ----

  // Whether a new message may go straight to a consumer, without prepare_head() seeing it.
  virtual bool may_skip_line(const Consumers&) const { return true; }
  // Called before the queue takes its first ready message. The rule may hold that one back, and further ones. Returns
  // false if the message that is first afterwards must not be delivered either.
  virtual bool prepare_head() { return true; }
  // Another message is the first ready one. The rule may release or hold back messages, and discard some with
  // `dead_lettering`.
  virtual void on_head_changed(const DeadLettering&, QueueEffects&) {}
  // A message goes to this channel. The handle is none for basic.get.
  virtual void on_delivered(const ConsumerChannel&, ConsumerHandle) {}
  // The value of the header x-delivery-count for a redelivered message; zero: no header.
  virtual std::uint32_t delivery_count(const QueuedMessage&) const { return 0; }

  // ---- messages that come back ----

  // A client has requeued the message, or its process has ended. Returns true if the rule has moved from the message,
  // and will decide in end_requeue() where it goes. The rule must not use the queue's unacked messages in this call.
  virtual bool take_requeued(UnackedMessage&) { return false; }
  // All messages of one ack, or of one lost node, have come back. `may_be_in_use`: only the link to their consumer has
  // failed, which may still be processing them.
  virtual void end_requeue(RequeueCause, bool /*may_be_in_use*/, const Now&) {}
  // A client has rejected the message at this position for good.
  virtual void on_rejected(Position) {}
  // Nothing more will come from the sessions of that node.
  virtual void on_node_down(NodeId) {}

  // ---- the end of a batch ----

  // Called before the last deliveries of a batch. Returns whether the queue must try to deliver.
  virtual bool begin_last_deliveries(Consumers* consumers, bool awaits_reclaims, const Now& now,
                                     const QueueEffects& effects) = 0;
  // Called after them.
  virtual void end_batch(const Consumers*, const Now&, QueueEffects&) {}
  // The time at which the rule needs a batch even if no command comes, or kNever.
  virtual Instant deadline() const = 0;

  // ---- paging ----

  // Whether the rule waits for paged-out messages as a consumer would.
  virtual bool waits_for_chunks() const { return false; }
  // Whether the first ready message of each priority must be in memory even without a consumer, because the rule may
  // discard it or hold it back.
  virtual bool needs_head() const { return false; }

  // ---- for operators ----

  // Does Queue::visit_ready() if the rule has messages to add to the visit. None: the queue does it.
  virtual std::optional<bool> visit_ready(Level, Position /*after*/, ReadyVisitor&) const { return std::nullopt; }
  // Makes these messages ready if they are held back, so that the queue can remove them.
  virtual void release(std::span<const Removal>) {}
  virtual void describe(QueueDescription&) const {}
  virtual std::size_t footprint_bytes() const = 0;

  virtual void check_invariants() const = 0;
};

}  // namespace warren::broker
