// Describes the members of a cluster, and what would happen if one of them stopped.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "broker/catalog/catalog.hpp"
#include "manage/protocol/status.hpp"

namespace warren::manage {

// Counts of the queues that have a replica on one node.
struct NodeQueues {
  // The queues that the node owns, by what happens to them when it stops.
  std::size_t failing_over = 0;          // queues that an in-sync mirror takes over
  std::size_t truncated = 0;             // queues that a mirror may take over although it is not in sync
  std::size_t unavailable = 0;           // queues that are unavailable until the node returns
  std::size_t deleted = 0;               // transient and exclusive queues, which are deleted
  std::size_t paused = 0;                // queues whose remaining members do not form a majority
  std::size_t incomplete_elsewhere = 0;  // owned queues of which no other node stores all messages

  std::size_t mirrors = 0;
  std::size_t mirrors_in_sync = 0;
  std::size_t members = 0;         // replicas of queues with members; they remain members while the node is down
  std::size_t only_mirrors = 0;    // mirrors that are their queue's only in-sync mirror
  std::size_t needed_members = 0;  // mirrors without which their queues have no majority
  // Replicas that may hold messages which their queues lost to damage and have not recovered yet.
  std::size_t last_replicas = 0;

  // The first few of the queues that make the node unsafe to stop, as queue_phrase() names them.
  std::vector<std::string> at_risk;

  std::size_t queues() const { return failing_over + truncated + unavailable + deleted + paused; }
};

// Counts the queues of each member, and of former members that still own queues. Visits every queue.
std::map<NodeId, NodeQueues> count_node_queues(const broker::Catalog& catalog);

// Returns "running", "maintenance", "not serving", "unresponsive" or "down", as the responding node sees it. Clients
// still wait for an unresponsive node.
std::string_view member_state(const MemberStatus& member);

// Returns a map with "node", "leader", "nodes", "timeline" and "message". `timeline`: maps of "time" and "text".
// `names_queues`: the user may see the queues of all vhosts.
JsonMap cluster_report(const ClusterStatus& cluster, const broker::Catalog& catalog, JsonList timeline,
                       bool names_queues);

}  // namespace warren::manage
