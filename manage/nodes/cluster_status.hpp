// Describes the members of the cluster for `cluster_status` and the listings of nodes.
#pragma once

#include "cluster/membership/membership_view.hpp"
#include "manage/protocol/status.hpp"

namespace warren::manage {

// Builds the cluster status from this node's view of the members. With `lost_majority`, the catalog cannot record which
// nodes are down, so unreachable nodes count as not running.
ClusterStatus cluster_status(const cluster::MembershipView& view, bool lost_majority);

// Returns the node's health as one of kHealthNames. A node that is null or down counts as healthy, because only a
// running process can be unhealthy.
std::string_view health_of(const broker::NodeDefinition* node);

}  // namespace warren::manage
