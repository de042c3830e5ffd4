// Describes the members of the cluster for `cluster_status` and the listings of nodes.
#pragma once

#include "manage/protocol/status.hpp"
#include "node/membership/membership_view.hpp"

namespace warren::manage {

// `lost_majority`: the catalog cannot say which nodes are down, so unreachable nodes count as not running.
ClusterStatus cluster_status(const node::MembershipView& view, bool lost_majority);

}  // namespace warren::manage
