#include "broker/queue/fifo/dead_messages.hpp"

namespace warren::broker {

void DeadMessages::add(DeadMessage dead) {
  if (!dead.needs_confirm) ++held_;
  dead.footprint_bytes = static_cast<std::uint32_t>(dead.queued.message->footprint_bytes());
  backlog_bytes_ += dead.footprint_bytes;
  hot_bytes_ += dead.footprint_bytes;
  waiting_.push_back(std::move(dead));
}

DeadMessage DeadMessages::pop() {
  DeadMessage dead = waiting_.pop_front();
  backlog_bytes_ -= dead.footprint_bytes;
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

void DeadMessages::page_out(DeadMessage& dead) {
  dead.queued.message = MessageRef();
  dead.state = DeadMessage::State::paged_out;
  hot_bytes_ -= dead.footprint_bytes;
}

bool DeadMessages::set_aside(Position position) {
  if (!sent_.contains(position)) return false;
  const DeadMessage& dead = aside_.emplace(position, sent_.take(position)).first->second;
  hot_aside_.insert(position);
  sent_bytes_ -= dead.footprint_bytes;
  backlog_bytes_ += dead.footprint_bytes;
  hot_bytes_ += dead.footprint_bytes;
  return true;
}

DeadMessage DeadMessages::take_aside(Position position) {
  DeadMessage dead = std::move(aside_.extract(position).mapped());
  backlog_bytes_ -= dead.footprint_bytes;
  if (hot_aside_.erase(position) != 0) hot_bytes_ -= dead.footprint_bytes;
  boundaries_.erase(position);
  return dead;
}

bool DeadMessages::recall(Position position) {
  if (!aside_.contains(position)) return false;
  recalled_.push_back(position);
  return true;
}

const DeadMessage* DeadMessages::next_recalled() {
  while (!recalled_.empty() && !aside_.contains(recalled_.front())) recalled_.pop_front();
  if (recalled_.empty() || !hot_aside_.contains(recalled_.front())) return nullptr;
  return &aside_.at(recalled_.pop_front());
}

void DeadMessages::on_unroutable(Position first, Position last, Instant now) {
  if (unroutable_.empty()) postpone_retry(now);
  for (Position position = first; position <= last && position - first < kSentMax; ++position)
    if (sent_.contains(position)) unroutable_.push_back(Position{position});
  // Messages that were set aside may be paged out, so they return to the front of the waiting ones.
  for (auto end = aside_.upper_bound(last); end != aside_.begin() && std::prev(end)->first >= first;) {
    auto entry = aside_.extract(std::prev(end));
    hot_aside_.erase(entry.key());
    waiting_.push_front(std::move(entry.mapped()));
    ++paged_out_;
  }
}

const DeadMessage* DeadMessages::send_again(Instant now) {
  while (retry_at() <= now)
    if (const DeadMessage* dead = sent_.find(unroutable_.pop_front())) return dead;
  return nullptr;
}

}  // namespace warren::broker
