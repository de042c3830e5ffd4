#include "cluster/membership/forced_boot.hpp"

#include <algorithm>
#include <string>

namespace warren::cluster {

void ForcedBoot::step(const MembershipView& view, Instant now, ForcedBootEffects& effects) {
  effects.is_finished = view.is_app_running() && removals_.empty();
  if (effects.is_finished) return;
  if (must_force(view, now, effects.log)) {
    has_forced_ = effects.force_recovery = true;
    effects.log.push_back(
        {"controller: starting without the other nodes, as requested with force_boot", LogLevel::warning});
  }
  if (has_forced_ || view.controller().status().leader) effects.removals = std::exchange(removals_, {});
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
