#include "broker/queue/fifo/fifo_messages.hpp"

#include <algorithm>
#include <utility>

#include "broker/queue/fifo/cold_ranges.hpp"

namespace warren::broker {

void FifoMessages::for_each_in_memory(const Visit& visit) const {
  for_each_ready([&](const QueuedMessage& queued) { visit(queued, false); });
  for_each_unacked([&](const QueuedMessage& queued) { visit(queued, true); });
}

void FifoMessages::record_enqueued(const QueuedMessage& queued, WalBypass bypass, const Now& now,
                                   QueueEffects& effects) {
  storage();
  if (needs_wal(*queued.message)) storage_->record_arrival(ref_.id, arrivals_.last(), effects.wal);
  // Writing many tiny chunks and their index entries costs more than writing the messages twice.
  constexpr std::size_t kChunkWorthyBytes = 16 << 10;
  const bool is_backlog = !ready_.priority(priority_of(queued)).cold().empty() &&
                          (queued.message->body_bytes() >= kChunkWorthyBytes || !ready_.has_many_levels());
  if (needs_wal(*queued.message) && is_backlog)
    effects.wal.enqueue_backlog(ref_.id, queued.position, queued.message, to_wall(queued.deadline, now), bypass);
  else if (needs_wal(*queued.message))
    effects.wal.enqueue_new(ref_.id, queued.position, queued.message, to_wall(queued.deadline, now), bypass);
  if (mirrored_)
    effects.replication->enqueue(ref_.id, queued.position, queued.message, to_wall(queued.deadline, time_left_at(now)));
  // Enqueue records have no redelivered flag, so a `delivered` record carries it. After recovery that marks earlier
  // messages too, which is better than a missing mark. Their deliveries then record nothing, so the WAL needs the mark
  // even if this message is transient.
  if (queued.redelivered != 0) storage().on_delivered(priority_of(queued), queued.position, durable_);
}

void FifoMessages::add_key(const DeduplicationKey& key, const Now& now, QueueEffects& effects) {
  storage().track_keys(durable_).add({&key, 1});
  if (durable_ && key.is_persistent) effects.wal.keys(ref_.id, {&key, 1}, now);
  if (mirrored_) effects.replication->keys(ref_.id, {&key, 1}, time_left_at(now));
}

void FifoMessages::remove_ready(DroppedMessages* dropped) {
  memory_bytes_ -= ready_.in_memory().bytes;
  if (storage_ != nullptr)
    for (std::size_t priority = 0; priority < ready_.level_count(); ++priority)
      record_ready_removed(static_cast<Priority>(priority));
  ready_.clear(dropped);
}

void FifoMessages::record_ready_removed(Priority at) {
  const PriorityLevel& priority = ready_.priority(at);
  Position first = 1;
  Position last = 0;
  const auto remove_run = [&] {
    if (first <= last) storage_->on_run_removed(at, first, last, durable_);
  };
  priority.for_each_hot([&](const QueuedMessage& queued) {
    if (queued.position != last + 1) {
      remove_run();
      first = queued.position;
    }
    last = queued.position;
  });
  remove_run();
  if (priority.requeued() != nullptr)
    priority.requeued()->for_each_paged([&](Position position) { storage_->on_removed(at, position, durable_); });
  for (std::size_t i = 0; i < priority.cold().size(); ++i) {
    const ColdRange& run = priority.cold()[i];
    if (run.state != ColdRange::State::in_memory) storage_->on_range_removed(at, run.first, run.last, durable_);
  }
}

void FifoMessages::clear(QueueEffects& effects) {
  dead_.reset();
  ready_.clear(effects.dropped);
  unacked_.clear();
  memory_bytes_ = 0;
  if (storage_ == nullptr) return;
  storage_->drop_keys(ref_.id, effects.wal);
  storage_->chunks().clear();
  storage_->chunks().take_erased(ref_.id, effects.erased_chunks);
  storage_.reset();
}

// ---- times of arrival ----

Position FifoMessages::first_ready() const {
  Position first = next_position_;
  for (std::size_t number = 0; !ready_.empty() && number < ready_.level_count(); ++number) {
    const auto at = static_cast<Priority>(number);
    const PriorityLevel& priority = ready_.priority(at);
    if (priority.empty()) continue;
    const bool is_exact = priority.available() || storage_ == nullptr;
    first = std::min(first, is_exact ? priority.first_position() : chunks()->first_live(at, priority.first_position()));
  }
  return first;
}

void FifoMessages::mark_arrival(const Now& now) {
  arrivals_.add({next_position_, now.wall_s});
  arrivals_.forget_below(unacked_.first_position(first_ready(), [](const UnackedMessage&) { return true; }));
}

void FifoMessages::fit_arrivals(const Now& now, QueueEffects& effects) {
  if (ready_.empty()) return arrivals_.forget_below(next_position_);
  // These messages were stored or replicated at feature level 1. Their age counts from now.
  arrivals_.add({first_ready(), now.wall_s});
  if (durable_) storage().record_arrival(ref_.id, arrivals_.last(), effects.wal);
}

// ---- messages on their way to the dead-letter exchange ----

void FifoMessages::add_dead(Priority priority, QueuedMessage queued, std::size_t body_bytes, DeathReason reason) {
  if (dead_ == nullptr) dead_ = std::make_unique<DeadMessages>(DeadBodies(storage().chunks(), levels()));
  const Position position = queued.position;
  // For publishers the message has left the queue, although it stays until its dead letter is confirmed.
  if (keys() != nullptr) keys()->on_removed(position, position);
  // A former owner, or this node before a restart, may have sent a dead letter, or the message itself arrived twice.
  const bool is_repeated = queued.redelivered != 0 && position < repeated_end_;
  if (queued.message) {
    record_delivered(queued);
    forget(queued);
  }
  dead_->add({position, reason, is_repeated}, priority, std::move(queued), body_bytes);
}

void FifoMessages::end_dead_batch(QueueEffects& effects) {
  if (!is_at_rest(effects.phase))
    dead_->take_finished([&](const DeadMessages::Finished& one) {
      if (one.priority) storage_->on_removed(*one.priority, one.position, durable_ && one.may_be_persistent);
      if (one.outcome == DeadMessages::Outcome::confirmed && effects.host_counts != nullptr)
        ++effects.host_counts->dead_confirmed;
    });
  dead_->end_batch(ref_, effects);
  if (dead_->empty()) dead_.reset();
}

// ---- contents ----

Position FifoMessages::last_delivered() const {
  Position last = 0;
  for (std::size_t index = 0; storage_ != nullptr && index < ready_.level_count(); ++index)
    if (const auto priority = static_cast<Priority>(index);
        ready_.priority(priority).size() != 0 || unacked_.size() != 0)
      last = std::max(last, storage_->last_delivered(priority));
  return last;
}

void FifoMessages::set_mirrored(bool on) {
  const bool begins = !std::exchange(mirrored_, on) && on;
  if (on || storage_ != nullptr) storage().set_mirrored(on);
  if (!begins) return;
  // Deliveries of transient messages were not recorded until now.
  for_each_ready([this](const QueuedMessage& queued) {
    if (queued.redelivered != 0) storage().on_delivered(priority_of(queued), queued.position, durable_);
  });
  for_each_unacked([this](const QueuedMessage& queued) { record_delivered(queued); });
}

void FifoMessages::load(QueueContents contents) {
  next_position_ = std::max(contents.next_position, first_position(ref_.epoch));
  repeated_end_ = next_position_;
  arrivals_ = std::move(contents.arrivals);
  storage_ = std::move(contents.storage);
  if (storage_ != nullptr) storage_->set_mirrored(mirrored_);
  for (const QueuedMessage& queued : contents.messages) memory_bytes_ += queued.message->footprint_bytes();
  load_ready(std::move(contents.messages), storage_.get(), ready_);
}

QueueContents FifoMessages::take_contents() {
  QueueContents contents;
  contents.next_position = next_position_;
  contents.arrivals = std::exchange(arrivals_, {});
  const auto give = [&](const QueuedMessage& queued) {
    const Priority priority = priority_of(queued);
    // For a message in a chunk this may be the only record of its delivery.
    if (queued.redelivered != 0 && storage_ != nullptr)
      storage_->on_delivered(priority, queued.position, needs_wal(*queued.message));
    const auto chunk = storage_ == nullptr ? std::nullopt : storage_->chunks().find_holding(priority, queued.position);
    if (!chunk || !storage_->chunks().is_stored(priority, *chunk)) contents.messages.push_back(queued);
  };
  for_each_ready(give);
  for_each_unacked([&](QueuedMessage queued) {
    queued.redelivered = 1;
    give(queued);
  });
  std::ranges::sort(contents.messages, {}, [](const QueuedMessage& queued) { return Position{queued.position}; });
  contents.storage = std::move(storage_);
  ready_.clear();
  unacked_.clear();
  dead_.reset();
  memory_bytes_ = 0;
  return contents;
}

PositionSet FifoMessages::positions() const {
  std::vector<PositionRange> ranges;
  if (storage_ != nullptr)
    append_live_positions(
        storage_->chunks(), [](Priority, Position) { return true; }, ranges);
  const auto add = [&](const QueuedMessage& queued) { append_position(queued.position, ranges); };
  for_each_ready(add);
  for_each_unacked(add);
  return PositionSet::from_ranges(std::move(ranges));
}

QueueMeta FifoMessages::meta() const {
  QueueMeta meta = storage_ == nullptr ? QueueMeta{ref_.id, next_position_} : storage_->meta(ref_.id, next_position_);
  meta.arrivals = arrivals_;
  return meta;
}

MemoryUse FifoMessages::memory() const {
  const MessageTotals in_memory = ready_.in_memory();
  MemoryUse use{in_memory.bytes, memory_bytes_ - in_memory.bytes, in_memory.large_body_bytes,
                mirrored_ ? in_memory.messages : 0, storage_ == nullptr ? 0 : storage_->key_bytes()};
  if (dead_ != nullptr) (dead_->counts_as_unacked() ? use.unacked_bytes : use.ready_bytes) += dead_->bodies().bytes();
  return use;
}

std::size_t FifoMessages::heap_bytes() const {
  return memory_bytes_ + ready_.size() * sizeof(QueuedMessage) + unacked_.heap_bytes() + arrivals_.heap_bytes() +
         (storage_ == nullptr ? 0 : storage_->heap_bytes()) +
         (dead_ == nullptr ? 0 : dead_->bodies().bytes() + dead_->record_bytes());
}

void FifoMessages::take_changed_chunks(std::vector<ChunkMeta>& changed, std::vector<ChunkKey>& erased) {
  if (storage_ == nullptr) return;
  storage_->chunks().take_changed_meta(ref_.id, changed);
  storage_->chunks().take_erased(ref_.id, erased);
}

}  // namespace warren::broker
