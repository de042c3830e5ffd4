// The rules that make a queue a partition (decision 61). Only one consumer or channel has unacked messages at a time,
// and messages of a slot are not delivered while another partition has older ones.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

#include "broker/partitions/hand_overs.hpp"
#include "broker/queue/effects.hpp"
#include "broker/queue/state/consumers.hpp"
#include "broker/queue/state/queue_limits.hpp"

namespace warren::broker {

// A part of its queue, which calls it at the steps below. Requires: the messages outlive this, and `consumers` is null
// only if the queue has never had one.
class Partition {
 public:
  // Messages of arriving slots leave the line, so that other keys can pass. Beyond this number they block it.
  static constexpr std::size_t kParkedMax = 65'536;

  Partition(ClassicMessages& messages, const Now& now) : messages_(messages) { await_former_consumer(now); }

  // Requires: the parked messages were returned, if the slot map is another one.
  void set_role(std::shared_ptr<const PartitionRole> role, const Now& now);
  const PartitionRole& role() const { return *role_; }

  // ---- messages ----

  // Whether the message belongs here. If not, it was routed by an old slot map.
  bool accepts(const Enqueue& publish);
  // Whether the active consumer may get a message that has just arrived, whatever its slot.
  bool is_open(const Consumers& consumers) const { return !has_arriving_slots_ && may_serve(consumers.active()); }
  // Whether the consumer, or the channel with basic.get, may get a message: no other has an unacked one.
  bool may_serve(const QueueConsumer* consumer) const {
    return consumer != nullptr && may_serve({consumer->session, consumer->channel}, consumer->slot);
  }
  bool may_serve(const ConsumerChannel& channel, ConsumerSlot slot) const;
  // Must be called for each delivery. `slot`: none for basic.get.
  void on_delivered(const ConsumerChannel& channel, ConsumerSlot slot) { receiver_ = {channel, slot}; }
  // Parks the next messages while they wait for a hand-over. False: the next one waits, and cannot be parked.
  bool park_waiting();
  // Makes the parked messages ready again. Returns whether there were any.
  bool return_parked();
  // Must be called before the length limits are checked for a new message. Applies the partition's share of them, and
  // returns the parked messages if they matter. Returns whether it has.
  bool prepare_limits(QueueLimits& limits, const Message& added);
  // These count as unacked in ClassicMessages, but are ready to clients.
  std::size_t parked() const { return parked_; }

  // ---- consumers ----

  // Messages may have been requeued while their consumer still processes them. For a short time only a consumer that
  // claims the partition becomes active, so that they do not go to another one.
  void await_former_consumer(const Now& now);
  // Activates a consumer if none is active. The consumers then even out their shares with claims. `awaits_reclaims`:
  // see Takeover.
  void elect(Consumers* consumers, const Now& now, bool awaits_reclaims);
  void on(const Claim& claim, Consumers* consumers, const Now& now, QueueEffects& effects);
  // Names the active consumer to this one.
  void announce_to(const QueueConsumer& consumer, const Consumers& consumers, QueueEffects& effects) const;

  // ---- hand-overs ----

  void on(const RoutesFlushed& flushed) { hand_overs_.on(flushed); }
  // Announces another active consumer, and continues the hand-overs. Must follow the deliveries of a batch.
  void end_batch(const Consumers* consumers, const Now& now, QueueEffects& effects);
  // When elect() and end_batch() are due.
  Instant deadline() const { return std::min(hand_overs_.deadline(), elect_at_); }

  // ---- for operators ----

  const HandOvers& hand_overs() const { return hand_overs_; }
  // When the active consumer became active.
  WallSeconds active_since_s() const { return active_since_s_; }
  // The slot of clearly more than half of the recent messages, if there were many.
  std::optional<Slot> hot_slot() const;

  void check_invariants() const;

 private:
  struct Receiver {
    ConsumerChannel channel;
    ConsumerSlot slot;
    friend bool operator==(const Receiver&, const Receiver&) = default;
  };
  // Finds a majority in constant memory (Boyer and Moore, 1981).
  struct MajorityVote {
    Slot candidate = 0;
    std::uint32_t lead = 0;  // at most the votes for the candidate
    std::uint32_t votes = 0;

    void add(Slot slot);
  };

  bool has_all_unacked(const QueueConsumer& consumer) const;
  void activate(Consumers& consumers, ConsumerSlot slot, const Now& now);

  ClassicMessages& messages_;
  std::shared_ptr<const PartitionRole> role_;
  HandOvers hand_overs_;
  Receiver receiver_;               // has all unacked messages, except parked ones; empty: several may have some
  std::size_t parked_ = 0;          // unacked messages on kParkingChannel; 0 unless has_arriving_slots_
  std::uint64_t parked_bytes_ = 0;  // of their bodies
  std::uint32_t activations_ = 0;
  bool has_arriving_slots_ = false;
  ConsumerIdentity announced_ = 0;  // to all consumers
  bool is_unannounced_ = true;      // some of them may know another one
  Instant await_claim_until_ = 0;
  Instant elect_at_ = kNever;  // never, unless consumers wait for that time
  WallSeconds active_since_s_ = 0;
  MajorityVote recent_slots_;
};

}  // namespace warren::broker
