#include "cluster/controller/proposals/applied_notices.hpp"

#include <algorithm>
#include <utility>

namespace warren::cluster {

void AppliedNotices::on_applied(NodeId proposer) {
  if (std::ranges::find(proposers_, proposer) == proposers_.end()) proposers_.push_back(proposer);
}

void AppliedNotices::on_batch_applied(raft::Index index, StepEffects& effects) {
  for (const NodeId node : std::exchange(proposers_, {})) effects.send(node, AppliedNotice{index});
}

void AppliedNotices::on_notice(NodeId from, const AppliedNotice& notice) {
  raft::Index& known = peers_[from];
  known = std::max(known, notice.index);
}

bool AppliedNotices::has_applied(NodeId node, raft::Index index) const {
  const auto known = peers_.find(node);
  return known != peers_.end() && known->second >= index;
}

}  // namespace warren::cluster
