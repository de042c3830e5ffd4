#include "cluster/membership/forced_boot.hpp"

#include <algorithm>
#include <string>

#include "cluster/membership/removal_loss.hpp"

namespace warren::cluster {

void ForcedBoot::step(const MembershipView& view, Instant now, ForcedBootEffects& effects) {
  effects.is_finished = view.is_app_running() && removals_.empty();
  if (effects.is_finished) return;
  if (must_force(view, now, effects.log)) {
    has_forced_ = effects.force_recovery = true;
    const std::string cause = wait_ms_ == kWaitAtEveryStart_ms ? "RABBITMQ_FORCE_BOOT" : "force_boot";
    effects.log.push_back(
        {"controller: starting without the other nodes, as requested with " + cause, LogLevel::warning});
  }
  const bool has_found_cluster = view.controller().status().leader && view.is_app_running();
  if (!has_forced_ && !has_found_cluster) return;
  for (const broker::RemoveNode& removal : std::exchange(removals_, {})) {
    // The tool has checked the definitions on this node's disk, but a cluster that kept running has newer ones.
    const bool is_checked = has_forced_ || view.find_running_peer() == nullptr;
    if (const auto loss = is_checked ? std::nullopt : loss_by_removal(view.catalog(), removal.node))
      effects.log.push_back(
          {"controller: forget_cluster_node --offline has no effect, because the cluster has kept "
           "running and node " +
               loss->node + " may hold messages. Repeat it without --offline",
           LogLevel::error});
    else
      effects.removals.push_back(removal);
  }
}

bool ForcedBoot::must_force(const MembershipView& view, Instant now, LogLines& log) {
  leaderless_since_ = view.controller().status().leader ? kNever : std::min(leaderless_since_, now);
  if (has_forced_ || leaderless_since_ == kNever || now < leaderless_since_ + wait_ms_) return false;
  const std::string refusal = view.force_boot_refusal();
  if (!refusal.empty() && !std::exchange(has_logged_refusal_, true))
    log.push_back({"controller: force_boot has no effect for now: " + refusal, LogLevel::warning});
  return refusal.empty();
}

}  // namespace warren::cluster
