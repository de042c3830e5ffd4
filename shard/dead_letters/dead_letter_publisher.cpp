#include "shard/dead_letters/dead_letter_publisher.hpp"

#include <algorithm>
#include <ranges>

#include "broker/catalog/assignment/partitions.hpp"
#include "broker/queue/dead_letter.hpp"
#include "shard/dead_letters/dead_letter_router.hpp"

namespace warren::shard::dead_letters {
namespace {

using broker::DeadMessages;
using broker::QueueDefinition;
using broker::RemovalReason;

// A paused node or a hung disk rejects nothing, so a publish that is unanswered for this long blocks its target.
constexpr Instant kLateAfter_ms = 1000;
// A target that accepts nothing is tried again after the first delay, then after twice as long, and so on.
constexpr Instant kRetryDelayMin_ms = 20;
constexpr Instant kRetryDelayMax_ms = 2000;
// For a burst that could not begin, for example for lack of credit.
constexpr Instant kPoll_ms = 100;
// The work of moving a claim without building its dead letter.
constexpr std::uint64_t kClaimUnits = 50;

// Dead letters are retried only for durable targets. Due messages are retried for every target.
bool keeps_claim(const Source& source, bool needs_confirm, const QueueDefinition& target) {
  return source.is_delayed || (needs_confirm && target.survives_restart());
}

}  // namespace

void DeadLetterPublisher::start(SessionRef self, std::uint64_t last_sequence) {
  self_ = self;
  repeating_ = ConfirmedPublisher(kRepeatingChannel, last_sequence);
  once_ = ConfirmedPublisher(broker::kAtMostOnceChannel, last_sequence);
}

// ---- first publishes ----

void DeadLetterPublisher::publish(const SourcePtr& source, const broker::DeadMessage& dead,
                                  const broker::MessageRef& dead_letter, bool needs_confirm,
                                  const QueueDefinition& queue, Commands& commands) {
  const QueueId id = queue.ref.id;
  const broker::RouteBasis route = catalog_.route_basis(step_.now.instant_ms);
  Target& target = target_for(id, route);
  const bool has_claim = keeps_claim(*source, needs_confirm, queue);
  // A message that is published only once does not wait for a target that rejects those of other queues.
  const bool must_wait = has_claim ? target.is_blocked() : target.late_copies != 0 || source->dead->parked_for(id) != 0;
  if (must_wait || is_busy(id, dead_letter->traits().persistent)) return park(source, dead, id, route);
  send({.source = source, .dead = dead, .has_claim = has_claim}, dead_letter, queue, target, commands);
}

DeadLetterPublisher::Target& DeadLetterPublisher::target_for(QueueId id, broker::RouteBasis route) {
  Target& target = targets_.try_emplace(id, route).first->second;
  if (target.route != route) target.route = {};
  return target;
}

void DeadLetterPublisher::park(const SourcePtr& source, const broker::DeadMessage& dead, QueueId id,
                               broker::RouteBasis route) {
  step_.allowance.spend(kClaimUnits);
  Target& target = target_for(id, route);
  if (source->dead->parked_for(id) == 0) target.sources.push_back(source);
  source->dead->park(dead, id);
  if (target.retry_at == kNever) continue_at(id, target, step_.now.instant_ms);
}

void DeadLetterPublisher::send(Copy copy, const broker::MessageRef& dead_letter, const QueueDefinition& queue,
                               Target& target, Commands& commands) {
  Source& source = *copy.source;
  copy.bytes = step_.allowance.pay_for_copy(*dead_letter);
  in_flight_.add(source.vhost, copy.bytes);
  if (!copy.is_retry) source.in_flight_bytes += copy.bytes;
  const ConfirmedPublisher::Publish publish{
      .message = dead_letter, .redelivered = copy.dead.is_repeated, .tag = ++last_tag_, .route = target.route};
  ++target.copies;
  if (copy.has_claim) {
    ++target.claims_in_flight;
    repeating_.publish_unkept(self_, queue, publish, step_.now.instant_ms, commands);
  } else {
    once_.publish_once(self_, queue, publish, step_.now.instant_ms, commands);
    source.dead->end_claim(copy.dead.position, DeadMessages::Outcome::other);
  }
  copies_.insert(last_tag_, std::move(copy));
}

// ---- answers ----

void DeadLetterPublisher::return_credit(Copy& copy) {
  const std::size_t bytes = std::exchange(copy.bytes, 0);
  in_flight_.remove(copy.source->vhost, bytes);
  if (!copy.is_retry) copy.source->in_flight_bytes -= bytes;
  changed_.add(copy.source);
}

void DeadLetterPublisher::on_ended(const ConfirmedPublisher::EndedPublishes& ended) {
  for (const auto& [publish, id, outcome] : ended) {
    Copy copy = copies_.take(publish.tag);
    Target& target = targets_.at(id);
    Source& source = *copy.source;
    --target.copies;
    if (copy.bytes == 0) {
      --target.late_copies;
      --source.late_copies;
    }
    return_credit(copy);
    const bool is_confirmed = outcome == ConfirmedPublisher::Outcome::confirmed;
    if (!copy.has_claim) {
      if (!is_confirmed) removals_.record(RemovalReason::dead_letter_unconfirmed, id);
      if (target.retry_at == kNever) continue_at(id, target, step_.now.instant_ms);
      continue;
    }
    target.has_accepted |= is_confirmed;
    if (!is_confirmed) {
      // An owner whose mirrors do not respond rejects messages that it has stored.
      const QueueDefinition* queue = catalog_.queue(id);
      copy.dead.is_repeated = publish.redelivered || (queue != nullptr && !queue->mirrors.empty());
      target.returned.emplace(publish.tag, std::move(copy));
    } else if (source.dead != nullptr) {
      source.dead->end_claim(copy.dead.position, DeadMessages::Outcome::confirmed);
    }
    if (--target.claims_in_flight == 0) end_burst(id, target);
  }
}

void DeadLetterPublisher::end_burst(QueueId id, Target& target) {
  target.burst = target.returned.empty() ? std::min(2 * target.burst, kBurstMax) : 1;
  for (const Copy& copy : target.returned | std::views::values | std::views::reverse) {
    DeadMessages* dead = copy.source->dead;
    if (dead == nullptr) continue;
    if (dead->parked_for(id) == 0) target.sources.push_back(copy.source);
    dead->park_first(copy.dead, id);
    changed_.add(copy.source);
  }
  if (!target.returned.empty()) reading_.erase(id);
  target.returned.clear();
  const bool has_accepted = std::exchange(target.has_accepted, false);
  target.delay_ms = has_accepted ? 0 : std::clamp(2 * target.delay_ms, kRetryDelayMin_ms, kRetryDelayMax_ms);
  continue_at(id, target, step_.now.instant_ms + target.delay_ms);
}

void DeadLetterPublisher::continue_at(QueueId id, Target& target, Instant at) {
  due_.erase({std::exchange(target.retry_at, kNever), id});
  if (target.sources.empty()) {
    if (target.copies == 0) targets_.erase(id);
  } else if (target.claims_in_flight == 0 && target.late_copies == 0) {
    target.retry_at = at;
    due_.emplace(at, id);
  }
}

// ---- retries ----

Instant DeadLetterPublisher::deadline() const {
  const Instant sent_at = std::min(repeating_.first_unreported_at(), once_.first_unreported_at());
  return std::min(due_.empty() ? kNever : due_.begin()->first, sent_at == kNever ? kNever : sent_at + kLateAfter_ms);
}

void DeadLetterPublisher::run(Commands& commands) {
  const Instant now = step_.now.instant_ms;
  for (ConfirmedPublisher* publisher : {&repeating_, &once_})
    publisher->report_late(now - kLateAfter_ms, [this](std::uint64_t tag, QueueId id) {
      Copy& copy = *copies_.find(tag);
      return_credit(copy);
      ++targets_.at(id).late_copies;
      ++copy.source->late_copies;
      if (copy.source->dead != nullptr) copy.source->dead->status.late_target = id;
    });
  while (!due_.empty() && due_.begin()->first <= now && !step_.allowance.is_spent_for_retries()) {
    const QueueId id = due_.begin()->second;
    send_burst(id, targets_.at(id), commands);
  }
}

// Without delay, because paging may drop the messages again at the end of this step.
void DeadLetterPublisher::on_read_ended(QueueId queue) {
  std::erase_if(reading_, [&](const auto& entry) {
    const auto& [id, source] = entry;
    if (source->dead != nullptr && (source->queue != queue || source->dead->needs_chunks(id))) return false;
    if (const auto found = targets_.find(id); found != targets_.end())
      continue_at(id, found->second, step_.now.instant_ms);
    return true;
  });
}

void DeadLetterPublisher::send_burst(QueueId id, Target& target, Commands& commands) {
  // A congested shard sends one message at a time, which keeps a backlog moving.
  const std::uint64_t last_tag = step_.conditions.is_congested ? last_tag_ + 1 : ~std::uint64_t{0};
  const auto may_continue = [&] {
    return target.late_copies == 0 && target.claims_in_flight < target.burst && last_tag_ < last_tag &&
           !step_.allowance.is_spent_for_retries();
  };
  bool has_progress = false;
  for (std::size_t left = target.sources.size(); left > 0 && may_continue(); --left) {
    SourcePtr source = target.sources.pop_front();
    const auto has_parked = [&] { return source->dead != nullptr && source->dead->parked_for(id) != 0; };
    while (has_parked() && may_continue() && retry(source, id, target, commands)) has_progress = true;
    step_.allowance.spend(kClaimUnits);
    changed_.add(source);
    if (has_parked()) target.sources.push_back(std::move(source));
  }
  const bool goes_on = has_progress && !step_.conditions.is_congested;
  continue_at(id, target, step_.now.instant_ms + (goes_on ? 0 : kPoll_ms));
}

bool DeadLetterPublisher::retry(const SourcePtr& source, QueueId id, Target& target, Commands& commands) {
  if (source->is_at_rest) return false;
  DeadMessages& dead = *source->dead;
  const QueueDefinition* queue = catalog_.queue(id);
  // After a split brain, the id may belong to another queue.
  if (queue == nullptr || queue->vhost != source->vhost) {
    on_target_missing(*source, dead.take(id), id, target);
    return true;
  }
  if (is_busy(id, false) || !has_credit(source->vhost, thresholds_.dead_in_flight_bytes)) return false;
  // A probe reads one message, and any other burst what the next one needs too.
  const DeadMessages::Next next = dead.next(id, 2 * target.burst - 1);
  if (next.is_paged_out) {
    reading_[id] = source;
    return false;
  }
  if (next.message && is_busy(id, next.message->traits().persistent)) return false;
  const broker::DeadMessage taken = dead.take(id);
  if (!next.message) {
    step_.allowance.spend(kClaimUnits);
    dead.end_claim(taken.position, DeadMessages::Outcome::other);
    return true;
  }
  step_.allowance.spend(broker::dead_letter_units(*next.message));
  const broker::MessageRef dead_letter = build_dead_letter(*source, taken.reason, *next.message, step_.now);
  // The slot may have moved to another partition.
  if (const QueueDefinition& current = broker::current_partition(catalog_, *queue, *dead_letter); &current != queue) {
    park(source, taken, current.ref.id, target.route);
    return true;
  }
  const bool has_claim = keeps_claim(*source, needs_confirm(*source, *next.message), *queue);
  send({.source = source, .dead = taken, .has_claim = has_claim, .is_retry = true}, dead_letter, *queue, target,
       commands);
  return true;
}

// A user who replaces a full queue expects its backlog, so the message is routed again. That would repeat it for its
// other targets, which is right only if its route may have been stale.
void DeadLetterPublisher::on_target_missing(Source& source, broker::DeadMessage dead, QueueId id,
                                            const Target& target) {
  step_.allowance.spend(kClaimUnits);
  if (dead.is_shared && catalog_.explain_absence(target.route) == broker::Absence::deleted_since) {
    removals_.record(RemovalReason::queue_gone, id);
    return source.dead->end_claim(dead.position, DeadMessages::Outcome::other);
  }
  dead.is_repeated |= dead.is_shared;
  source.dead->park(dead, DeadMessages::kNoRoute);
}

}  // namespace warren::shard::dead_letters
