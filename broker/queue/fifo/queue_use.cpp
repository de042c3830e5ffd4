#include "broker/queue/fifo/queue_use.hpp"

#include <algorithm>
#include <utility>

#include "base/check.hpp"
#include "broker/queue/move_timeouts.hpp"

namespace warren::broker {

QueueUse::Presence* QueueUse::find(NodeId node) {
  const auto found = std::ranges::find(nodes_, node);
  return found == nodes_.end() ? nullptr : &presence_[static_cast<std::size_t>(found - nodes_.begin())];
}

QueueUse::Presence& QueueUse::find_or_add(NodeId node) {
  has_had_consumers_ = true;
  not_before_ = 0;
  if (Presence* known = find(node)) return *known;
  nodes_.push_back(node);
  return presence_.emplace_back();
}

void QueueUse::erase(const Presence& presence) {
  const std::ptrdiff_t index = &presence - presence_.data();
  nodes_.erase(nodes_.begin() + index);
  presence_.erase(presence_.begin() + index);
}

void QueueUse::add_consumer(NodeId node) {
  Presence& presence = find_or_add(node);
  presence = {.consumers = presence.consumers + 1};
}

void QueueUse::remove_consumers(NodeId node, std::size_t count) {
  Presence* presence = find(node);
  WARREN_CHECK(presence != nullptr && presence->consumers >= count, "every consumer is counted for its node");
  presence->consumers -= count;
  if (presence->consumers == 0) erase(*presence);
}

void QueueUse::await(NodeId node, Instant now) {
  find_or_add(node) = {.consumers = 0, .check_at = now + timeouts::kAwaitConsumers_ms, .was_away = true};
}

bool QueueUse::on_node_down(NodeId node, bool has_ended, Instant now) {
  const Presence* presence = find(node);
  if (presence == nullptr) return false;
  if (has_ended)
    erase(*presence);
  else
    await(node, now);
  return true;
}

bool QueueUse::on_node_ended(NodeId node) {
  const Presence* presence = find(node);
  // The end of a process may be reported when the next one has consumers already.
  if (presence == nullptr || presence->consumers != 0) return false;
  erase(*presence);
  return true;
}

bool QueueUse::check_awaited(std::span<const NodeId> away_nodes, Instant now) {
  const std::size_t before = nodes_.size();
  for (std::size_t index = before; index-- > 0;) {
    Presence& presence = presence_[index];
    if (presence.check_at > now) continue;
    const bool is_away = contains(away_nodes, nodes_[index]);
    presence.check_at = now + timeouts::kAwaitConsumers_ms;
    if (!std::exchange(presence.was_away, is_away) && !is_away) erase(presence);
  }
  return nodes_.size() != before;
}

Instant QueueUse::next_check() const {
  Instant next = kNever;
  for (const Presence& presence : presence_) next = std::min(next, presence.check_at);
  return next;
}

void QueueUse::on_declared() {
  const bool was_leaving = std::exchange(is_put_off_, false) || not_before_ != 0 || !nodes_.empty();
  const auto has_consumers = [](const Presence& presence) { return presence.consumers != 0; };
  if (was_leaving && std::ranges::none_of(presence_, has_consumers)) has_had_consumers_ = false;
}

Instant QueueUse::deletion_due(Instant unused_from) const {
  return nodes_.empty() ? std::max(unused_from, not_before_) : kNever;
}

}  // namespace warren::broker
