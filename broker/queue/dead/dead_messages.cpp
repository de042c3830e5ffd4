#include "broker/queue/dead/dead_messages.hpp"

#include <algorithm>

namespace warren::broker {
namespace {

// About what the service routes in one step.
constexpr std::size_t kEnoughMessages = 1024;
constexpr std::size_t kEnoughBytes = 4 << 20;
constexpr std::size_t kTargetReadsMax = 4;
constexpr std::size_t kClaimRecordBytes = 48;
constexpr std::size_t kListRecordBytes = 256;

std::size_t recurring_bytes_of(const Message& message) {
  if (message.traits().recent_deaths == 0) return 0;
  return sizeof(QueuedMessage) + (message.has_large_body() ? message.head_bytes() : message.footprint_bytes());
}

}  // namespace

std::size_t DeadMessages::parked_for(QueueId target) const {
  const auto found = parked_.find(target);
  return found == parked_.end() ? 0 : found->second.size();
}

std::size_t DeadMessages::routed_record_bytes() const {
  return parked_bytes_ + parked_.size() * kListRecordBytes + further_claims_.size() * kClaimRecordBytes;
}

// ---- for the queue ----

void DeadMessages::add(const DeadMessage& dead, Priority priority, QueuedMessage queued, std::size_t body_bytes) {
  ++size_;
  body_bytes_ += body_bytes;
  ++added_;
  ++unreplicated_;
  waiting_.push_back(dead);
  if (!queued.message) return;
  recurring_bytes_ += recurring_bytes_of(*queued.message);
  bodies_.add(priority, std::move(queued));
}

void DeadMessages::end_batch(QueueRef queue, QueueEffects& effects) {
  if (std::exchange(announced_, added_) == added_) return;
  if (effects.replication == nullptr) return release_all();
  effects.events.emplace_back(
      SessionRef{kDeadLetterSession, {}, 0},
      Delivery{.message = {}, .queue = queue, .position = added_, .channel = {}, .consumer = {}});
}

DeadMessages::Finished DeadMessages::forget(Position position, Outcome outcome) {
  const QueuedMessage* queued = bodies_.find(position);
  const bool is_size_known = queued != nullptr && size_ > 1;
  body_bytes_ -=
      is_size_known ? std::min<std::uint64_t>(body_bytes_, queued->message->body_bytes()) : body_bytes_ / size_;
  --size_;
  const bool may_be_persistent = queued == nullptr || queued->message->traits().persistent;
  const std::optional<Priority> priority = bodies_.erase(position);
  if (!priority && purged_ != 0) --purged_;
  return {position, outcome, may_be_persistent, priority};
}

void DeadMessages::purge(Position position) {
  bodies_.erase(position);
  ++purged_;
}

bool DeadMessages::is_behind() const {
  const std::size_t mean_bytes = bodies_.bytes() / std::max<std::size_t>(bodies_.count(), 1);
  return waiting_.size() >= kEnoughMessages || waiting_.size() * mean_bytes >= kEnoughBytes;
}

bool DeadMessages::counts_as_unacked() const {
  return status.stuck_since == kNever && UpcomingDead::is_scattered(waiting_) &&
         waiting_.front().reason == DeathReason::rejected;
}

DeadBodies::Surplus DeadMessages::page_out(std::size_t bytes_max, std::size_t kept_bytes) {
  return bodies_.page_out(bytes_max, waiting_.empty() ? 0 : waiting_.front().position, kept_bytes);
}

void DeadMessages::request_chunks(std::size_t bytes_ahead, QueueRef queue, std::vector<ChunkRequest>& loads) {
  const std::size_t mean_bytes = body_bytes_ / std::max<std::size_t>(size_, 1);
  if (std::exchange(needs_waiting_, false))
    bodies_.request(waiting_, waiting_.size(), mean_bytes, bytes_ahead, queue, loads);
  // Many targets that recover together take turns.
  for (const std::size_t before = loads.size(); !needed_targets_.empty() && loads.size() < before + kTargetReadsMax;) {
    const auto needed = needed_targets_.extract(needed_targets_.begin());
    if (const auto list = parked_.find(needed.key()); list != parked_.end())
      bodies_.request(list->second, needed.mapped(), mean_bytes, bytes_ahead, queue, loads);
  }
}

// ---- for the service ----

void DeadMessages::on_replicated(std::uint64_t ticket, bool is_uncertain) {
  if (ticket > added_) return;
  unreplicated_ = std::min<std::uint64_t>(unreplicated_, added_ - ticket);
  if (is_uncertain) uncertain_ = waiting_.size() - unreplicated_;
}

DeadMessages::Next DeadMessages::next(std::optional<QueueId> target, std::size_t count) {
  const DeadMessage dead = (target ? parked_.at(*target) : waiting_).front();
  if (const QueuedMessage* queued = bodies_.find(dead.position)) return {dead.reason, queued->message};
  if (!bodies_.find_chunk(dead.position)) return {dead.reason};
  if (target)
    needed_targets_[*target] = count;
  else
    needs_waiting_ = true;
  return {dead.reason, {}, true};
}

template <class Change>
void DeadMessages::change_parked(QueueId target, const Change& change) {
  const auto list = parked_.try_emplace(target).first;
  parked_bytes_ -= list->second.record_bytes();
  change(list->second);
  parked_bytes_ += list->second.record_bytes();
  if (list->second.empty()) parked_.erase(list);
}

DeadMessage DeadMessages::take(std::optional<QueueId> target) {
  DeadMessage dead;
  if (target) {
    change_parked(*target, [&](DeadList& list) { dead = list.pop_front(); });
    return dead;
  }
  dead = waiting_.pop_front();
  if (const QueuedMessage* queued = recurring_bytes_ == 0 ? nullptr : bodies_.find(dead.position))
    recurring_bytes_ -= std::min(recurring_bytes_, recurring_bytes_of(*queued->message));
  if (waiting_.empty()) recurring_bytes_ = 0;
  dead.is_repeated |= uncertain_ != 0;
  if (uncertain_ != 0) --uncertain_;
  return dead;
}

void DeadMessages::add_claims(Position position, std::size_t count) {
  if (count != 0) further_claims_[position] += count;
}

void DeadMessages::end_claim(Position position, Outcome outcome) {
  std::size_t* const further = further_claims_.find(position);
  if (further == nullptr)
    finished_.emplace_back(position, outcome);
  else if (--*further == 0)
    further_claims_.erase(position);
}

void DeadMessages::park(const DeadMessage& dead, QueueId target) {
  change_parked(target, [&](DeadList& list) { list.push_back(dead); });
}

void DeadMessages::park_first(const DeadMessage& dead, QueueId target) {
  change_parked(target, [&](DeadList& list) { list.push_front(dead); });
}

void DeadMessages::retry_unroutable() {
  change_parked(kNoRoute, [this](DeadList& list) {
    if (uncertain_ != 0) uncertain_ += list.size();
    waiting_.prepend(std::exchange(list, {}));
  });
}

}  // namespace warren::broker
