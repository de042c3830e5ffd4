#include "shard/queues/order_barriers.hpp"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

namespace warren::shard {
namespace {

// Far more than a message needs for two hops, and less than clients wait.
constexpr Instant kBarrierTimeout_ms = 2000;
// Longer than an owner waits for a slow mirror.
constexpr Instant kForwardedTimeout_ms = 6000;

std::size_t bytes_of(const broker::AddressedCommand& addressed) {
  const auto* enqueue = std::get_if<broker::Enqueue>(&addressed.command);
  return enqueue == nullptr ? 0 : broker::delivery_window_bytes(*enqueue->message);
}

}  // namespace

std::optional<ShardAddress> OrderBarriers::start(const QueueRef& queue, std::optional<ShardAddress> route,
                                                 Instant now) {
  const auto existing = barriers_.find(queue.id);
  // Earlier commands are where the first Inspect is, so the new one takes the same route.
  if (existing != barriers_.end()) {
    existing->second.queue = queue;
    return existing->second.old_route;
  }
  if (barriers_.empty()) first_deadline_ms_ = now + kBarrierTimeout_ms;
  if (route) barriers_.emplace(queue.id, Barrier{queue, *route, now + kBarrierTimeout_ms});
  return route;
}

std::optional<ShardAddress> OrderBarriers::start(const broker::OwnerChanged& move, const broker::Catalog& catalog,
                                                 const ShardSender& sender, Instant now) {
  const broker::QueueDefinition* queue = catalog.queue(move.queue);
  if (queue == nullptr) return std::nullopt;
  if (move.from != move.to) on_owner_change(move.to, now);
  const ShardAddress former = sender.address_of(*queue, move.from);
  const bool by_former = move.from != move.to && catalog.node_running(move.from) && !sender.is_local(former);
  const std::optional<ShardAddress> route = start(queue->ref, by_former ? std::optional(former) : std::nullopt, now);
  return route && catalog.node_running(route->node) ? route : std::nullopt;
}

bool OrderBarriers::hold(broker::AddressedCommand& addressed) {
  const auto barrier = barriers_.find(addressed.to.id);
  if (barrier == barriers_.end()) return false;
  held_bytes_ += bytes_of(addressed);
  barrier->second.held.push_back(std::move(addressed));
  return true;
}

void OrderBarriers::on_reply(const broker::QueueEvent& event) {
  const auto* counted = std::get_if<broker::InspectReply>(&event);
  if (counted == nullptr) return;
  // The reply to an Inspect of a former epoch is not the last one: that Inspect may have taken another route.
  const auto barrier = barriers_.find(counted->queue.id);
  if (barrier != barriers_.end() && (counted->gone || barrier->second.queue == counted->queue)) finish(barrier);
}

void OrderBarriers::on_peer_reset(NodeId node) {
  for (auto barrier = barriers_.begin(); barrier != barriers_.end();) {
    const auto one = barrier++;
    if (one->second.old_route.node == node) finish(one);
  }
}

void OrderBarriers::expire(Instant now) {
  if (now < first_deadline_ms_) return;
  first_deadline_ms_ = kNever;
  for (auto barrier = barriers_.begin(); barrier != barriers_.end();) {
    const auto one = barrier++;
    if (one->second.deadline_ms <= now)
      finish(one);
    else
      first_deadline_ms_ = std::min(first_deadline_ms_, one->second.deadline_ms);
  }
}

void OrderBarriers::on_owner_change(NodeId owner, Instant now) {
  forwarding_until_[owner] = now + kForwardedTimeout_ms;
}

std::vector<NodeId> OrderBarriers::take_expired_owners(Instant now) {
  std::vector<NodeId> overdue;
  std::erase_if(forwarding_until_, [&](const auto& one) {
    if (one.second > now) return false;
    overdue.push_back(one.first);
    return true;
  });
  return overdue;
}

Instant OrderBarriers::deadline() const {
  Instant first = barriers_.empty() ? kNever : first_deadline_ms_;
  for (const auto& [owner, until] : forwarding_until_) first = std::min(first, until);
  return first;
}

void OrderBarriers::finish(std::map<QueueId, Barrier>::iterator barrier) {
  for (broker::AddressedCommand& addressed : barrier->second.held) {
    held_bytes_ -= bytes_of(addressed);
    released_.push_back(std::move(addressed));
  }
  barriers_.erase(barrier);
}

std::vector<broker::AddressedCommand> OrderBarriers::take_released() { return std::exchange(released_, {}); }

}  // namespace warren::shard
