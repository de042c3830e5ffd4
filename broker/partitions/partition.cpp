#include "broker/partitions/partition.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/check.hpp"
#include "base/hash.hpp"
#include "base/mutants.hpp"
#include "broker/queue/owner_proposals.hpp"

namespace warren::broker {
namespace {

// Sessions subscribe again within milliseconds, unless their node is down.
constexpr Instant kAwaitClaim_ms = 1000;
constexpr std::uint32_t kVotesMin = 512;
constexpr std::uint32_t kVotesMax = 4096;

ConsumerIdentity active_identity(const Consumers* consumers) {
  const QueueConsumer* active = consumers == nullptr ? nullptr : consumers->active();
  return active == nullptr ? 0 : active->identity;
}

}  // namespace

void Partition::set_role(std::shared_ptr<const PartitionRole> role, const Now& now) {
  role_ = std::move(role);
  hand_overs_.set_role(*role_, now);
  has_arriving_slots_ = std::ranges::any_of(role_->slots->ranges,
                                            [&](const SlotRange& range) { return range.is_arriving(role_->number); });
}

// ---- messages ----

bool Partition::accepts(const Enqueue& publish) {
  const std::optional<Slot> slot = message_slot(role_->queue_name, *publish.message);
  if (!slot) return true;
  recent_slots_.add(*slot);
  // Other publishes of the broker would be lost, or repeated to the same partition for ever.
  const SessionId publisher = publish.publisher.id;
  const bool may_reject = publish.is_numbered() || (publisher && publisher < kFirstInternalSession) ||
                          (publisher == kDeadLetterSession && publish.channel != kAtMostOnceChannel);
  return !may_reject || hand_overs_.accepts(role_->slots->range_of(*slot));
}

bool Partition::may_serve(const ConsumerChannel& channel, ConsumerSlot slot) const {
  return messages_.unacked().size() == parked_ || receiver_ == Receiver{channel, slot} || mutant("share_partition");
}

bool Partition::park_waiting() {
  ReadyMessages& ready = messages_.ready();
  while (has_arriving_slots_ && ready.available()) {
    const std::optional<Slot> slot = message_slot(role_->queue_name, *ready.head().message);
    const SlotRange* range = slot ? &role_->slots->range_of(*slot) : nullptr;
    if (range == nullptr || !range->is_arriving(role_->number)) break;
    // Otherwise two partitions that exchange slots could wait for each other.
    if (parked_ >= kParkedMax && !hand_overs_.needs(ready, range->hand_over)) return false;
    parked_bytes_ += ready.head().message->body_bytes();
    messages_.unacked().add({ready.pop(), {}, kParkingChannel});
    ++parked_;
  }
  return true;
}

bool Partition::return_parked() {
  if (std::exchange(parked_, 0) == 0) return false;
  parked_bytes_ = 0;
  messages_.unacked().take(0, std::numeric_limits<Position>::max(), kParkingChannel, [&](UnackedMessage&& parked) {
    const Level level = parked.queued.message ? messages_.level_of(parked.queued) : parked.level;
    messages_.ready().requeue(level, {std::move(parked.queued), parked.body_bytes});
  });
  return true;
}

bool Partition::prepare_limits(QueueLimits& limits, const Message& added) {
  const ReadyMessages& ready = messages_.ready();
  const UnackedMessages& unacked = messages_.unacked();
  // The size of unacked messages is not known.
  if (limits.awaits_share() && (unacked.size() == parked_ || !limits.limits_bytes()))
    limits.apply_share(ready.size() + unacked.size(), ready.body_bytes() + parked_bytes_);
  const std::size_t count = ready.size() + parked_;
  const std::uint64_t bytes = ready.body_bytes() + parked_bytes_;
  return (limits.rejects(added, count, bytes) || limits.is_over_limit(count + 1, bytes + added.body_bytes())) &&
         return_parked();
}

// ---- consumers ----

void Partition::await_former_consumer(const Now& now) { await_claim_until_ = now.instant_ms + kAwaitClaim_ms; }

void Partition::elect(Consumers* consumers, const Now& now, bool awaits_reclaims) {
  elect_at_ = kNever;
  if (consumers == nullptr || consumers->size() == 0 || consumers->active() != nullptr) return;
  const ReadyMessages& ready = messages_.ready();
  const bool may_be_in_use =
      (!ready.empty() && (!ready.available() || ready.head().redelivered != 0)) || awaits_reclaims;
  if (may_be_in_use && now.instant_ms < await_claim_until_) return void(elect_at_ = await_claim_until_);
  // Rendezvous hashing spreads the partitions of a consumer that has left.
  std::pair<std::uint64_t, ConsumerSlot> best;
  consumers->for_each([&](const QueueConsumer& one) {
    best = std::max(best, std::pair(hash_number(one.identity + role_->number), one.slot));
  });
  activate(*consumers, best.second, now);
}

void Partition::activate(Consumers& consumers, ConsumerSlot slot, const Now& now) {
  consumers.activate(slot);
  // Even if this consumer has all unacked messages: it may be returning some, which later ones must not overtake.
  receiver_ = {};
  ++activations_;
  elect_at_ = kNever;
  await_claim_until_ = 0;
  active_since_s_ = now.wall_s;
  is_unannounced_ = true;
}

bool Partition::has_all_unacked(const QueueConsumer& consumer) const {
  std::size_t count = parked_;
  messages_.unacked().for_each([&](const UnackedMessage& one) { count += one.consumer == consumer.slot ? 1 : 0; });
  return count == messages_.unacked().size();
}

void Partition::on(const Claim& claim, Consumers* consumers, const Now& now, QueueEffects& effects) {
  const QueueConsumer* claimant =
      consumers == nullptr ? nullptr : consumers->find(claim.session, claim.channel, claim.consumer);
  if (claimant == nullptr) return;
  if (claim.confirmed != 0) {
    if (claim.confirmed == activations_ && has_all_unacked(*claimant))
      on_delivered({claim.session, claim.channel}, claimant->slot);
    return;
  }
  if (active_identity(consumers) == claim.expected) activate(*consumers, claimant->slot, now);
  announce_to(*claimant, *consumers, effects);
}

void Partition::announce_to(const QueueConsumer& consumer, const Consumers& consumers, QueueEffects& effects) const {
  effects.events.push_back({consumer.session, ActiveConsumer{messages_.ref(), consumer.channel, consumer.id,
                                                             active_identity(&consumers), activations_}});
}

void Partition::end_batch(const Consumers* consumers, const Now& now, QueueEffects& effects) {
  if (std::exchange(is_unannounced_, false) || announced_ != active_identity(consumers)) {
    announced_ = active_identity(consumers);
    if (consumers != nullptr)
      consumers->for_each([&](const QueueConsumer& one) { announce_to(one, *consumers, effects); });
  }
  // A hand-over is proposed again until it has ended.
  for (EndHandOver& command : hand_overs_.step(messages_, now))
    if (!effects.may_be_outdated) effects.proposals->add(std::move(command));
}

// ---- hot slots ----

void Partition::MajorityVote::add(Slot slot) {
  if (lead == 0) candidate = slot;
  slot == candidate ? ++lead : --lead;
  if (++votes < kVotesMax) return;
  votes /= 2;
  lead /= 2;
}

std::optional<Slot> Partition::hot_slot() const {
  const MajorityVote& vote = recent_slots_;
  return vote.votes >= kVotesMin && vote.lead > vote.votes / 2 ? std::optional(vote.candidate) : std::nullopt;
}

void Partition::check_invariants() const {
  hand_overs_.check_invariants(messages_.next_position());
  std::size_t parked = 0;
  std::uint64_t parked_bytes = 0;
  messages_.unacked().for_each([&](const UnackedMessage& one) {
    if (one.channel == kParkingChannel) {
      ++parked;
      parked_bytes += one.queued.message ? one.queued.message->body_bytes() : one.body_bytes;
    } else if (one.channel.session.id) {
      WARREN_CHECK(receiver_ == Receiver{} || (receiver_ == Receiver{one.channel, one.consumer}),
                   "one receiver has all unacked messages of a partition");
    }
  });
  WARREN_CHECK(parked == parked_ && parked_bytes == parked_bytes_, "parked messages are counted");
  WARREN_CHECK(parked_ == 0 || has_arriving_slots_, "messages are parked only during a hand-over");
}

}  // namespace warren::broker
