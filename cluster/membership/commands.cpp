#include "cluster/membership/commands.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace warren::cluster {
namespace {

using enum MembershipErrorKind;

struct ErrorText {
  MembershipErrorKind kind;
  std::string_view name;
  std::string_view message;  // a format string; its argument is a node name
};

constexpr ErrorText kErrorTexts[] = {
    {failed, "", ""},
    {would_lose, "would_lose", ""},
    {busy, "busy", "node {0} is joining or leaving a cluster: try again when that has finished"},
    {app_running, "app_running",
     "this command requires the 'rabbit' app to be stopped on the target node. Stop it with 'warrenctl stop_app'."},
    {with_itself, "with_itself", "cannot cluster node with itself: {0}"},
    {node_unreachable, "node_unreachable",
     "unable to perform an operation on node '{0}': it is unreachable or uses a different cluster secret"},
    {clustering_only_disc_node, "clustering_only_disc_node",
     "{{:clustering_only_disc_node, 'You cannot cluster a node if it is the only disc node in its existing  "
     "cluster.'}}"},
    {resetting_only_disc_node, "resetting_only_disc_node",
     "{{:resetting_only_disc_node, 'You cannot reset a node when it is the only disc node in a cluster. Please convert "
     "another node of the cluster to a disc node first.'}}"},
    {no_running_cluster_nodes, "no_running_cluster_nodes",
     "{{:no_running_cluster_nodes, 'You cannot leave a cluster if no online nodes are present.'}}"},
    {not_clustered, "not_clustered", "{{:not_clustered, 'Non-clustered nodes can only be disc nodes.'}}"},
    {no_online_cluster_nodes, "no_online_cluster_nodes",
     "{{:no_online_cluster_nodes, 'Could not find any online cluster nodes.'}}"},
    {not_a_cluster_node, "not_a_cluster_node", "{{:not_a_cluster_node, 'The node selected is not in the cluster.'}}"},
    {still_running, "still_running",
     "RabbitMQ on node {0} must be stopped with 'warrenctl -n {0} stop_app' before it can be removed"},
    {offline_node_no_offline_flag, "offline_node_no_offline_flag",
     "{{:offline_node_no_offline_flag, 'You are trying to remove a node from an offline node. That is dangerous, but "
     "can be done with the --offline flag. Please consult the manual for warrenctl for more information.'}}"},
    {online_node_offline_flag, "online_node_offline_flag",
     "{{:online_node_offline_flag, 'You set the --offline flag, which is used to remove nodes remotely from offline "
     "nodes, but this node is online.'}}"},
    {removing_node_from_offline_node, "removing_node_from_offline_node",
     "{{:removing_node_from_offline_node, 'To remove a node remotely from an offline node, the node you are removing "
     "from must be a disc node and all the other nodes must be offline.'}}"},
};
static_assert(std::size(kErrorTexts) == static_cast<std::size_t>(would_lose) + 1);

const ErrorText& text_of(MembershipErrorKind kind) { return *std::ranges::find(kErrorTexts, kind, &ErrorText::kind); }

}  // namespace

MembershipFailure membership_error(MembershipErrorKind kind, std::string_view node) {
  return {kind, fmt::format(fmt::runtime(text_of(kind).message), node), std::string(node)};
}

MembershipFailure queues_would_be_lost(std::string_view node, std::vector<QueueName> queues) {
  std::string message =
      fmt::format("this would destroy {} durable queue(s) that exist only on node {}:", queues.size(), node);
  return {would_lose, std::move(message), std::string(node), std::move(queues)};
}

std::string_view name_of(MembershipErrorKind kind) { return text_of(kind).name; }

}  // namespace warren::cluster
