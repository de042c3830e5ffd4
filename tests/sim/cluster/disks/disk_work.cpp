#include "tests/sim/cluster/disks/disk_work.hpp"

#include <algorithm>
#include <vector>

#include "broker/catalog/assignment/members.hpp"
#include "tests/sim/cluster/world.hpp"
#include "tests/sim/world/disk/damage.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr Micros kVictimAwayMax = 1500 * kMilli;
constexpr Micros kRepairMax = 90 * kSecond;
constexpr Micros kQuietLogWithin = 5 * kSecond;
constexpr Micros kBeyondEveryWait = mirror::kLongElectionWait_ms * kMilli + 4 * kSecond;

std::vector<const broker::QueueDefinition*> queues_of(const broker::Catalog& catalog) {
  std::vector<const broker::QueueDefinition*> queues;
  if (const broker::VhostDefinition* vhost = catalog.find_vhost("/"))
    catalog.for_each_queue_and_partition(vhost->id,
                                         [&](const broker::QueueDefinition& one) { queues.push_back(&one); });
  return queues;
}

}  // namespace

// ---- damage ----

void DiskWork::inject_fault(Member& member) {
  if (rng_.one_in(3) && can_damage(member)) return damage(member, false);
  world_.make_disk_unhealthy(member);
}

// The other members would elect one that lacks the message, if they trusted the victim.
void DiskWork::on_confirmed_by_some(const std::set<NodeId>& holders) {
  if (has_victim() || world_.faults_off_ || world_.is_healing_ || holders.size() != 2 || !rng_.one_in(4)) return;
  const bool takes_first = rng_.one_in(2);
  Member* first = world_.running(takes_first ? *holders.begin() : *holders.rbegin());
  Member* second = world_.running(takes_first ? *holders.rbegin() : *holders.begin());
  if (first == nullptr || second == nullptr) return;
  const auto strike = [this, &victim = *first, &other = *second] {
    if (world_.faults_off_ || !can_damage(victim)) return;
    ++world_.checks_.counts["damage after a confirm"];
    damage(victim, true);
    world_.crash(other, CrashKind::process, kSecond + world_.random_duration(2 * kSecond));
  };
  world_.schedule(0, 0, Deferred{0, strike});
}

void DiskWork::take_snapshots() {
  for (const auto& member : world_.members_) {
    if (!member->up() || member.get() == victim_ || !rng_.one_in(can_restore(*member) ? 20 : 3)) continue;
    snapshots_[member->index] = {std::make_unique<Disk>(member->storage->disk()), member->identity.self,
                                 member->controller()->generation().id, member->controller()->status().configuration};
  }
}

// Whether the controller can do without what this node has stored.
bool DiskWork::can_damage(const Member& member) const {
  if (has_victim() || !member.up() || member.leaving || world_.scenario_ == Scenario::restarts) return false;
  const raft::Status& own = member.controller()->status();
  std::size_t voters = 0;
  bool has_disc_node = false;
  for (const auto& other : world_.members_) {
    if (other->retiring) return false;
    if (!other->member || other.get() == &member) continue;
    if (!other->up() || other->leaving || other->storage->failed()) return false;
    const raft::Status& status = other->controller()->status();
    if (other->controller()->generation().id != member.controller()->generation().id || status.term != own.term ||
        status.last < own.last || status.last.term != own.term || status.configuration != own.configuration)
      return false;
    if (!own.configuration.is_voter(other->identity.self, status.member_id)) return false;
    ++voters;
    has_disc_node |= other->disc();
  }
  return voters >= 2 && has_disc_node && voters + 1 == own.configuration.members().size();
}

bool DiskWork::can_restore(const Member& member) const {
  const auto found = snapshots_.find(member.index);
  return found != snapshots_.end() && found->second.node == member.identity.self &&
         found->second.generation == member.controller()->generation().id &&
         found->second.voters == member.controller()->status().configuration;
}

void DiskWork::damage(Member& member, bool prefers_snapshot) {
  for (const auto& other : world_.members_)
    if (other->up()) other->storage->disk().write_back();
  victim_ = &member;
  Disk& disk = member.storage->disk();
  member.storage->expect_damage();
  const auto report = [&](const char* kind, const std::string& text) {
    if (text.empty()) return false;
    ++world_.checks_.counts[fmt::format("damage to {}", kind)];
    world_.sim_.log("damage at {}: {}", member.identity.name, text);
    return true;
  };
  if (!prefers_snapshot && rng_.one_in(3) && report("chunks", damage_chunks(disk, rng_))) {
    world_.losses_.on_damage(member, LossJudge::Damage::chunks);
    if (!rng_.one_in(4)) return;
  }
  const bool restores = can_restore(member) && rng_.one_in(prefers_snapshot ? 2 : 4);
  const Micros away = world_.random_duration(rng_.one_in(2) ? kVictimAwayMax : kVictimAwayMax / 10);
  // For the checks, a node that loses what it had written has lost power.
  world_.crash(member, CrashKind::power, away);
  world_.delays_->on_damage(member);
  world_.mirrors_.on_damage(member);
  world_.losses_.on_damage(member, restores ? LossJudge::Damage::old_snapshot : LossJudge::Damage::files);
  if (restores) {
    disk.restore(*snapshots_[member.index].disk);
    report("the whole disk", "the disk is an old snapshot");
  } else if (!rng_.one_in(5) || !report("the index", damage_index(disk, rng_))) {
    for (std::uint64_t left = 1 + rng_.below(3); left > 0; --left) report("the WAL", damage_files(disk, rng_));
  }
}

// ---- repairs ----

namespace {

// The nodes that have the messages of the queue. Mirrors that are synchronised by hand never catch up.
std::vector<NodeId> holders_of(const broker::QueueDefinition& queue) {
  if (queue.has_members()) return broker::members_of(queue);
  std::vector<NodeId> holders = queue.in_sync;
  holders.push_back(queue.owner);
  return holders;
}

// A restart ends a repair, and without mirrors no catch-up finds the corrupt chunk again. So such a queue keeps a
// replica for which it has waited until its messages of earlier epochs are consumed (docs/internals/election.md).
bool may_keep_unmerged(const Member* owner, const broker::QueueDefinition& queue) {
  if (owner == nullptr || !queue.mirrors.empty() || !owner->host_of(queue).has(queue.ref.id)) return false;
  const broker::PositionSet positions = owner->host_of(queue).queue(queue.ref.id).messages().positions();
  return queue.retained->unmerged.empty() && !positions.below(broker::first_position(queue.ref.epoch)).empty();
}

}  // namespace

std::string DiskWork::find_unrepaired() const {
  std::string why;
  if (world_.sim_.failed() || !world_.has_converged(&why)) return why;
  for (const broker::QueueDefinition* queue : queues_of(world_.leader()->shard->catalog())) {
    if (queue->retained->has_protected() && !may_keep_unmerged(world_.running(queue->owner), *queue))
      return fmt::format("{} has an unmerged copy", queue->name);
    const std::vector<NodeId> nodes = holders_of(*queue);
    for (const NodeId node : nodes) {
      const Member* member = world_.running(node);
      if (member == nullptr || nodes.size() < 2) continue;
      const std::optional<broker::ReplicaState> replica = member->host_of(*queue).replica_state(queue->ref.id);
      if (!replica || replica->trust != broker::Trust::verified)
        return fmt::format("the copy of {} at {} is not verified", queue->name, member->identity.name);
      if (repairable_.contains(queue->ref.id) && has_corrupt_chunk(*member, *queue))
        return fmt::format("{} has a corrupt chunk of {}", member->identity.name, queue->name);
    }
  }
  return {};
}

bool DiskWork::await_repair() {
  if (world_.wait_for(kRepairMax, [this] { return find_unrepaired().empty(); })) return !world_.sim_.failed();
  if (!world_.sim_.failed()) world_.sim_.fail("damage is repaired", "{}", find_unrepaired());
  return false;
}

void DiskWork::check_repairs() {
  if (!await_repair()) return;
  const auto is_damaged = [](const auto& entry) { return entry.second.damaged; };
  for (int round = 0; round < 2; ++round) {
    // Chunks that no other replica had stay corrupt, and a mirror would need them.
    if (has_victim() && std::ranges::any_of(victim_->storage->disk().values(), is_damaged)) return;
    victim_ = nullptr;
    world_.losses_.on_repaired();
    repairable_.clear();
    Member& member = world_.any();
    if (!world_.wait_for(kQuietLogWithin, [&] { return can_damage(member); })) continue;
    ++world_.checks_.counts["damage as the only fault"];
    for (const broker::QueueDefinition* queue : queues_of(member.shard->catalog()))
      if (holders_of(*queue).size() > 1) repairable_.insert(queue->ref.id);
    damage(member, false);
    world_.run_until(world_.sim_.now + kSecond);
    if (!await_repair()) return;
  }
  const auto has_corrupt_values = [&](const auto& member) {
    return member->up() && std::ranges::any_of(member->storage->disk().values(), is_damaged);
  };
  if (rng_.one_in(2) && std::ranges::none_of(world_.members_, has_corrupt_values)) damage_all_but_one();
}

void DiskWork::damage_all_but_one() {
  victim_ = nullptr;
  world_.run_until(world_.sim_.now + 2 * kSecond);
  Member& intact = world_.any();
  if (!can_damage(intact) || !find_unrepaired().empty()) return;
  world_.losses_.on_repaired();
  const bool stays_away = rng_.one_in(6);
  ++world_.checks_.counts["damage to all nodes but one"];
  for (const auto& member : world_.members_) {
    if (!member->up()) continue;
    Disk& disk = member->storage->disk();
    disk.write_back();
    // Ram nodes keep their votes only without a reboot, but for the checks lost writes mean lost power.
    world_.mirrors_.on_crash(*member, true);
    const bool is_late = stays_away && member.get() == &intact;
    world_.crash(*member, CrashKind::process, is_late ? kBeyondEveryWait : world_.random_duration(kVictimAwayMax / 10));
    if (member.get() == &intact) continue;
    const Disk undamaged(disk);
    const std::string text = damage_files(disk, rng_);
    // A majority that has discarded the controller's log would need an operator.
    if (member->storage->may_lack_definitions(world_.clock(*member))) {
      disk.restore(undamaged);
      continue;
    }
    member->storage->expect_damage();
    world_.restarts_.crashes(*member, CrashKind::power);
    world_.delays_->on_damage(*member);
    world_.mirrors_.on_damage(*member);
    world_.losses_.on_damage(*member, LossJudge::Damage::files);
    world_.sim_.log("damage at {}: {}", member->identity.name, text);
  }
  world_.run_until(world_.sim_.now + kSecond);
  (void)await_repair();
}

}  // namespace warren::sim::multi_node
