#include "cluster/netsplit/pause_rule.hpp"

#include <algorithm>
#include <cstddef>

namespace warren::cluster {

bool PauseRule::update(const NetsplitHandling& handling, const std::vector<MemberView>& members, bool partial,
                       Instant now) {
  if (!partial)
    partial_since_ = kNever;
  else if (partial_since_ == kNever)
    partial_since_ = now;
  const bool minority = handling.mode == NetsplitMode::pause_minority;
  if (minority && partial && now >= partial_since_ + partial_for_ms_) paused_ = until_all_reachable_ = true;
  const bool awaits_member = until_all_reachable_ && !std::ranges::all_of(members, &MemberView::is_reachable);
  if (awaits_member || lacks_required_members(handling, members)) {
    paused_ = true;
    reachable_since_ = kNever;
  } else if (paused_) {
    if (reachable_since_ == kNever) reachable_since_ = now;
    if (now >= reachable_since_ + kReachableFor_ms) paused_ = until_all_reachable_ = false;
  }
  return paused_;
}

bool lacks_required_members(const NetsplitHandling& handling, const std::vector<MemberView>& members) {
  const auto seen = static_cast<std::size_t>(std::ranges::count(members, true, &MemberView::is_reachable));
  if (handling.mode == NetsplitMode::pause_minority) return seen * 2 <= members.size();
  if (handling.mode != NetsplitMode::pause_if_all_down) return false;
  // If no member is on the list, the node never pauses.
  bool any_listed = false;
  for (const MemberView& member : members) {
    if (std::ranges::find(handling.preferred, member.name) == handling.preferred.end()) continue;
    if (member.is_reachable) return false;
    any_listed = true;
  }
  return any_listed;
}

}  // namespace warren::cluster
