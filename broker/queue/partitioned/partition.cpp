#include "broker/queue/partitioned/partition.hpp"

#include <algorithm>
#include <tuple>
#include <utility>
#include <variant>

#include "base/check.hpp"
#include "base/hash.hpp"
#include "broker/queue/proposals.hpp"

namespace warren::broker {
namespace {

// See Partition::await_claim_until_. Sessions subscribe again within milliseconds, unless their node is down.
constexpr Instant kAwaitClaim_ms = 1000;
// A partition has spare capacity only if its consumer has recently finished this many messages, which is about 2,000
// per second. At lower rates a link costs too little to give up the even spread.
constexpr std::int64_t kConsumedMin = 256;
// A slot counts as hot only after this many messages. At the maximum the votes are halved, so that old ones fade.
constexpr std::uint32_t kVotesMin = 512;
constexpr std::uint32_t kVotesMax = 4096;

ConsumerIdentity active_identity(const Consumers* consumers) {
  const QueueConsumer* active = consumers == nullptr ? nullptr : consumers->active();
  return active == nullptr ? 0 : active->identity;
}

}  // namespace

Partition::Partition(FifoMessages& messages, HeldBack& held_back, const Now& now)
    : messages_(messages),
      parked_(held_back.group(HoldReason::hand_over)),
      await_claim_until_(now.instant_ms + kAwaitClaim_ms) {}

bool Partition::apply_settings(const QueueSettings& settings, const Now& now) {
  // With another slot map, any hand-over may have ended. prepare_head() parks the messages again that must still wait.
  const bool releases = parked_.size() != 0 && settings.partition->slots != role_->slots;
  if (releases) release_all();
  role_ = settings.partition;
  hand_overs_.set_role(*role_, now);
  has_arriving_slots_ = std::ranges::any_of(role_->slots->ranges,
                                            [&](const SlotRange& range) { return range.is_arriving(role_->number); });
  return releases;
}

bool Partition::intercept(const QueueCommand& command, Consumers* consumers, const Now& now, QueueEffects& effects) {
  if (const auto* claim = std::get_if<PartitionClaim>(&command)) on(*claim, consumers, now, effects);
  if (const auto* flushed = std::get_if<RoutesFlushed>(&command)) hand_overs_.on(*flushed);
  return false;
}

// ---- messages ----

bool Partition::admit(const Enqueue& publish) {
  const std::optional<Slot> slot = message_slot(role_->queue_name, *publish.message);
  if (!slot) return true;
  recent_slots_.add(*slot);
  // Clients get a nack, and confirmed dead letters are routed again. Other publishes of the broker would be lost, or
  // repeated to the same partition for ever, so they are accepted even out of order.
  const SessionId publisher = publish.publisher.id;
  const bool may_reject = publish.is_numbered() || is_client(publisher) ||
                          (publisher == kDeadLetterSession && publish.channel != kAtMostOnceChannel);
  return !may_reject || hand_overs_.accepts(role_->slots->range_of(*slot));
}

bool Partition::prepare_limits(QueueLimits& limits, const Message& added) {
  const ReadyMessages& ready = messages_.ready();
  const UnackedMessages& unacked = messages_.unacked();
  const std::size_t count = ready.size() + parked_.size();
  const std::uint64_t bytes = ready.body_bytes() + parked_.body_bytes();
  // The share must have room for unacked messages too, which may be requeued. Their size is not known, so a limit of
  // bytes is shared only when clients have none.
  if (limits.awaits_share() && (unacked.size() == parked_.size() || !limits.limits_bytes()))
    limits.apply_share(ready.size() + unacked.size(), bytes);
  const bool is_at_limit =
      limits.rejects(added, count, bytes) || limits.is_over_limit(count + 1, bytes + added.body_bytes());
  if (!is_at_limit || parked_.size() == 0) return false;
  release_all();
  return true;
}

bool Partition::prepare_head() {
  ReadyMessages& ready = messages_.ready();
  while (has_arriving_slots_ && ready.available()) {
    const std::optional<Slot> slot = message_slot(role_->queue_name, *ready.head().message);
    const SlotRange* range = slot ? &role_->slots->range_of(*slot) : nullptr;
    if (range == nullptr || !range->is_arriving(role_->number)) break;
    // The limit gives way if a hand-over from this partition waits for messages further back in the line. Otherwise
    // two partitions that exchange slots could each block the line that the other one waits for.
    if (parked_.size() >= kParkedMax && !hand_overs_.needs(ready, range->hand_over)) return false;
    parked_.add({ready.pop(), {}, {}});
  }
  return true;
}

// ---- consumers ----

bool Partition::may_serve(const Receiver& receiver) const {
  return messages_.unacked().size() == parked_.size() || receiver_ == receiver;
}

bool Partition::may_serve(const QueueConsumer* consumer) const {
  return consumer != nullptr && may_serve(Receiver{{consumer->session, consumer->channel}, consumer->handle});
}

void Partition::on_consumer_added(const Consume& consume, Consumers& consumers, bool awaits_reclaims, const Now& now,
                                  QueueEffects& effects) {
  elect(&consumers, awaits_reclaims, now);
  announce_to(*std::as_const(consumers).find(consume.session, consume.channel, consume.consumer), consumers, effects);
}

void Partition::on_delivered(const ConsumerChannel& channel, ConsumerHandle handle) {
  receiver_ = {channel, handle};
  ++deliveries_;
}

void Partition::end_requeue(RequeueCause, bool may_be_in_use, const Now& now) {
  if (may_be_in_use) await_claim_until_ = now.instant_ms + kAwaitClaim_ms;
}

// Claims and acks of this batch may have opened the way for the active consumer, so the queue always tries to deliver.
bool Partition::begin_last_deliveries(Consumers* consumers, bool awaits_reclaims, const Now& now, const QueueEffects&) {
  elect(consumers, awaits_reclaims, now);
  return true;
}

void Partition::elect(Consumers* consumers, bool awaits_reclaims, const Now& now) {
  elect_at_ = kNever;
  if (consumers == nullptr || consumers->size() == 0 || consumers->active() != nullptr) return;
  // A head that is paged out may be a redelivered one too.
  const ReadyMessages& ready = messages_.ready();
  const bool may_be_in_use =
      (!ready.empty() && (!ready.available() || ready.head().redelivered != 0)) || awaits_reclaims;
  if (may_be_in_use && now.instant_ms < await_claim_until_) {
    elect_at_ = await_claim_until_;
    return;
  }
  // Consumers of this node come first. Among them each partition prefers another one (rendezvous hashing), so those of
  // a consumer that has left are spread.
  std::tuple<bool, std::uint64_t, ConsumerHandle> best;
  consumers->for_each([&](const QueueConsumer& one) {
    const bool is_local = one.session.node == role_->owner;
    best = std::max(best, std::tuple(is_local, hash_number(one.identity + role_->number), one.handle));
  });
  activate(*consumers, std::get<ConsumerHandle>(best), now);
}

void Partition::activate(Consumers& consumers, ConsumerHandle handle, const Now& now) {
  consumers.activate(handle);
  // Even if this consumer has all unacked messages: it may be returning some, which later ones must not overtake.
  receiver_ = {};
  ++activations_;
  elect_at_ = kNever;
  await_claim_until_ = 0;
  active_since_s_ = now.wall_s;
  is_unannounced_ = true;
}

bool Partition::has_all_unacked(const QueueConsumer& consumer) const {
  std::size_t count = parked_.size();
  messages_.unacked().for_each([&](const UnackedMessage& one) { count += one.consumer == consumer.handle ? 1 : 0; });
  return count == messages_.unacked().size();
}

void Partition::on(const PartitionClaim& claim, Consumers* consumers, const Now& now, QueueEffects& effects) {
  const QueueConsumer* claimant =
      consumers == nullptr ? nullptr : consumers->find(claim.session, claim.channel, claim.consumer);
  if (claimant == nullptr) return;
  if (claim.confirmed != 0) {
    if (claim.confirmed == activations_ && has_all_unacked(*claimant))
      receiver_ = {{claim.session, claim.channel}, claimant->handle};
    return;
  }
  if (active_identity(consumers) == claim.expected) activate(*consumers, claimant->handle, now);
  announce_to(*claimant, *consumers, effects);
}

void Partition::announce_to(const QueueConsumer& consumer, const Consumers& consumers, QueueEffects& effects) const {
  ActiveConsumer announcement{messages_.ref(), consumer.channel, consumer.id, active_identity(&consumers),
                              activations_};
  if (const QueueConsumer* active = consumers.active()) announcement.active_node = active->session.node;
  effects.events.push_back({consumer.session, announcement});
}

void Partition::end_batch(const Consumers* consumers, const Now& now, QueueEffects& effects) {
  if (std::exchange(is_unannounced_, false) || announced_ != active_identity(consumers)) {
    announced_ = active_identity(consumers);
    if (consumers != nullptr)
      consumers->for_each([&](const QueueConsumer& one) { announce_to(one, *consumers, effects); });
  }
  consumption_.record(deliveries_ - static_cast<std::int64_t>(messages_.unacked().size() - parked_.size()),
                      now.instant_ms);
  // A hand-over is proposed again until it has ended.
  for (EndHandOver& command : hand_overs_.step(messages_, effects.wait_limit_ms, now))
    if (!is_at_rest(effects.phase)) effects.proposals->add(std::move(command));
}

std::size_t Partition::spare_capacity(Instant now) const {
  const std::int64_t consumed = consumption_.recent(now);
  if (announced_ == 0 || consumed < kConsumedMin) return 0;
  const auto backlog = static_cast<std::int64_t>(messages_.ready().size() + messages_.unacked().size());
  return static_cast<std::size_t>(std::max<std::int64_t>(consumed - backlog, 0));
}

// ---- hot slots ----

void Partition::MajorityVote::add(Slot slot) {
  if (lead == 0) candidate = slot;
  lead = slot == candidate ? lead + 1 : lead - 1;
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
  messages_.unacked().for_each([&](const UnackedMessage& one) {
    WARREN_CHECK(hold_reason(one) || receiver_ == Receiver{} || (receiver_ == Receiver{one.channel, one.consumer}),
                 "one receiver has all unacked messages of a partition");
  });
  WARREN_CHECK(parked_.size() == 0 || has_arriving_slots_, "messages are parked only during a hand-over");
}

}  // namespace warren::broker
