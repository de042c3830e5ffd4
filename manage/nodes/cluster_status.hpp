// Describes the members of the cluster for `cluster_status` and the listings of nodes.
#pragma once

#include "cluster/membership/membership_view.hpp"
#include "manage/protocol/status.hpp"

namespace warren::manage {

// `lost_majority`: the catalog cannot record which nodes are down, so unreachable nodes count as not running.
ClusterStatus cluster_status(const cluster::MembershipView& view, bool lost_majority);

// Returns one of kHealthNames. A node that is null or down counts as healthy, because health belongs to a process.
std::string_view health_of(const broker::NodeDefinition* node);

}  // namespace warren::manage
