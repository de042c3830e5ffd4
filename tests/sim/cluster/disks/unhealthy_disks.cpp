// Disks that answer late or with errors, and what the nodes measure of that.
#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr Micros kUnhealthyMax = 4 * kSecond;
constexpr Micros kSyncDelayMax = 300 * kMilli;

}  // namespace

void World::make_disk_unhealthy(Member& member) {
  const Micros duration = random_duration(kUnhealthyMax);
  DiskSettings unhealthy = storage_plan_.disk;
  const std::uint64_t choice = rng_.below(3);
  if (choice == 0) unhealthy.hangs_until = sim_.now + duration;
  if (choice == 1) unhealthy.sync_error_each = unhealthy.commit_error_each = 1 + rng_.below(2);
  if (choice == 2) unhealthy.sync_delay = random(kSyncDelayMax);
  const bool is_everywhere = choice == 2 && rng_.one_in(3);
  for (const auto& one : members_) {
    if (!one->up() || (one.get() != &member && !is_everywhere)) continue;
    const char* const kind = choice == 0 ? "hang" : choice == 1 ? "fail" : "are slow";
    ++checks_.counts[fmt::format("disks whose syncs {}", kind)];
    sim_.log("the syncs of {} {} for {} ms", one->identity.name, kind, duration / kMilli);
    one->storage->disk().set(unhealthy);
    const auto recover = [this, &unhealthy_member = *one] {
      if (unhealthy_member.up() && !faults_off_) unhealthy_member.storage->disk().set(storage_plan_.disk);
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
