#include "cluster/raft/outbox.hpp"

#include <algorithm>
#include <utility>

#include "base/check.hpp"
#include "cluster/raft/limits.hpp"

namespace warren::raft {

std::uint64_t Outbox::end_step(bool persists, Index last) {
  if (persists) pending_writes_.push_back({++last_write_, last});
  for (OutboundMessage& message : step_messages_) held_messages_.push_back({last_write_, std::move(message)});
  step_messages_.clear();
  // Raft tolerates lost messages. If the disk is stuck for long, drop the oldest ones to bound the memory.
  while (held_messages_.size() > limits::kHeldResponsesMax) held_messages_.pop_front();
  return last_write_;
}

void Outbox::on_persisted(std::uint64_t sequence) {
  WARREN_CHECK(sequence <= last_write_, "only requested writes are confirmed");
  last_durable_write_ = std::max(last_durable_write_, sequence);
  while (!pending_writes_.empty() && pending_writes_.front().sequence <= last_durable_write_) {
    durable_index_ = std::max(durable_index_, pending_writes_.front().last);
    pending_writes_.pop_front();
  }
}

bool Outbox::take(OutboundMessage& message) {
  if (held_messages_.empty() || held_messages_.front().sequence > last_durable_write_) return false;
  message = std::move(held_messages_.front().message);
  held_messages_.pop_front();
  return true;
}

void Outbox::on_truncated(Index index) {
  durable_index_ = std::min(durable_index_, index);
  for (PendingWrite& pending : pending_writes_) pending.last = std::min(pending.last, index);
}

}  // namespace warren::raft
