#include "broker/queue/fifo/ready_messages.hpp"

#include <algorithm>
#include <bit>
#include <utility>

#include "broker/queue/dropped_messages.hpp"

namespace warren::broker {

ReadyMessages::ReadyMessages(std::optional<std::uint8_t> max_priority) {
  if (!max_priority) return;
  levels_ = std::make_unique<Levels>();
  // A maximum of 0 counts as 1.
  levels_->by_priority.resize(std::max<std::size_t>(*max_priority, 1) + 1);
}

void ReadyMessages::requeue(Priority at, RequeuedMessages::Entry entry) {
  ++size_;
  body_bytes_ += entry.queued.message ? entry.queued.message->body_bytes() : entry.body_bytes;
  if (levels_ != nullptr) levels_->mark_occupied(at);
  priority(at).requeue(std::move(entry));
}

std::optional<QueuedMessage> ReadyMessages::pop_expired(Instant now) {
  if (empty()) return std::nullopt;
  if (levels_ == nullptr) {
    if (!single_level_.check_expiry(now)) return std::nullopt;
    return count_out(single_level_.pop());
  }
  const std::optional<unsigned> priority = levels_->find_expired(now);
  if (!priority) return std::nullopt;
  return count_out(levels_->pop_from(*priority));
}

std::vector<QueuedMessage> ReadyMessages::take(std::span<const Removal> removals, PriorityChunks chunks) {
  PriorityLevel::TakenMessages taken = priority(chunks.priority).take(removals, chunks);
  size_ -= taken.messages.size();
  body_bytes_ -= taken.body_bytes;
  if (levels_ != nullptr) levels_->unmark_if_empty(chunks.priority);
  return std::move(taken.messages);
}

void ReadyMessages::clear(DroppedMessages* dropped) {
  for (std::size_t number = 0; dropped != nullptr && number < level_count(); ++number)
    dropped->add(std::exchange(priority(static_cast<Priority>(number)), PriorityLevel()));
  single_level_.clear();
  if (levels_ != nullptr) {
    for (PriorityLevel& priority : levels_->by_priority) priority.clear();
    levels_->occupied = {};
  }
  size_ = 0;
  body_bytes_ = 0;
}

bool ReadyMessages::has_many_levels() const {
  constexpr int kFewLevelsMax = 32;
  if (levels_ == nullptr) return false;
  int count = 0;
  for (const std::uint64_t word : levels_->occupied) count += std::popcount(word);
  return count > kFewLevelsMax;
}

MessageTotals ReadyMessages::in_memory() const {
  if (levels_ == nullptr) return single_level_.in_memory();
  MessageTotals totals;
  for (const PriorityLevel& priority : levels_->by_priority) totals += priority.in_memory();
  return totals;
}

void ReadyMessages::restore_cold(Priority at, std::vector<ColdRange> runs) {
  for (const ColdRange& run : runs) {
    size_ += run.count;
    body_bytes_ += run.body_bytes;
  }
  if (levels_ != nullptr && !runs.empty()) levels_->mark_occupied(at);
  priority(at).restore_cold(std::move(runs));
}

PriorityLevel::MissingMessages ReadyMessages::on_chunk_loaded(Priority at, Position chunk, Position chunk_last,
                                                              std::vector<QueuedMessage> messages) {
  const PriorityLevel::MissingMessages lost = priority(at).on_chunk_loaded(chunk, chunk_last, std::move(messages));
  size_ -= lost.messages;
  body_bytes_ -= lost.body_bytes;
  if (levels_ != nullptr) levels_->unmark_if_empty(at);
  return lost;
}

PriorityLevel& ReadyMessages::Levels::occupy_level_of(const Message& message) {
  const std::size_t priority = std::min<std::size_t>(message.traits().priority, by_priority.size() - 1);
  mark_occupied(priority);
  return by_priority[priority];
}

void ReadyMessages::Levels::mark_occupied(std::size_t priority) {
  occupied[priority / 64] |= std::uint64_t{1} << (priority % 64);
}

void ReadyMessages::Levels::unmark_if_empty(std::size_t priority) {
  if (!by_priority[priority].empty()) return;
  occupied[priority / 64] &= ~(std::uint64_t{1} << (priority % 64));
  // An empty priority level keeps its arrays for the next messages. No limit counts that memory, so only a few levels
  // may.
  constexpr std::size_t kLevelsWithSpareArraysMax = 4;
  if (by_priority.size() > kLevelsWithSpareArraysMax) by_priority[priority].clear();
}

unsigned ReadyMessages::Levels::highest() const {
  unsigned word = 3;
  while (occupied[word] == 0) --word;
  return word * 64 + static_cast<unsigned>(std::bit_width(occupied[word])) - 1;
}

QueuedMessage ReadyMessages::Levels::pop_from(unsigned priority) {
  QueuedMessage queued = by_priority[priority].pop();
  unmark_if_empty(priority);
  return queued;
}

Instant ReadyMessages::Levels::next_deadline() const {
  Instant first = kNever;
  for (const PriorityLevel& priority : by_priority) first = std::min(first, priority.next_deadline());
  return first;
}

std::optional<unsigned> ReadyMessages::Levels::find_expired(Instant now) {
  for (unsigned priority = 0; priority < by_priority.size(); ++priority)
    if (by_priority[priority].check_expiry(now)) return priority;
  return std::nullopt;
}

}  // namespace warren::broker
