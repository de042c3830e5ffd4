#include "broker/queue/controls/redeliveries.hpp"

#include <algorithm>

#include "base/check.hpp"

namespace warren::broker {
namespace {

constexpr std::uint32_t kRejectedCount = DeliveryCounts::kRejected;
// Bounds the work of one call.
constexpr std::size_t kReleasedAtOnceMax = 4096;

std::int64_t longest_delay_ms(const DelayedRetry& retry) {
  return retry.after_failure || retry.after_return ? std::max(retry.min_ms, retry.max_ms) : 0;
}

}  // namespace

bool Redeliveries::apply_settings(const QueueSettings& settings, const Now&) {
  const bool was_holding = !empty() || blocked_until_ != kNever;
  // Messages must not go on waiting for a delay that an operator has just shortened or removed.
  const bool ends_delay = longest_delay_ms(settings.retry) < longest_delay_ms(retry_);
  delivery_limit_ = settings.delivery_limit;
  retry_ = settings.retry;
  keeps_order_ = settings.partition != nullptr;
  has_tail_ = settings.is_quorum && !keeps_order_ && messages_.levels() == 1 && delivery_limit_ < 0;
  keeps_dead_letters_ = settings.is_quorum && settings.dead_letter && settings.dead_letter->is_mandatory;
  if (ends_delay)
    release_all();
  else if (keeps_order_)
    release_held();
  return was_holding;
}

std::uint32_t Redeliveries::count_of(Position position) const {
  return messages_.delivery_counts() == nullptr ? 0 : messages_.delivery_counts()->of(position);
}

Position Redeliveries::next_counted(Position after) const {
  return messages_.delivery_counts() == nullptr ? 0 : messages_.delivery_counts()->next(after);
}

std::uint32_t Redeliveries::delivery_count(const QueuedMessage& queued) const {
  const std::uint32_t count = count_of(queued.position);
  return count == kRejectedCount ? 0 : count;
}

std::int64_t Redeliveries::delay_ms(RequeueCause cause, std::uint32_t count) const {
  if (!(cause == RequeueCause::nack ? retry_.after_return : retry_.after_failure)) return 0;
  const std::int64_t most = longest_delay_ms(retry_);
  return retry_.min_ms > most / count ? most : retry_.min_ms * count;
}

bool Redeliveries::take_requeued(UnackedMessage& message) {
  added_.push_back(std::move(message));
  return true;
}

void Redeliveries::end_requeue(RequeueCause cause, bool, const Now& now) {
  const bool goes_to_tail = has_tail_ && cause != RequeueCause::channel_end;
  const bool are_many = added_.size() > kReleasedAtOnceMax;
  while (!added_.empty()) {
    UnackedMessage message = added_.pop_front();
    message.queued.redelivered = 1;
    const Position position = message.queued.position;
    const std::uint32_t count = std::min(delivery_count(message.queued) + 1, kRejectedCount - 1);
    messages_.record_count(position, count, message.queued.message.get());
    const std::int64_t delay = exceeds_limit(count) ? 0 : delay_ms(cause, count);
    const Instant due = now.instant_ms + delay;
    if (delay != 0 && keeps_order_) blocked_until_ = blocked_until_ == kNever ? due : std::max(blocked_until_, due);
    // A spent message that is paged out is discarded when it is at the head, and in memory again.
    if (exceeds_limit(count) && message.queued.message) {
      spent_.push_back(std::move(message.queued));
    } else if (delay != 0 && !keeps_order_) {
      due_.emplace(due, position);
      delayed_.add(std::move(message));
    } else if (goes_to_tail) {
      tail_order_.push_back({position, messages_.next_position()});
      tail_.add(std::move(message));
    } else {
      const Priority priority = messages_.priority_of(message);
      messages_.ready().requeue(priority, {std::move(message.queued), message.body_bytes});
    }
  }
  if (are_many) added_ = {};  // frees the capacity
}

void Redeliveries::on_rejected(Position position) {
  if (keeps_dead_letters_) messages_.record_count(position, kRejectedCount, nullptr);
}

void Redeliveries::on_head_changed(const DeadLettering& dead_lettering, QueueEffects& effects) {
  while (std::optional<Spent> spent = take_spent())
    dead_lettering.discard(messages_, std::move(spent->queued), spent->reason, effects);
}

std::optional<Redeliveries::Spent> Redeliveries::take_spent() {
  if (!spent_.empty()) return Spent{spent_.pop_front()};
  if (!tail_order_.empty()) release_tail();
  ReadyMessages& ready = messages_.ready();
  if (!ready.available() || ready.head().redelivered == 0) return std::nullopt;
  const std::uint32_t count = count_of(ready.head().position);
  if (count == kRejectedCount) return Spent{ready.pop(), DeathReason::rejected};
  return exceeds_limit(count) ? std::optional(Spent{ready.pop()}) : std::nullopt;
}

// Requeued messages are delivered by position, so only an ascending run can be released together. Then its chunks are
// read once.
void Redeliveries::release_tail() {
  const PriorityLevel& priority = messages_.ready().priority(0);
  while (!tail_order_.empty() && priority.requeued() == nullptr && (priority.empty() || priority.available())) {
    const Position head = priority.empty() ? messages_.next_position() : Position{priority.head().position};
    Position last = 0;
    for (std::size_t left = kReleasedAtOnceMax; left > 0 && !tail_order_.empty() && tail_order_.front().position > last;
         --left) {
      if (tail_order_.front().behind > head) return;
      last = tail_order_.pop_front().position;
      tail_.release(last, last);
    }
  }
}

bool Redeliveries::begin_last_deliveries(Consumers*, bool, const Now& now, const QueueEffects&) {
  if (deadline() > now.instant_ms) return false;
  blocked_until_ = kNever;
  for (std::size_t left = kReleasedAtOnceMax; left > 0 && deadline() <= now.instant_ms; --left, due_.pop())
    delayed_.release(due_.top().second, due_.top().second);
  return true;
}

void Redeliveries::release_all() {
  release_held();
  blocked_until_ = kNever;
}

void Redeliveries::release_held() {
  tail_.release_all();
  delayed_.release_all();
  tail_order_ = {};
  due_ = {};
}

void Redeliveries::check_invariants() const {
  WARREN_CHECK(added_.empty() && spent_.empty(), "a returned message is requeued or discarded at once");
  if (messages_.delivery_counts() != nullptr) messages_.delivery_counts()->check_invariants();
  if (empty()) return;
  WARREN_CHECK(!keeps_order_, "a partition returns every message to its head");
  WARREN_CHECK(tail_.size() <= tail_order_.size() && delayed_.size() <= due_.size(),
               "a message that is held back will be released");
  WARREN_CHECK(tail_.size() == 0 || !messages_.ready().empty(), "a message waits behind the tail only for ready ones");
  messages_.unacked().for_each([this](const UnackedMessage& one) {
    WARREN_CHECK(!(tail_.has(one) || delayed_.has(one)) || count_of(one.queued.position) != 0,
                 "a returned message has a delivery count");
  });
}

// ---- for operators ----

// Passes on the ready messages of one priority, and before each one the older messages that are held back. These all
// have a count.
class Redeliveries::MergingVisitor final : public ReadyVisitor {
 public:
  MergingVisitor(const Redeliveries& redeliveries, Priority priority, Position after, ReadyVisitor& visitor)
      : redeliveries_(redeliveries), priority_(priority), visitor_(visitor), next_(redeliveries.next_counted(after)) {}

  bool on_message(const QueuedMessage& queued) override {
    return visit_below(queued.position) && visitor_.on_message(queued);
  }
  bool on_paged(Position chunk, PositionRange range) override {
    return visit_below(range.first) && visitor_.on_paged(chunk, range);
  }

  bool visit_below(Position end) {
    const PriorityChunks chunks{redeliveries_.messages_.chunks(), priority_};
    for (; next_ != 0 && next_ < end; next_ = redeliveries_.next_counted(next_)) {
      const UnackedMessage* held = redeliveries_.messages_.unacked().find(next_);
      if (held == nullptr || !(redeliveries_.tail_.has(*held) || redeliveries_.delayed_.has(*held))) continue;
      if (redeliveries_.messages_.priority_of(*held) != priority_) continue;
      if (!(held->queued.message ? visitor_.on_message(held->queued)
                                 : visitor_.on_paged(chunks.holding(next_), {next_, next_})))
        return false;
    }
    return true;
  }

 private:
  const Redeliveries& redeliveries_;
  const Priority priority_;
  ReadyVisitor& visitor_;
  Position next_;  // 0: none is left
};

std::optional<bool> Redeliveries::visit_ready(Priority priority, Position after, ReadyVisitor& visitor) const {
  MergingVisitor merging(*this, priority, after, visitor);
  return messages_.ready().priority(priority).visit_behind(after, {messages_.chunks(), priority}, merging) &&
         merging.visit_below(messages_.next_position());
}

void Redeliveries::release(std::span<const Removal> removals) {
  for (const Removal& removal : removals) {
    tail_.release(removal.position, removal.position);
    delayed_.release(removal.position, removal.position);
  }
}

}  // namespace warren::broker
