#include "cluster/netsplit/partial_netsplit.hpp"

#include <algorithm>
#include <utility>

namespace warren::cluster {

Instant partial_for_ms(const DetectorSettings& settings) {
  // Above the longest pause between two attempts to connect.
  constexpr Instant kConnectWithin_ms = 600;
  // A third node reports an ended node as reachable until it finds that node unresponsive, and says so in its next
  // heartbeat. If the third node ends before that heartbeat, its last report counts until this node finds it
  // unresponsive too.
  const Instant unresponsive_ms = settings.unresponsive_after_ms();
  return unresponsive_ms + settings.heartbeat_ms + std::max(kConnectWithin_ms, unresponsive_ms);
}

std::vector<PartialNetsplit> find_partial_netsplits(NodeId self, const std::vector<MemberView>& members,
                                                    const FailureDetector& detector) {
  std::vector<PartialNetsplit> partials;
  for (const MemberView& target : members) {
    if (target.is_reachable) continue;
    PartialNetsplit partial{target.id, {}};
    for (const MemberView& third : members)
      if (third.id != self && third.is_reachable &&
          detector.reachability(third.id, target.id) == Reachability::reachable)
        partial.bridges.push_back(third.id);
    if (!partial.bridges.empty()) partials.push_back(std::move(partial));
  }
  return partials;
}

}  // namespace warren::cluster
