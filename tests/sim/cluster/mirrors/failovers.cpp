// The scenario `failovers`, and its checks.
#include <algorithm>
#include <utility>

#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr Instant kDefaultPublishTimeout_ms = 10'000;
constexpr Micros kFailoverDelayMax = 20 * kMilli;
constexpr Micros kKillWithin = 15 * kMilli;
constexpr Micros kOwnerAwayMax = 1500 * kMilli;
// The kill has happened by then, and shows that the cluster is not complete.
constexpr Micros kNextFailoverAfter = 100 * kMilli;

}  // namespace

void World::plan_failovers() {
  timeouts_.publish_ms = kDefaultPublishTimeout_ms;
  checks_.set_timeouts(timeouts_);
  network_.set_delays(1 + random(kFailoverDelayMax), 0);
  // A mirror that must apply its catch-up in parts forgets which publishes it has, so a second failover nacks them.
  storage_plan_.ceilings.deferred_bytes = shard::Thresholds().deferred_bytes;
  mirrors_.expect_unnoticed_failovers();
}

// Whether the queues that are always mirrored are in sync on every node that can have them.
bool World::is_fully_mirrored() const {
  const broker::Catalog& catalog = leader()->shard->catalog();
  const auto replicas = static_cast<std::size_t>(std::ranges::count_if(
      members_, [](const auto& member) { return member->identity.kind != broker::NodeKind::witness; }));
  bool is_complete = replicas > 1 && catalog.node_count() == members_.size();
  catalog.for_each_queue(catalog.find_vhost("/")->id, [&](const broker::QueueDefinition& queue) {
    is_complete &= !queue.name.starts_with('m') || queue.in_sync.size() + 1 == replicas;
  });
  return is_complete;
}

void World::kill_owner(const Trigger& trigger) {
  const std::vector<NodeId> holders = mirrors_.holders(trigger.entity);
  const bool is_second = trigger.kind == Trigger::Kind::owner_changed && target_ && target_->entity == trigger.entity;
  if (is_second) target_.reset();
  if (holders.size() < 2) return;
  std::string why;
  if (!is_second && (trigger.kind != Trigger::Kind::published || sim_.now < next_fault_at_ || !mirror_rng_.one_in(3) ||
                     !has_converged(&why) || !is_fully_mirrored()))
    return;
  ++checks_.counts[is_second ? "second failovers in a row" : "failovers"];
  next_fault_at_ = sim_.now + kNextFailoverAfter;
  constexpr std::size_t kNodesForTwoFailures = 5;
  target_.reset();
  if (!is_second && members_.size() >= kNodesForTwoFailures && !mirror_rng_.one_in(4))
    target_ = {trigger.entity, holders.front(), {}, 0, sim_.now + kOwnerAwayMax};
  publish_while_moving(trigger.entity);
  // A ram node that loses power loses its vote, too.
  const Member* owner = running(holders.front());
  const bool is_unresponsive = owner != nullptr && owner->disc() && mirror_rng_.one_in(4);
  crash_later(holders.front(), is_unresponsive ? CrashKind::power : CrashKind::process,
              random(is_second ? 4 * kKillWithin : kKillWithin), 1 + random(kOwnerAwayMax));
}

void MirrorChecks::nacked(std::size_t number) {
  if (protected_.contains(number))
    sim_.fail("a failover causes no nack", "message {} of {}", number,
              checks_.entities()[checks_.publishes()[number].queue].name);
}

// Each copy is first delivered without the flag.
void MirrorChecks::check_one_copy(std::size_t number, bool redelivered) {
  const auto found = protected_.find(number);
  if (found != protected_.end() && !redelivered && std::exchange(found->second, true))
    sim_.fail("a failover causes no second copy", "message {} of {}", number,
              checks_.entities()[checks_.publishes()[number].queue].name);
}

}  // namespace warren::sim::multi_node
