#include "shard/queues/dead_letter_lines.hpp"

#include <utility>

#include "base/check.hpp"

namespace warren::shard {
namespace {

// A command, and what its publisher keeps until the confirm.
constexpr std::size_t kCopyOverheadBytes = 256;

const broker::Message& message_of(const DeadLetterLines::Dead& dead) {
  const auto* released = std::get_if<DeadLetterLines::Released>(&dead);
  return released != nullptr ? *released->letter.message : *std::get<broker::Delivery>(dead).message;
}

std::size_t repeated_bytes_of(const DeadLetterLines::Dead& dead) {
  const broker::Message& message = message_of(dead);
  if (!std::holds_alternative<DeadLetterLines::Released>(dead) || message.traits().recent_deaths == 0) return 0;
  return sizeof dead + (message.has_large_body() ? message.head_bytes() : message.footprint_bytes());
}

}  // namespace

void DeadLetterLines::begin_step(const Conditions& conditions) {
  conditions_ = conditions;
  spent_bytes_ = letters_ = 0;
  has_paid_body_ = false;
  last_body_.reset();
}

bool DeadLetterLines::may_pass(QueueId source, const broker::Message& message) const {
  if (is_spent() || lines_.contains(source)) return false;
  return !conditions_.is_congested || spent_bytes_ + message.footprint_bytes() <= kLightBytesMax;
}

QueueId DeadLetterLines::source_of(const Dead& dead) {
  const auto* released = std::get_if<Released>(&dead);
  return released != nullptr ? released->letter.queue : std::get<broker::Delivery>(dead).queue.id;
}

void DeadLetterLines::add(Dead dead) {
  const Lines::iterator at = lines_.try_emplace(source_of(dead)).first;
  at->second.bytes += message_of(dead).footprint_bytes();
  if (const std::size_t bytes = repeated_bytes_of(dead); bytes != 0) {
    repeated_bytes_ += bytes;
    repeated_by_vhost_[std::get<Released>(dead).source->vhost] += bytes;
  }
  at->second.dead.push_back(std::move(dead));
  list(at);
}

std::optional<DeadLetterLines::Dead> DeadLetterLines::take_next() {
  if (!has_work()) return std::nullopt;
  if (conditions_.is_congested) return take_first(lines_.find(*light_.begin()));
  Lines::iterator next = lines_.upper_bound(last_turn_);
  if (next == lines_.end()) next = lines_.begin();
  last_turn_ = next->first;
  return take_first(next);
}

std::optional<DeadLetterLines::Dead> DeadLetterLines::take_first_of(QueueId source) {
  const Lines::iterator at = lines_.find(source);
  return at == lines_.end() ? std::nullopt : std::optional(take_first(at));
}

DeadLetterLines::Dead DeadLetterLines::take_first(Lines::iterator at) {
  Dead dead = at->second.dead.pop_front();
  at->second.bytes -= message_of(dead).footprint_bytes();
  if (const std::size_t bytes = repeated_bytes_of(dead); bytes != 0) {
    repeated_bytes_ -= bytes;
    const auto share = repeated_by_vhost_.find(std::get<Released>(dead).source->vhost);
    share->second -= bytes;
    if (share->second == 0) repeated_by_vhost_.erase(share);
  }
  list(at);
  return dead;
}

// Puts a line that has changed into its set, or erases it if it is empty.
void DeadLetterLines::list(Lines::iterator at) {
  const QueueId source = at->first;
  const bool is_light = at->second.bytes <= kLightBytesMax;
  (is_light ? heavy_ : light_).erase(source);
  if (!at->second.dead.empty()) {
    (is_light ? light_ : heavy_).insert(source);
    return;
  }
  light_.erase(source);
  lines_.erase(at);
}

// With kSharedBodies, the WAL and each batch of this step have a large body once. Without, each queue may get a copy.
void DeadLetterLines::pay(const broker::MessageRef& message, std::size_t queues) {
  ++letters_;
  if (queues == 0) return;
  const bool is_body_shared = conditions_.shares_bodies && message->has_large_body();
  spent_bytes_ += queues * (kCopyOverheadBytes + (is_body_shared ? message->head_bytes() : message->footprint_bytes()));
  if (!is_body_shared || last_body_.lock() == message->large_body()) return;
  // The first body is free. Otherwise a large one would end the step, and each of its letters would have its own copy.
  if (std::exchange(has_paid_body_, true)) spent_bytes_ += message->body_bytes();
  last_body_ = message->large_body();
}

bool DeadLetterLines::is_overflowing(VhostId vhost, std::size_t bytes_max) const {
  if (repeated_bytes_ <= bytes_max) return false;
  const auto share = repeated_by_vhost_.find(vhost);
  return share != repeated_by_vhost_.end() && share->second * repeated_by_vhost_.size() >= repeated_bytes_;
}

void DeadLetterLines::check_invariants() const {
  WARREN_CHECK(light_.size() + heavy_.size() == lines_.size(), "each line is light or heavy");
  WARREN_CHECK(!lines_.empty() || repeated_bytes_ == 0, "only waiting messages are counted");
}

}  // namespace warren::shard
