#include "broker/queue/fifo/dead_messages.hpp"

namespace warren::broker {

void DeadMessages::add(DeadMessage dead) {
  if (!dead.needs_confirm) ++held_;
  dead.footprint_bytes = static_cast<std::uint32_t>(dead.queued.message->footprint_bytes());
  waiting_bytes_ += dead.footprint_bytes;
  hot_bytes_ += dead.footprint_bytes;
  waiting_.push_back(std::move(dead));
}

DeadMessage DeadMessages::pop() {
  DeadMessage dead = waiting_.pop_front();
  waiting_bytes_ -= dead.footprint_bytes;
  if (dead.queued.message) hot_bytes_ -= dead.footprint_bytes;
  if (paged_out_ != 0) --paged_out_;
  if (!dead.needs_confirm) --held_;
  return dead;
}

const DeadMessage* DeadMessages::send() {
  while (!waiting_.empty() && waiting_.front().state == DeadMessage::State::lost) pop();
  if (waiting_.empty() || !waiting_.front().queued.message || !has_room()) return nullptr;
  DeadMessage dead = pop();
  sent_bytes_ += dead.footprint_bytes;
  const Position position = dead.queued.position;
  return sent_.insert(position, std::move(dead)).first;
}

void DeadMessages::on_unroutable(Position first, Position last, Instant now) {
  if (unroutable_.empty()) postpone_retry(now);
  for (Position position = first; position <= last && position - first < kSentMax; ++position)
    if (sent_.contains(position)) unroutable_.push_back(Position{position});
}

const DeadMessage* DeadMessages::send_again(Instant now) {
  while (retry_at() <= now)
    if (const DeadMessage* dead = sent_.find(unroutable_.pop_front())) return dead;
  return nullptr;
}

}  // namespace warren::broker
