#include "broker/queue/consumers/consumers.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/check.hpp"
#include "base/limits.hpp"

namespace warren::broker {
namespace {

constexpr std::uint32_t kNoMaximum = std::numeric_limits<std::uint32_t>::max();
// With fewer consumers, each gets enough of a batch anyway.
constexpr std::size_t kRunConsumersMin = 16;
constexpr std::size_t kRunMax = 32;
// A run is at most this part of what an average consumer has got of the flood.
constexpr std::size_t kRunsPerShareMin = 4;
// A flood consists of batches of at least this many deliveries, or with a backlog, without a pause.
constexpr std::uint32_t kFloodBatchMin = 32;
constexpr std::uint32_t kFloodMax = 1 << 30;

// The upper half of a handle is a serial number that is never reused, the lower half the consumer's index in entries_.
ConsumerHandle make_handle(std::uint32_t serial, std::size_t index) {
  return ConsumerHandle(std::uint64_t{serial} << 32 | index);
}
std::uint32_t serial_of(ConsumerHandle handle) { return static_cast<std::uint32_t>(handle.value >> 32); }
std::uint32_t entry_index(ConsumerHandle handle) { return static_cast<std::uint32_t>(handle.value); }

}  // namespace

bool Consumers::can_add(bool exclusive) const {
  if (exclusive_) return false;
  return !exclusive || (size_ == 0 && !single_active_);
}

ConsumerHandle Consumers::add(const Consume& consume, bool starts_slowly) {
  WARREN_CHECK(can_add(consume.exclusive), "a consumer is added only if can_add() allows it");
  std::size_t index = entries_.size();
  if (free_entries_.empty()) {
    entries_.emplace_back();
  } else {
    index = free_entries_.back();
    free_entries_.pop_back();
  }
  QueueConsumer& consumer = entries_[index];
  consumer = QueueConsumer{consume.session, consume.channel, consume.consumer, make_handle(++last_serial_, index)};
  consumer.identity = consumer_identity(consume.session, consume.channel, consume.tag);
  consumer.window_bytes = limits::kConsumerWindowBytes;
  consumer.priority = consume.priority;
  // Deliveries without acks are never unacked, so the prefetch limit does not apply.
  consumer.unacked_max = consume.no_ack || consume.prefetch == 0 ? kNoMaximum : consume.prefetch;
  if (starts_slowly) consumer.first_deliveries = limits::kFirstDeliveriesMax;
  consumer.no_ack = consume.no_ack;
  consumer.exclusive = consume.exclusive;
  consumer.paused = consume.paused;
  ++size_;
  ++group_of(consume.priority).members;
  if (consume.exclusive) exclusive_ = consumer.handle;
  if (single_active_ && !active_ && !is_chosen_outside_) active_ = consumer.handle;
  make_eligible(consumer);
  return consumer.handle;
}

bool Consumers::erase(const Cancel& cancel) {
  const std::size_t before = size_;
  if (cancel.handle) {
    QueueConsumer* consumer = find(cancel.handle);
    if (consumer != nullptr && consumer->session == cancel.session) remove(*consumer);
  } else {
    // A session subscribes again after each loss of the link, so several requests may have been on their way.
    while (const QueueConsumer* named = find(cancel.session, cancel.channel, cancel.consumer))
      remove(*find(named->handle));
  }
  return size_ < before;
}

bool Consumers::remove_node(NodeId node) {
  std::vector<ConsumerHandle> handles;
  for_each([&](const QueueConsumer& consumer) {
    if (consumer.session.node == node) handles.push_back(consumer.handle);
  });
  for (const ConsumerHandle handle : handles) remove(*find(handle));
  return !handles.empty();
}

void Consumers::remove(QueueConsumer& consumer) {
  const QueueConsumer left = std::exchange(consumer, {});
  free_entries_.push_back(entry_index(left.handle));
  --size_;
  leave_group(left);
  if (exclusive_ == left.handle) exclusive_ = {};
  if (active_ == left.handle) {
    if (is_chosen_outside_)
      active_ = {};
    else
      elect_active();
  }
  if (size_ == 0) {
    entries_ = std::vector<QueueConsumer>();
    free_entries_ = std::vector<std::uint32_t>();
  }
}

QueueConsumer* Consumers::next(DeferredConsumers* deferred, QueueId queue) {
  for (; first_group_ < groups_.size(); ++first_group_) {
    Ring<ConsumerHandle>& line = groups_[first_group_].line;
    while (!line.empty()) {
      QueueConsumer* consumer = find(line.front());
      if (consumer != nullptr) {
        if (consumer->can_receive()) {
          if (deferred == nullptr || !deferred->defer(consumer->session, {queue, consumer->handle})) return consumer;
          consumer->is_deferred = true;
        }
        consumer->is_in_line = false;
      }
      line.pop_front();
    }
  }
  return nullptr;
}

void Consumers::on_delivered(QueueConsumer& consumer, const Message& message, WindowReserve* reserve,
                             bool is_mirrored) {
  Ring<ConsumerHandle>& line = groups_[first_group_].line;
  WARREN_CHECK(line.front() == consumer.handle, "a delivery goes to the consumer whose turn it is");
  consumer.on_delivered(message, reserve, is_mirrored);
  ++in_batch_;
  if (!consumer.can_receive()) {
    consumer.is_in_line = false;
    line.pop_front();
    in_run_ = 0;
  } else if (line.size() > 1 && ++in_run_ >= run_) {
    line.push_back(line.pop_front());
    in_run_ = 0;
  }
}

void Consumers::end_batch(Instant now, bool has_backlog) {
  const std::uint32_t delivered = std::exchange(in_batch_, 0);
  if (size_ < kRunConsumersMin) {
    run_ = 1;
    return;
  }
  if (now - flood_seen_at_ > kFloodPause_ms) flood_ = 0;
  if (delivered >= kFloodBatchMin || has_backlog) {
    flood_ = std::min(flood_ + delivered, kFloodMax);
    flood_seen_at_ = now;
  }
  run_ = static_cast<std::uint8_t>(std::clamp<std::size_t>(flood_ / (kRunsPerShareMin * size_), 1, kRunMax));
}

void Consumers::on_acked(ConsumerHandle handle) {
  QueueConsumer* consumer = find(handle);
  if (consumer == nullptr) return;
  WARREN_CHECK(consumer->unacked > 0, "an ack belongs to an unacked message of the consumer");
  --consumer->unacked;
  make_eligible(*consumer);
}

void Consumers::add_window(ConsumerHandle handle, std::int64_t bytes) {
  QueueConsumer* consumer = find(handle);
  if (consumer == nullptr) return;
  consumer->add_window(bytes);
  make_eligible(*consumer);
}

const QueueConsumer* Consumers::pause(ConsumerHandle handle, bool paused) {
  QueueConsumer* consumer = find(handle);
  if (consumer == nullptr) return nullptr;
  consumer->paused = paused;
  make_eligible(*consumer);
  return consumer;
}

bool Consumers::can_receive() const {
  return std::ranges::any_of(entries_, [this](const QueueConsumer& consumer) {
    return consumer.handle && consumer.can_receive() && (!single_active_ || active_ == consumer.handle);
  });
}

std::size_t Consumers::count_waiting() const {
  return static_cast<std::size_t>(std::ranges::count_if(entries_, [this](const QueueConsumer& consumer) {
    return consumer.handle && consumer.priority >= 0 && consumer.can_receive() &&
           (!single_active_ || active_ == consumer.handle);
  }));
}

const QueueConsumer* Consumers::active() const {
  return single_active_ && active_ ? &entries_[entry_index(active_)] : nullptr;
}

QueueConsumer* Consumers::find(ConsumerHandle handle) {
  const std::size_t index = entry_index(handle);
  if (!handle || index >= entries_.size() || entries_[index].handle != handle) return nullptr;
  return &entries_[index];
}

const QueueConsumer* Consumers::find(const SessionRef& session, ChannelRef channel, ConsumerId id) const {
  for (const QueueConsumer& consumer : entries_)
    if (consumer.handle && consumer.id == id && consumer.channel == channel && consumer.session == session)
      return &consumer;
  return nullptr;
}

void Consumers::set_chosen_outside(bool on) {
  if (std::exchange(is_chosen_outside_, on) == on) return;
  single_active_ = on;
  active_ = {};
  clear_lines();
  for (QueueConsumer& consumer : entries_)
    if (consumer.handle) make_eligible(consumer);
}

void Consumers::activate(ConsumerHandle handle) {
  clear_lines();
  active_ = handle;
  make_eligible(*find(handle));
}

bool Consumers::yield_to_priority() {
  const QueueConsumer* present = active();
  if (present == nullptr || is_chosen_outside_ || present->priority == groups_.front().priority) return true;
  if (present->unacked != 0) return false;
  clear_lines();
  elect_active();
  return true;
}

void Consumers::on_reclaimed(ConsumerHandle handle, std::uint32_t messages) {
  find(handle)->unacked += messages;
  if (single_active_ && !is_chosen_outside_) activate(handle);
}

void Consumers::clear_lines() {
  for (PriorityGroup& group : groups_)
    while (!group.line.empty())
      if (QueueConsumer* consumer = find(group.line.pop_front())) consumer->is_in_line = false;
}

Consumers::PriorityGroup& Consumers::group_of(std::int32_t priority) {
  const auto comes_before = [](const PriorityGroup& round, std::int32_t wanted) { return round.priority > wanted; };
  auto at = std::lower_bound(groups_.begin(), groups_.end(), priority, comes_before);
  if (at == groups_.end() || at->priority != priority) {
    at = groups_.insert(at, PriorityGroup{});
    at->priority = priority;
    first_group_ = 0;
  }
  return *at;
}

void Consumers::make_eligible(QueueConsumer& consumer) {
  if (consumer.is_in_line || !consumer.can_receive() || (single_active_ && active_ != consumer.handle)) return;
  PriorityGroup& round = group_of(consumer.priority);
  round.line.push_back(consumer.handle);
  consumer.is_in_line = true;
  first_group_ = std::min(first_group_, static_cast<std::size_t>(&round - groups_.data()));
}

void Consumers::leave_group(const QueueConsumer& consumer) {
  PriorityGroup& round = group_of(consumer.priority);
  if (--round.members == 0) {
    groups_.erase(groups_.begin() + (&round - groups_.data()));
    first_group_ = 0;
    return;
  }
  // Handles of removed consumers stay in line until their turn comes. Remove them here if there are too many.
  if (round.line.size() <= std::size_t{2} * round.members + 8) return;
  for (std::size_t left = round.line.size(); left > 0; --left) {
    const ConsumerHandle handle = round.line.pop_front();
    if (find(handle) != nullptr) round.line.push_back(handle);
  }
}

void Consumers::elect_active() {
  QueueConsumer* best = nullptr;
  for (QueueConsumer& consumer : entries_) {
    if (!consumer.handle) continue;
    const bool better = best == nullptr || consumer.priority > best->priority ||
                        (consumer.priority == best->priority && serial_of(consumer.handle) < serial_of(best->handle));
    if (better) best = &consumer;
  }
  active_ = best == nullptr ? ConsumerHandle{} : best->handle;
  if (best != nullptr) make_eligible(*best);
}

}  // namespace warren::broker
