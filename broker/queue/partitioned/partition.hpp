// The delivery rule that makes a FIFO queue one partition of a partitioned queue (decision 61).
//
// A partitioned queue promises that the messages of one key are processed in order. A partition keeps that promise with
// two restrictions:
//   - One receiver at a time. While a consumer, or a channel that has called basic.get, has unacked messages, no other
//     one gets any. The consumers of the whole queue share its partitions by claiming them
//     (session/channel/shares.hpp).
//   - No overtaking during a hand-over. When a slot arrives from another partition, that one may still have older
//     messages of its keys. The new ones are *parked* until it has none (docs/internals/slot-hand-over.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

#include "broker/queue/fifo/delivery_rule.hpp"
#include "broker/queue/partitioned/hand_overs.hpp"
#include "broker/queue/partitioned/recent_growth.hpp"

namespace warren::broker {

class Partition final : public DeliveryRule {
 public:
  // The limit on parked messages, which are held back during a slot hand-over so that messages with other keys can
  // pass. Beyond this number, such messages stay at the head of the partition and block it.
  static constexpr std::size_t kParkedMax = 65'536;

  // Requires: `messages` and `held_back` outlive this.
  Partition(FifoMessages& messages, HeldBack& held_back, const Now& now);

  bool apply_settings(const QueueSettings& settings, const Now& now) override;
  void release_all() override { parked_.release_all(); }

  bool intercept(const QueueCommand& command, Consumers* consumers, const Now& now, QueueEffects& effects) override;
  // Rejects a message that was routed here by an outdated slot map, but only if its publisher can handle the nack.
  bool admit(const Enqueue& publish) override;
  // Applies this partition's share of the queue's length limits. If a limit is reached, releases the messages that a
  // hand-over holds back, so that the limit can act on them.
  bool prepare_limits(QueueLimits& limits, const Message& added) override;

  bool chooses_active_consumer() const override { return true; }
  void on_consumer_added(const Consume& consume, Consumers& consumers, bool awaits_reclaims, const Now& now,
                         QueueEffects& effects) override;
  bool may_serve(const Consumers& consumers) const override { return may_serve(consumers.active()); }
  bool may_serve_get(const ConsumerChannel& channel) const override { return may_serve(Receiver{channel, {}}); }

  bool may_skip_line(const Consumers& consumers) const override { return !has_arriving_slots_ && may_serve(consumers); }
  // Holds back the messages at the head of the partition whose slots another partition is still handing over.
  bool prepare_head() override;
  void on_delivered(const ConsumerChannel& channel, ConsumerHandle handle) override;
  void end_requeue(RequeueCause cause, bool may_be_in_use, const Now& now) override;

  bool begin_last_deliveries(Consumers* consumers, bool awaits_reclaims, const Now& now,
                             const QueueEffects& effects) override;
  // Tells all consumers if the active consumer has changed, and advances the slot hand-overs.
  void end_batch(const Consumers* consumers, const Now& now, QueueEffects& effects) override;
  Instant deadline() const override { return std::min(hand_overs_.deadline(), elect_at_); }

  void describe(QueueDescription& description) const override { description.partition = this; }
  std::size_t footprint_bytes() const override { return sizeof(Partition); }
  void check_invariants() const override;

  // How many more messages the active consumer would finish within about 200 ms at its recent rate. Zero if there is no
  // consumer, or the consumer is slow.
  std::size_t spare_capacity(Instant now) const;

  // ---- for operators ----

  const PartitionRole& role() const { return *role_; }
  const HandOvers& hand_overs() const { return hand_overs_; }
  // Whether this consumer may receive a message now. False if `consumer` is null, or while another consumer or a
  // basic.get caller holds unacked messages.
  bool may_serve(const QueueConsumer* consumer) const;
  std::size_t parked() const { return parked_.size(); }
  // When the active consumer became active.
  WallSeconds active_since_s() const { return active_since_s_; }
  // The slot (key hash) that received clearly more than half of the recent messages. None if there is no such slot, or
  // too few messages have arrived to tell.
  std::optional<Slot> hot_slot() const;

 private:
  struct Receiver {
    ConsumerChannel channel;
    ConsumerHandle handle;  // the consumer; empty if the channel uses basic.get
    friend bool operator==(const Receiver&, const Receiver&) = default;
  };
  // Finds the slot that receives the majority of the messages, in constant memory (Boyer and Moore, 1981).
  struct MajorityVote {
    Slot candidate = 0;
    std::uint32_t lead = 0;  // a lower bound on the number of messages in the `candidate` slot
    std::uint32_t votes = 0;

    void add(Slot slot);
  };

  // Whether `receiver` may get a message now, because no other consumer or channel holds an unacked message.
  bool may_serve(const Receiver& receiver) const;
  bool has_all_unacked(const QueueConsumer& consumer) const;
  // Activates a consumer if none is active. The consumers later balance the partitions among themselves with
  // PartitionClaim commands.
  void elect(Consumers* consumers, bool awaits_reclaims, const Now& now);
  void activate(Consumers& consumers, ConsumerHandle handle, const Now& now);
  void on(const PartitionClaim& claim, Consumers* consumers, const Now& now, QueueEffects& effects);
  // Sends `consumer` an ActiveConsumer event that names the partition's active consumer.
  void announce_to(const QueueConsumer& consumer, const Consumers& consumers, QueueEffects& effects) const;

  FifoMessages& messages_;
  HeldGroup& parked_;  // messages held back until their slot's hand-over ends; empty unless has_arriving_slots_
  std::shared_ptr<const PartitionRole> role_;  // this partition's number and slot map; null before apply_settings()
  HandOvers hand_overs_;
  // The consumer or channel that holds all unacked messages. Empty if they may be spread over several receivers.
  Receiver receiver_;
  std::uint32_t activations_ = 0;  // counts the changes of the active consumer
  bool has_arriving_slots_ = false;
  ConsumerIdentity announced_ = 0;  // the active consumer that was last announced to all consumers
  bool is_unannounced_ = true;      // whether a change of active consumer has yet to be announced to all consumers
  // Until this time, only a consumer that claims the partition can become active. After a failover or a lost
  // connection, messages become ready again although their consumer may still be processing them. The delay lets that
  // consumer return before its messages go to another consumer.
  Instant await_claim_until_;
  Instant elect_at_ = kNever;  // when to retry elect(); kNever unless consumers wait for await_claim_until_
  WallSeconds active_since_s_ = 0;
  MajorityVote recent_slots_;
  std::int64_t deliveries_ = 0;  // the number of deliveries since this object was created
  RecentGrowth consumption_;     // recent growth of the number of deliveries that are no longer unacked
};

}  // namespace warren::broker
