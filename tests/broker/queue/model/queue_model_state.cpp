// The state of the model, and its comparison with the queue.
#include <algorithm>

#include "tests/broker/queue/model/queue_model.hpp"

namespace warren::broker::testing {

std::string QueueModel::compare(const FifoQueue& queue) const {
  const QueueStats stats = queue.stats();
  if (stats.ready != ready_.size()) return "other count of ready messages";
  if (stats.unacked != unacked_.size()) return "other count of unacked messages";
  if (stats.consumers != consumers_.size()) return "other count of consumers";
  if (stats.ready_body_bytes != ready_bytes()) return "other bytes";
  if (queue.next_deadline() != next_deadline()) return "other deadline";
  if (!allows_delays_ && !pending_gets_.empty()) return "a get waits without need";
  if (!allows_delays_ && !has_requeued_ && !ready_.empty() && has_ready_consumer())
    return "a message and a consumer wait side by side";
  return "";
}

Instant QueueModel::next_deadline() const {
  Instant first = kNever;
  std::set<int> seen;
  for (const auto& [place, message] : ready_)
    if (seen.insert(place.first).second) first = std::min(first, message.deadline);
  return std::min(first, deletion_due());
}

Instant QueueModel::deletion_due() const {
  if (!consumers_.empty()) return kNever;
  if (settings_.auto_delete && has_had_consumers_) return asks_again_at_;
  return settings_.expires_ms ? std::max(asks_again_at_, last_used_at_ + *settings_.expires_ms) : kNever;
}

QueueModel::ReadyKey QueueModel::ready_key(Position position, const Message& message) const {
  if (!settings_.max_priority) return {0, position};
  return {-std::min<int>(message.traits().priority, std::max<int>(*settings_.max_priority, 1)), position};
}

bool QueueModel::can_receive(const ModelConsumer& consumer) const {
  const Consume& consume = consumer.consume;
  if (settings_.single_active_consumer && consume.consumer.value != active_consumer_) return false;
  if (consume.paused || consumer.window <= 0) return false;
  return consume.no_ack || consume.prefetch == 0 || consumer.unacked < consume.prefetch;
}

bool QueueModel::has_ready_consumer() const {
  return std::any_of(consumers_.begin(), consumers_.end(), [&](const auto& one) { return can_receive(one.second); });
}

std::string QueueModel::check_durable_events(const std::vector<AddressedEvent>& events) {
  RejectedPublishes none;
  start_check(now_, events, none);
  if (take_confirms(events) != std::exchange(durable_confirms_, {})) set_error("other confirms of what is durable");
  return finish_check();
}

std::string QueueModel::check_removed(Priority priority, std::span<const Removal> removals, Instant now,
                                      const std::vector<AddressedEvent>& events, RejectedPublishes& rejected) {
  start_check(now, events, rejected);
  for (const Removal& removal : removals) ready_.erase({-priority, removal.position});
  deliver_ready();
  return finish_check();
}

}  // namespace warren::broker::testing
