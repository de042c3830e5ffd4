#include "shard/routing/order_barriers.hpp"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

#include "broker/queue/move_timeouts.hpp"

namespace warren::shard {
namespace {

// Whether the command is a publish, or must find the earlier publishes in the queue. The others concern consumers.
bool follows_publishes(const broker::AddressedCommand& addressed) {
  using namespace broker;
  const QueueCommand& command = addressed.command;
  return std::holds_alternative<Enqueue>(command) || std::holds_alternative<RoutesFlushed>(command) ||
         std::holds_alternative<Get>(command) || std::holds_alternative<Inspect>(command) ||
         std::holds_alternative<Purge>(command) || std::holds_alternative<Delete>(command);
}

std::size_t bytes_of(const broker::AddressedCommand& addressed) {
  const auto* enqueue = std::get_if<broker::Enqueue>(&addressed.command);
  return enqueue == nullptr ? 0 : broker::waiting_publish_bytes(*enqueue->message);
}

}  // namespace

std::optional<ShardAddress> OrderBarriers::start(const QueueRef& queue, NodeId owner, std::optional<ShardAddress> route,
                                                 bool has_publishes, Instant now) {
  const auto existing = barriers_.find(queue.id);
  // Earlier commands are where the first Barrier is, so the new one takes the same route.
  if (existing != barriers_.end()) {
    // The former owner sends it straight to the newest one, past the publishes that are on their way to the one
    // between.
    if (existing->second.owner != owner) abandon(existing->second);
    existing->second.queue = queue;
    existing->second.owner = owner;
    return existing->second.old_route;
  }
  if (barriers_.empty()) first_deadline_ms_ = now + broker::timeouts::kBarrier_ms;
  if (route)
    barriers_.emplace(queue.id, Hold{queue, *route, owner, has_publishes, now + broker::timeouts::kBarrier_ms});
  return route;
}

std::optional<ShardAddress> OrderBarriers::start(const broker::OwnerChanged& move, const broker::Catalog& catalog,
                                                 const ShardSender& sender, bool has_publishes, Instant now) {
  const broker::QueueDefinition* queue = catalog.queue(move.queue);
  if (queue == nullptr) return std::nullopt;
  if (move.from != move.to && has_publishes) on_owner_change(move.to, now);
  const ShardAddress former = sender.address_of(*queue, move.from);
  // A node that waits for a failed disk may answer nothing. Its queues have moved without it, and it forwards no
  // publish of another node's client: those are numbered, and their sender repeats them.
  const bool answers =
      catalog.node_reachable(move.from) &&
      (move.from == sender.node() || catalog.node(move.from)->health != broker::NodeHealth::failed_disk);
  const bool by_former = move.from != move.to && answers && !sender.is_local(former);
  return start(queue->ref, move.to, by_former ? std::optional(former) : std::nullopt, has_publishes, now);
}

bool OrderBarriers::hold(broker::AddressedCommand& addressed) {
  const auto barrier = barriers_.find(addressed.to.id);
  if (barrier == barriers_.end() || (barrier->second.timeouts != 0 && !follows_publishes(addressed))) return false;
  held_bytes_ += bytes_of(addressed);
  barrier->second.held.push_back(std::move(addressed));
  return true;
}

void OrderBarriers::on_reply(const broker::BarrierPassed& reply, bool exists) {
  // The reply to a Barrier of a former epoch is not the last one: that Barrier may have taken another route.
  const auto barrier = barriers_.find(reply.queue.id);
  const bool has_passed = reply.status == broker::RequestStatus::processed;
  if (barrier == barriers_.end() || (has_passed && barrier->second.queue != reply.queue)) return;
  // The former owner has answered, because it cannot reach the new one. Its earlier publishes may still arrive.
  if (!has_passed && exists) abandon(barrier->second);
  finish(barrier);
}

void OrderBarriers::on_peer_reset(NodeId node) {
  for (auto barrier = barriers_.begin(); barrier != barriers_.end();) {
    const auto one = barrier++;
    if (one->second.old_route.node == node) finish(one);
  }
}

void OrderBarriers::on_peer_absent(NodeId node) {
  for (auto barrier = barriers_.begin(); barrier != barriers_.end();) {
    const auto one = barrier++;
    if (one->second.old_route.node == node && !one->second.has_publishes) finish(one);
  }
}

std::vector<OrderBarriers::Probe> OrderBarriers::expire(Instant now) {
  std::vector<Probe> probes;
  if (now < first_deadline_ms_) return probes;
  first_deadline_ms_ = kNever;
  for (auto next = barriers_.begin(); next != barriers_.end();) {
    const auto one = next++;
    Hold& barrier = one->second;
    if (barrier.deadline_ms <= now) {
      if (++barrier.timeouts * broker::timeouts::kBarrier_ms >= wait_limit_ms_ || !barrier.has_publishes) {
        abandon(barrier);
        finish(one);
        continue;
      }
      release_consumers(barrier);
      probes.push_back({barrier.queue, barrier.old_route});
      barrier.deadline_ms += broker::timeouts::kBarrier_ms;
    }
    first_deadline_ms_ = std::min(first_deadline_ms_, barrier.deadline_ms);
  }
  return probes;
}

// Consumers must not wait long: the new owner would take them for gone.
void OrderBarriers::release_consumers(Hold& barrier) {
  for (broker::AddressedCommand& addressed : std::exchange(barrier.held, {}))
    (follows_publishes(addressed) ? barrier.held : released_).push_back(std::move(addressed));
}

void OrderBarriers::on_owner_change(NodeId owner, Instant now) { forwarding_until_[owner] = now + wait_limit_ms_; }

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

void OrderBarriers::finish(std::map<QueueId, Hold>::iterator barrier) {
  for (broker::AddressedCommand& addressed : barrier->second.held) {
    held_bytes_ -= bytes_of(addressed);
    released_.push_back(std::move(addressed));
  }
  if (barrier->second.has_publishes) resendable_.push_back(barrier->first);
  barriers_.erase(barrier);
}

std::vector<broker::AddressedCommand> OrderBarriers::take_released() { return std::exchange(released_, {}); }

}  // namespace warren::shard
