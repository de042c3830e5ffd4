// Scenarios: prepare a fault, wait for its trigger, then cause the next fault.
#include "tests/sim/cluster/mirrors/scenario.hpp"

#include <algorithm>
#include <array>

#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr Micros kSlowDisk = 500 * kMilli;
constexpr Micros kScenarioFaultEach = 600 * kMilli;
constexpr Micros kScenarioPatience = 1500 * kMilli;
constexpr Micros kLastBack = 250 * kMilli;
constexpr Micros kHoldersAway = 2 * kSecond;
constexpr Micros kScenarioMissed = 700 * kMilli;
// Too short for the node to count as down.
constexpr Micros kLateJoin = 350 * kMilli;
constexpr Micros kBatchDelay = 150 * kMilli;
// Long enough for both nodes to force a recovery.
constexpr Micros kApart = 1200 * kMilli;

}  // namespace

void World::choose_scenario() {
  static constexpr std::array<Scenario, 8> kScenarios{Scenario::none,       Scenario::none,      Scenario::none,
                                                      Scenario::slow_disk,  Scenario::slow_disk, Scenario::late_joiner,
                                                      Scenario::stale_join, Scenario::split};
  scenario_ = kScenarios[mirror_rng_.below(kScenarios.size())];
}

void World::advance_scenario(const Trigger& trigger) {
  using Kind = Trigger::Kind;
  if (scenario_ == Scenario::split || scenario_ == Scenario::restarts) return;
  if (scenario_ == Scenario::failovers) return kill_owner(trigger);
  if (target_ && sim_.now > target_->until) release_target();
  if (!target_) return choose_target(trigger);
  if (target_->entity != trigger.entity) return;
  if (scenario_ == Scenario::slow_disk) {
    if (trigger.kind == Kind::confirmed && trigger.publish >= target_->publish) lose_power_everywhere();
    return;
  }
  if (trigger.node != target_->node) return;
  if (trigger.kind == Kind::proposed) disconnect_joiner();
  if (trigger.kind == Kind::joined) leave_joiner_alone();
}

void World::choose_target(const Trigger& trigger) {
  using Kind = Trigger::Kind;
  const std::vector<NodeId> holders = mirrors_.holders(trigger.entity);
  if (holders.empty() || sim_.now < next_fault_at_) return;
  const ScenarioTarget target{trigger.entity, holders.front(), trigger.node, trigger.publish,
                              sim_.now + kScenarioPatience};
  const bool of_disks = scenario_ == Scenario::slow_disk;
  if (trigger.kind != (of_disks ? Kind::published : Kind::catching_up) || (of_disks && !mirror_rng_.one_in(3))) return;
  if (of_disks) return slow_down_disk(target, holders);
  const Member* owner = running(target.owner);
  const Member* mirror = running(target.node);
  const Member* first = leader();
  if (owner == nullptr || mirror == nullptr || first == nullptr) return;
  if (scenario_ == Scenario::late_joiner) {
    network_.delay_batches(owner->index, mirror->index, static_cast<Micros>(mirror_rng_.below(kBatchDelay)));
  } else {
    if (first == owner || first == mirror) return;
    network_.slow_down_one_way(owner->index, first->index, kLateJoin);
  }
  target_ = target;
}

// Chooses the owner or a mirror.
void World::slow_down_disk(ScenarioTarget target, const std::vector<NodeId>& holders) {
  target.node = holders[mirror_rng_.below(holders.size())];
  Member* slow = running(target.node);
  Member* owner = running(target.owner);
  if (slow == nullptr || owner == nullptr || checks_.publishes()[target.publish].transient) return;
  DiskSettings settings = slow->storage->disk().settings();
  settings.latency_max = kSlowDisk;
  slow->storage->disk().set(settings);
  sim_.log("the disk of {} is slow", slow->identity.name);
  if (slow != owner && mirror_rng_.one_in(2)) target.had = mirrors_.messages_at(target.entity, target.node);
  target_ = target;
}

// Resets the stream between owner and mirror when the mirror has received the message. The new stream starts from the
// mirror's positions, although its WAL does not have the message yet.
void World::reset_stream_after_message() {
  if (!target_ || !target_->had || mirrors_.messages_at(target_->entity, target_->node) <= *target_->had) return;
  target_->had.reset();
  if (Member* owner = running(target_->owner)) reset_connection(*owner, target_->node);
}

void World::lose_power_everywhere() {
  const NodeId last = target_->node;
  release_target();
  for (const auto& member : members_)
    crash_later(member->identity.self, CrashKind::power, 0,
                member->identity.self == last ? kLastBack + static_cast<Micros>(mirror_rng_.below(kLastBack))
                                              : 1 + static_cast<Micros>(mirror_rng_.below(20 * kMilli)));
}

// The mirror is proposed for the in-sync set, and gets nothing more from its owner.
void World::disconnect_joiner() {
  Member* owner = running(target_->owner);
  Member* mirror = running(target_->node);
  if (owner == nullptr || mirror == nullptr) return;
  network_.cut_both(owner->index, mirror->index);
  sim_.log("{} is proposed for the in-sync set, and cut off from {}", mirror->identity.name, owner->identity.name);
  if (scenario_ == Scenario::stale_join)
    crash_later(target_->node, mirror_rng_.one_in(2) ? CrashKind::power : CrashKind::process, 0, 1);
}

void World::leave_joiner_alone() {
  const ScenarioTarget target = *target_;
  release_target();
  for (const NodeId node : mirrors_.holders(target.entity))
    if (node != target.node)
      crash_later(node, CrashKind::process, 0, kScenarioMissed + static_cast<Micros>(mirror_rng_.below(kHoldersAway)));
}

void World::release_target() {
  const ScenarioTarget target = *std::exchange(target_, {});
  next_fault_at_ = sim_.now + static_cast<Micros>(mirror_rng_.below(kScenarioFaultEach));
  const Member* owner = running(target.owner);
  Member* node = running(target.node);
  if (node != nullptr && scenario_ == Scenario::slow_disk) node->storage->disk().set(storage_plan_.disk);
  if (owner == nullptr || node == nullptr) return;
  network_.restore(owner->index, node->index);
  network_.delay_batches(owner->index, node->index, 0);
  for (const auto& member : members_) network_.slow_down_one_way(owner->index, member->index, 0);
}

// Separates the nodes for long enough that both force a recovery.
void World::split_in_two() {
  if (!network_.is_connected()) return;
  ++checks_.counts["splits in two"];
  sim_.log("the link between the two nodes is cut");
  network_.cut_both(0, 1);
  schedule(kApart + timeouts_.detection_delay() + static_cast<Micros>(mirror_rng_.below(kApart)), 0, HealNetwork{});
}

}  // namespace warren::sim::multi_node
