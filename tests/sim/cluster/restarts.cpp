// Timeouts and partition modes, restarts as the only faults, and restarts while a partition heals.
#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr Micros kRestartWithin = 1500 * kMilli;
constexpr Micros kAwayMax = 1500 * kMilli;
constexpr Micros kHealingFor = 3 * kSecond;
// Far below every timeout, so that no running node is unreachable.
constexpr Micros kHealthyDelayMax = 20 * kMilli;

}  // namespace

// Half of the seeds keep the default settings. Requires: the members and the scenario are chosen.
void World::choose_settings() {
  using enum cluster::NetsplitMode;
  constexpr cluster::NetsplitMode kModes[] = {automatic, automatic, automatic, pause_minority, pause_if_all_down};
  restarts_healing_nodes_ = restart_rng_.one_in(2);
  if (restart_rng_.one_in(2)) return;
  if (!restart_rng_.one_in(4)) timeouts_ = Timeouts::random(restart_rng_);
  cluster::NetsplitHandling& handling = group_.partition;
  handling.mode = kModes[restart_rng_.below(std::size(kModes))];
  if (handling.mode == pause_if_all_down) {
    for (const auto& member : members_)
      if (restart_rng_.one_in(2)) handling.preferred.push_back(member->identity.name);
  }
  if (mix_ != Mix::membership && scenario_ != Scenario::split && restart_rng_.one_in(3)) {
    scenario_ = Scenario::restarts;
    trigger_each_ = 0;
    network_.set_delays(kHealthyDelayMax, 0);
  }
  group_.detector = {timeouts_.heartbeat_ms, timeouts_.down_after_ms};
  group_.ended_after_ms = timeouts_.ended_after_ms;
  checks_.set_timeouts(timeouts_);
  sim_.log("mode {}, heartbeat {} ms, down after {} ms, ended after {} ms, publish timeout {} ms, scenario {}",
           cluster::netsplit_mode_text(handling.mode), timeouts_.heartbeat_ms, timeouts_.down_after_ms,
           timeouts_.ended_after_ms, timeouts_.publish_ms, static_cast<int>(scenario_));
}

// In a fifth of the seeds the founder has an older feature level, and keeps the cluster at it.
void World::plan_upgrade() {
  if (!upgrade_rng_.one_in(5)) return;
  const auto level =
      static_cast<FeatureLevel>(kFirstFeatureLevel + upgrade_rng_.below(kFeatureLevel - kFirstFeatureLevel));
  members_.front()->identity.feature_level = level;
  ++checks_.counts["runs with two feature levels"];
  sim_.log("the founder has feature level {} until it is upgraded", level);
}

// The feature level then rises among the elections that follow a restart. It may also have risen because the node was
// removed.
void World::upgrade_at_times(Member& member) {
  cluster::NodeIdentity& identity = member.identity;
  if (identity.feature_level == kFeatureLevel || processes_ == 0) return;
  if (!checks_.is_leaving(NodeId(1)) && identity.self == NodeId(1) && upgrade_rng_.one_in(2)) return;
  identity.feature_level = kFeatureLevel;
  sim_.log("{} is upgraded", identity.name);
}

// Kills or stops the process within this time, unless the faults have ended by then.
void World::restart_soon(Member& member, Micros within) {
  const auto delay = static_cast<Micros>(restart_rng_.below(static_cast<std::uint64_t>(within) + 1));
  const auto away = static_cast<Micros>(restart_rng_.below(static_cast<std::uint64_t>(timeouts_.stretch(kAwayMax))));
  const std::uint64_t process = member.identity.incarnation;
  if (!restart_rng_.one_in(4)) {
    const CrashKind kind = restart_rng_.one_in(3) ? CrashKind::power : CrashKind::process;
    return schedule(delay, member.index, ProcessCrash{process, kind, restart_rng_.one_in(3) ? away / 10 : away});
  }
  schedule(delay, member.index,
           Deferred{0, [this, &member, process] {
                      if (!faults_off_ && member.up() && !member.leaving && member.identity.incarnation == process)
                        stop(member);
                    }});
}

void World::restart_some_nodes() {
  for (const auto& member : members_)
    if (member->up() && restart_rng_.one_in(2)) restart_soon(*member, restart_rng_.one_in(2) ? 0 : kRestartWithin);
}

void World::on_log_line(Member& member, std::string_view line) {
  sim_.log("{} logs: {}", member.identity.name, line);
  if (mix_ == Mix::mirrors && scenario_ != Scenario::restarts && !is_healing_) disturb_replay(member, line);
  if (scenario_ == Scenario::restarts && line.starts_with("partition: "))
    sim_.fail("restarts alone do not split the cluster", "{} logs: {}", member.identity.name, line);
  const bool follows = line.starts_with("raft: generation superseded");
  if (!follows || !restarts_healing_nodes_ || faults_off_ || sim_.now < quiet_until_ || restart_rng_.one_in(2)) return;
  ++checks_.counts["restarts during healing"];
  Member& victim = restart_rng_.one_in(3) ? *members_[restart_rng_.below(members_.size())] : member;
  if (victim.up()) restart_soon(victim, restart_rng_.one_in(2) ? kRestartWithin : kRestartWithin / 10);
}

// The network heals for good, and for a while the only faults are restarts of nodes that follow another generation.
void World::heal_with_restarts() {
  if (!restarts_healing_nodes_ || faults_off_ || network_.is_connected()) return;
  sim_.log("---- the network heals");
  is_healing_ = true;
  network_.remove_faults();
  run_until(sim_.now + kHealingFor);
}

}  // namespace warren::sim::multi_node
