// The faults of a swarm that end in a new generation of the Raft log: long splits, reboots, force_boot and restores.
#include <algorithm>

#include "cluster/membership/membership_view.hpp"
#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

// Longer than net_ticktime, after which a node that is cut off counts as ended.
constexpr Micros kLongSplitMin = 65 * kSecond;
constexpr Micros kLongSplitMax = 130 * kSecond;
constexpr Micros kShortSplitMax = 6 * kSecond;
// Clients keep their usual pace for this time after a split begins, and again before it ends.
constexpr Micros kRecoveryTakes = 4 * kSecond;
constexpr Micros kNodeAwayMax = 4 * kSecond;
// Each of these faults makes a run longer.
constexpr int kLongFaultsMax = 3;

}  // namespace

// Cuts one node off from all others, and returns when the network heals.
Micros SwarmWork::cut_off(const Member& member, Micros duration) {
  world_.sim_.log("{} is cut off for {} ms", member.identity.name, duration / kMilli);
  for (const auto& other : world_.members_)
    if (other.get() != &member) world_.network_.cut_both(member.index, other->index);
  const Micros ends_at = world_.sim_.now + duration;
  world_.schedule(duration, 0, Timer{[this] {
                    world_.network_.heal();
                    side_with_clients_ = {};
                  }});
  // Other faults also hit the nodes while they rejoin.
  world_.faults_until_ = std::max(world_.faults_until_, ends_at + world_.random(2 * kSecond));
  return ends_at;
}

Micros SwarmWork::until_alone() const {
  return world_.timeouts_.publish_ms * kMilli + 2 * world_.timeouts_.detection_delay() + kSecond;
}

void SwarmWork::split(const Member& member) {
  if (++long_faults_ > kLongFaultsMax) return;
  Rng& rng = shared_.rng;
  const Micros duration = rng.one_in(4) ? kLongSplitMin + world_.random(kLongSplitMax - kLongSplitMin)
                                        : until_alone() + world_.random(kShortSplitMax);
  const Micros ends_at = cut_off(member, duration);
  shared_.split_from = world_.sim_.now + until_alone();
  shared_.split_until = ends_at;
  slow_from_ = shared_.split_from + kRecoveryTakes;
  slow_until_ = ends_at - kRecoveryTakes;
  // Most other faults would end the split early, so only a few are injected.
  world_.quiet_until_ = ends_at;
  for (std::uint64_t count = rng.below(3); count > 0; --count)
    world_.schedule(world_.random(duration), 0, Timer{[this] { inject_fault(world_.any()); }});
  if (rng.one_in(2)) return;
  side_with_clients_ = Side{member.index, rng.one_in(2)};
  for (swarm::SwarmClient& client : clients_)
    if (client.connected() && !may_use(*world_.members_[client.at()])) world_.disconnect(client);
}

bool SwarmWork::may_use(const Member& member) const {
  if (world_.sim_.now < clients_return_at_) return false;
  return !side_with_clients_ || (member.index == side_with_clients_->cut_off) == side_with_clients_->is_that_node;
}

void SwarmWork::reboot_some_hosts() {
  const bool spares_disc_nodes = shared_.rng.one_in(3);
  const bool hits_all = shared_.rng.one_in(3);
  for (const auto& member : world_.members_)
    if (member->disc() ? !spares_disc_nodes && (hits_all || shared_.rng.one_in(2)) : !shared_.rng.one_in(4))
      world_.crash(*member, CrashKind::power, world_.random_duration(kNodeAwayMax));
}

// The disc nodes stay away for long enough that ram nodes take over their queues, and find some of them unused.
void SwarmWork::lose_disc_nodes() {
  if (++long_faults_ > kLongFaultsMax) return;
  const Micros duration = shared_.rng.one_in(2) ? world_.random_duration(2 * kNodeAwayMax)
                                                : until_alone() + world_.random(2 * kNodeAwayMax);
  for (const auto& member : world_.members_)
    if (member->disc()) world_.crash(*member, world_.random_kind_of_crash(), duration);
  world_.faults_until_ = std::max(world_.faults_until_, world_.sim_.now + duration);
  if (shared_.rng.one_in(2)) return;
  world_.quiet_until_ = world_.sim_.now + duration;
  if (shared_.rng.one_in(3)) return;
  clients_return_at_ = world_.quiet_until_;
  for (swarm::SwarmClient& client : clients_)
    if (client.connected()) world_.disconnect(client);
}

// The node may have missed any changes, and the other nodes may be serving clients without it.
void SwarmWork::force_boot(Member& member) {
  if (++long_faults_ > kLongFaultsMax) return;
  const Micros stale_for = world_.timeouts_.detection_delay() + kSecond + world_.random(kNodeAwayMax);
  world_.quiet_until_ = cut_off(member, stale_for + world_.random(kNodeAwayMax));
  world_.schedule(stale_for, 0, Timer{[this, &member] {
                    if (!member.up() || member.leaving || member.frozen(world_.sim_.now) || !member.disc()) return;
                    const cluster::MembershipView view(member.identity, member.shard->catalog(), *member.controller());
                    if (world_.faults_off_ || !view.force_boot_refusal().empty()) return;
                    ++shared_.counts["nodes forced by an operator"];
                    world_.sim_.log("{}: force_boot", member.identity.name);
                    world_.feed(member, shard::ForceRecovery{});
                  }});
}

// The first call takes a backup of the node, and the second one replaces the node's disk with it.
void SwarmWork::back_up_or_restore(Member& member) {
  if (!backup_) {
    if (!member.up() || !member.disc() || !member.serving) return;
    // The backup of a single node would begin another cluster.
    if (!member.controller()->view().has_peers) return;
    world_.sim_.log("{} is backed up", member.identity.name);
    member.storage->disk().write_back();
    const cluster::Controller& controller = *member.controller();
    backup_.emplace(Backup{member, member.identity.self, Disk(member.storage->disk()),
                           controller.view().is_only_voter() ? controller.generation().id : 0});
    return;
  }
  Member& restored = backup_->member;
  if (world_.has_replaced_disk_ || restored.identity.self != backup_->node || restored.retiring) return;
  ++shared_.counts["nodes restored from a backup"];
  world_.sim_.log("{} is restored from its backup", restored.identity.name);
  world_.has_replaced_disk_ = true;
  if (backup_->own_generation != 0) world_.restored_only_voter_ = &restored;
  split_watch_.on_restore(restored);
  restored.storage->expect_damage();
  world_.crash(restored, CrashKind::power, world_.random_duration(kNodeAwayMax));
  world_.restarts_.forget(restored);
  world_.checks_.on_state_lost(restored, {});
  // Such a node commits again from its backup on, unless a peer still has the later entries.
  world_.checks_.forget_generation(backup_->own_generation);
  restored.storage->disk().restore(backup_->disk);
  restored.identity.is_restored = true;
}

}  // namespace warren::sim::multi_node
