#include "broker/queue/fifo/priority_level.hpp"

#include <algorithm>

namespace warren::broker {

void PriorityLevel::push(QueuedMessage queued) {
  count_in(queued);
  const bool to_front = cold_.empty() && tail_.empty();
  (to_front ? front_bytes_ : tail_bytes_) += queued.message->footprint_bytes();
  (to_front ? front_ : tail_).push_back(std::move(queued));
}

void PriorityLevel::requeue(RequeuedMessages::Entry entry) {
  ++size_;
  end_eviction();
  if (requeued_ == nullptr) requeued_ = std::make_unique<RequeuedMessages>();
  requeued_->insert(std::move(entry));
}

Position PriorityLevel::first_position() const {
  if (requeued_ != nullptr) return requeued_->head().queued.position;
  if (!front_.empty()) return front_.front().position;
  if (cold_.empty()) return tail_.front().position;
  return cold_.front().messages.empty() ? cold_.front().first : cold_.front().messages.front().position;
}

bool PriorityLevel::check_expiry(Instant now) {
  if (next_deadline() > now) return false;
  end_eviction();
  return available();
}

QueuedMessage PriorityLevel::pop() {
  --size_;
  end_eviction();
  if (requeued_ == nullptr) {
    QueuedMessage queued = front_.pop_front();
    front_bytes_ -= queued.message->footprint_bytes();
    in_memory_.remove(*queued.message);
    constexpr std::size_t kPrefetchDistance = 8;  // in messages
    if (front_.size() > kPrefetchDistance) front_[kPrefetchDistance].message.prefetch();
    if (front_.empty()) advance();
    return queued;
  }
  QueuedMessage queued = requeued_->pop().queued;
  if (requeued_->empty()) requeued_.reset();
  return queued;
}

void PriorityLevel::advance() {
  // One range at a time, so that its messages are still in the CPU cache when they are delivered.
  while (front_.empty() && !cold_.empty() && cold_.front().state == ColdRange::State::in_memory) {
    for (QueuedMessage& queued : cold_.front().messages) {
      front_bytes_ += queued.message->footprint_bytes();
      front_.push_back(std::move(queued));
    }
    cold_.pop_front();
  }
  if (!front_.empty() || !cold_.empty() || tail_.empty()) return;
  std::swap(front_, tail_);
  std::swap(front_bytes_, tail_bytes_);
}

void PriorityLevel::clear() {
  front_ = {};
  cold_ = {};
  tail_ = {};
  requeued_.reset();
  size_ = front_bytes_ = tail_bytes_ = 0;
  in_memory_ = {};
  end_eviction();
}

bool PriorityLevel::free_some(WorkBudget& work) {
  const auto free = [&work](const QueuedMessage& queued) {
    constexpr std::uint64_t kMessageUnits = 5;
    constexpr std::uint64_t kBytesPerUnit = 512;
    work.spend(kMessageUnits + (queued.message ? queued.message->footprint_bytes() / kBytesPerUnit : 0));
  };
  while (requeued_ != nullptr && !requeued_->empty() && !work.spent()) free(requeued_->pop().queued);
  for (Ring<QueuedMessage>* ring : {&front_, &tail_})
    while (!ring->empty() && !work.spent()) free(ring->pop_front());
  while (!cold_.empty() && !work.spent()) {
    const ColdRange run = cold_.pop_front();
    for (const QueuedMessage& queued : run.messages) free(queued);
  }
  return (requeued_ == nullptr || requeued_->empty()) && front_.empty() && tail_.empty() && cold_.empty();
}

std::vector<QueuedMessage> PriorityLevel::take_coldest(std::size_t bytes_max, std::size_t front_bytes) {
  std::vector<QueuedMessage> batch;
  std::size_t bytes = 0;
  // A small tail is not worth a chunk while the front has enough to take.
  took_from_front_ = tail_bytes_ < bytes_max / 4 && front_bytes_ > front_bytes + bytes_max;
  if (tail_.empty()) took_from_front_ = true;
  if (!took_from_front_) {
    while (!tail_.empty() && bytes < bytes_max) {
      bytes += tail_.front().message->footprint_bytes();
      batch.push_back(tail_.pop_front());
    }
    tail_bytes_ -= bytes;
    // With many paged queues, their empty arrays would take more memory than their messages.
    if (tail_.empty()) tail_ = {};
  } else {
    while (front_bytes_ - bytes > front_bytes && front_.size() > 1 && bytes < bytes_max) {
      bytes += front_.back().message->footprint_bytes();
      batch.push_back(front_.pop_back());
    }
    front_bytes_ -= bytes;
    std::reverse(batch.begin(), batch.end());
    if (!batch.empty() && front_.size() == 1) {
      Ring<QueuedMessage> oversized = std::exchange(front_, {});
      front_.push_back(oversized.pop_front());
    }
  }
  for (const QueuedMessage& queued : batch) in_memory_.remove(*queued.message);
  return batch;
}

std::vector<QueuedMessage> PriorityLevel::begin_eviction() {
  evicted_deadline_ = next_deadline();
  is_evicted_ = true;
  std::vector<QueuedMessage> batch;
  while (!front_.empty()) in_memory_.remove(*batch.emplace_back(front_.pop_front()).message);
  front_ = {};
  front_bytes_ = 0;
  took_from_front_ = true;
  return batch;
}

void PriorityLevel::insert_cold(std::vector<ColdRange> runs) {
  for (const ColdRange& run : runs)
    for (const QueuedMessage& queued : run.messages) in_memory_.add(*queued.message);
  if (took_from_front_) {
    for (auto run = runs.rbegin(); run != runs.rend(); ++run) cold_.push_front(std::move(*run));
  } else {
    for (ColdRange& run : runs) cold_.push_back(std::move(run));
  }
}

void PriorityLevel::restore_cold(std::vector<ColdRange> runs) {
  took_from_front_ = false;
  for (const ColdRange& run : runs) size_ += run.count;
  insert_cold(std::move(runs));
  if (front_.empty()) advance();
}

// Chunks do not overlap, so the ranges of one chunk are neighbours.
bool PriorityLevel::is_chunk_loading(std::size_t run) const {
  const Position chunk = cold_[run].chunk;
  const auto loading = [&](std::size_t i) { return cold_[i].state == ColdRange::State::loading; };
  for (std::size_t i = run; i-- > 0 && cold_[i].chunk == chunk;)
    if (loading(i)) return true;
  for (std::size_t i = run + 1; i < cold_.size() && cold_[i].chunk == chunk; ++i)
    if (loading(i)) return true;
  return false;
}

// Chunks do not overlap, and each is named after its first position.
std::size_t PriorityLevel::first_range_of(Position chunk) const {
  return cold_.partition_point([chunk](const ColdRange& run) { return run.last < chunk; });
}

void PriorityLevel::on_chunk_written(Position chunk) {
  for (std::size_t i = first_range_of(chunk); i < cold_.size() && cold_[i].chunk <= chunk; ++i) {
    ColdRange& run = cold_[i];
    if (run.chunk != chunk || run.state != ColdRange::State::in_memory) continue;
    for (const QueuedMessage& queued : run.messages) in_memory_.remove(*queued.message);
    run.messages = std::vector<QueuedMessage>();  // not {}, which empties it and keeps the memory
    run.state = ColdRange::State::paged_out;
  }
}

void PriorityLevel::on_requeued_loaded(Position chunk, Position chunk_last, std::vector<QueuedMessage>& messages,
                                       MissingMessages& lost) {
  const auto find = [&](Position position) -> QueuedMessage* {
    const auto at = std::ranges::lower_bound(messages, position, {},
                                             [](const QueuedMessage& one) -> Position { return one.position; });
    return at != messages.end() && at->position == position && at->message ? &*at : nullptr;
  };
  requeued_->on_chunk_loaded(chunk, chunk_last, find, [&](const RequeuedMessages::Entry& entry) {
    const Position position = entry.queued.position;
    lost.ranges.emplace_back(position, position);
    lost.body_bytes += entry.body_bytes;
    ++lost.messages;
    --size_;
  });
  if (requeued_->empty()) requeued_.reset();
}

PriorityLevel::MissingMessages PriorityLevel::on_chunk_loaded(Position chunk, Position chunk_last,
                                                              std::vector<QueuedMessage> messages) {
  MissingMessages lost;
  if (requeued_ != nullptr) on_requeued_loaded(chunk, chunk_last, messages, lost);
  for (std::size_t i = first_range_of(chunk); i < cold_.size() && cold_[i].chunk <= chunk; ++i) {
    ColdRange& run = cold_[i];
    if (run.chunk != chunk || run.state != ColdRange::State::loading) continue;
    run.messages.reserve(run.count);
    std::uint64_t body_bytes = 0;
    for (QueuedMessage& queued : messages) {
      if (!queued.message || queued.position < run.first || queued.position > run.last) continue;
      in_memory_.add(*queued.message);
      body_bytes += queued.message->body_bytes();
      run.messages.push_back(std::move(queued));
    }
    const auto came = static_cast<std::uint32_t>(run.messages.size());
    if (run.count != came) lost.ranges.emplace_back(run.first, run.last);
    lost.messages += run.count - came;
    lost.body_bytes += run.body_bytes - body_bytes;
    size_ -= run.count - came;
    run.count = came;
    run.body_bytes = body_bytes;
    run.state = ColdRange::State::in_memory;
  }
  if (front_.empty()) advance();
  if (lost.messages != 0) end_eviction();
  return lost;
}

// ---- access out of order ----

bool PriorityLevel::visit_behind(Position after, PriorityChunks chunks, ReadyVisitor& visitor) const {
  const auto is_visited = [after](const QueuedMessage& queued) { return queued.position <= after; };
  const auto visit_ring = [&](const Ring<QueuedMessage>& ring) {
    for (std::size_t i = ring.partition_point(is_visited); i < ring.size(); ++i)
      if (!visitor.on_message(ring[i])) return false;
    return true;
  };
  const auto visit_requeued = [&](const QueuedMessage& queued) {
    const Position position = queued.position;
    return queued.message ? visitor.on_message(queued)
                          : visitor.on_paged(chunks.holding(position), {position, position});
  };
  if ((requeued_ != nullptr && !requeued_->visit_behind(after, visit_requeued)) || !visit_ring(front_)) return false;
  for (std::size_t i = cold_.partition_point([after](const ColdRange& run) { return run.last <= after; });
       i < cold_.size(); ++i) {
    const ColdRange& run = cold_[i];
    const bool is_paged = run.state != ColdRange::State::in_memory;
    if (is_paged && !visitor.on_paged(run.chunk, {std::max(run.first, after + 1), run.last})) return false;
    for (auto at = std::ranges::partition_point(run.messages, is_visited); at != run.messages.end(); ++at)
      if (!visitor.on_message(*at)) return false;
  }
  return visit_ring(tail_);
}

PriorityLevel::TakenMessages PriorityLevel::take(std::span<const Removal> removals, PriorityChunks chunks) {
  TakenMessages taken;
  if (removals.empty()) return taken;
  end_eviction();
  if (requeued_ != nullptr) take_requeued(removals, taken);
  front_bytes_ -= take_from(front_, removals, taken);
  cold_.erase_if(cold_.partition_point([&](const ColdRange& run) { return run.last < removals.front().position; }),
                 cold_.partition_point([&](const ColdRange& run) { return run.first <= removals.back().position; }),
                 [&](ColdRange& run) {
                   take_from(run, removals, chunks, taken);
                   return run.count == 0;
                 });
  tail_bytes_ -= take_from(tail_, removals, taken);
  size_ -= taken.messages.size();
  if (front_.empty()) advance();
  return taken;
}

void PriorityLevel::take_requeued(std::span<const Removal> removals, TakenMessages& taken) {
  for (const Removal& removal : removals) {
    std::optional<RequeuedMessages::Entry> entry = requeued_->take(removal.position);
    if (!entry) continue;
    taken.body_bytes += removal.body_bytes;
    taken.messages.push_back(std::move(entry->queued));
  }
  if (requeued_->empty()) requeued_.reset();
}

std::size_t PriorityLevel::take_if_listed(QueuedMessage& queued, std::span<const Removal> removals,
                                          TakenMessages& taken) {
  if (!std::ranges::binary_search(removals, Position{queued.position}, {}, &Removal::position)) return 0;
  in_memory_.remove(*queued.message);
  taken.body_bytes += queued.message->body_bytes();
  return taken.messages.emplace_back(std::move(queued)).message->footprint_bytes();
}

std::size_t PriorityLevel::take_from(Ring<QueuedMessage>& ring, std::span<const Removal> removals,
                                     TakenMessages& taken) {
  std::size_t bytes = 0;
  ring.erase_if(
      ring.partition_point([&](const QueuedMessage& one) { return one.position < removals.front().position; }),
      ring.partition_point([&](const QueuedMessage& one) { return one.position <= removals.back().position; }),
      [&](QueuedMessage& queued) {
        bytes += take_if_listed(queued, removals, taken);
        return !queued.message;
      });
  return bytes;
}

void PriorityLevel::take_from(ColdRange& run, std::span<const Removal> removals, PriorityChunks chunks,
                              TakenMessages& taken) {
  if (run.state == ColdRange::State::in_memory) {
    const std::uint64_t before = taken.body_bytes;
    for (QueuedMessage& queued : run.messages) take_if_listed(queued, removals, taken);
    std::erase_if(run.messages, [](const QueuedMessage& queued) { return !queued.message; });
    run.count = static_cast<std::uint32_t>(run.messages.size());
    run.body_bytes -= taken.body_bytes - before;
    return;
  }
  for (auto at = std::ranges::lower_bound(removals, run.first, {}, &Removal::position);
       at != removals.end() && at->position <= run.last; ++at) {
    if (chunks.holding(at->position) != run.chunk) continue;
    // The size of a recovered range is an estimate, which must end at zero.
    const std::uint64_t bytes =
        --run.count == 0 ? run.body_bytes : std::min<std::uint64_t>(run.body_bytes, at->body_bytes);
    run.body_bytes -= bytes;
    taken.body_bytes += bytes;
    taken.messages.push_back({{}, at->position});
  }
}

}  // namespace warren::broker
