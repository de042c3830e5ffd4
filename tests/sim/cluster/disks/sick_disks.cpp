// Disks that answer late or with errors, and what the nodes measure of that.
#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr Micros kSickMax = 4 * kSecond;
constexpr Micros kSyncDelayMax = 300 * kMilli;

}  // namespace

void World::sicken_disk(Member& member) {
  const Micros duration = random_duration(kSickMax);
  DiskSettings sick = storage_plan_.disk;
  const std::uint64_t choice = rng_.below(3);
  if (choice == 0) sick.hangs_until = sim_.now + duration;
  if (choice == 1) sick.sync_error_each = sick.commit_error_each = 1 + rng_.below(2);
  if (choice == 2) sick.sync_delay = random(kSyncDelayMax);
  const bool is_everywhere = choice == 2 && rng_.one_in(3);
  for (const auto& one : members_) {
    if (!one->up() || (one.get() != &member && !is_everywhere)) continue;
    const char* const kind = choice == 0 ? "hang" : choice == 1 ? "fail" : "are slow";
    ++checks_.counts[fmt::format("disks whose syncs {}", kind)];
    sim_.log("the syncs of {} {} for {} ms", one->identity.name, kind, duration / kMilli);
    one->storage->disk().set(sick);
    const auto recover = [this, &sick_member = *one] {
      if (sick_member.up() && !faults_off_) sick_member.storage->disk().set(storage_plan_.disk);
    };
    schedule(duration, 0, Deferred{0, recover});
  }
}

// As the server's HeartbeatThread does.
void World::report_disks() {
  for (const auto& member : members_) {
    if (!member->up() || member->frozen(sim_.now)) continue;
    const cluster::DiskStatus status = member->storage->status();
    if (std::exchange(member->reported_disk, status) != status) feed(*member, shard::DiskMeasured{status});
  }
}

}  // namespace warren::sim::multi_node
