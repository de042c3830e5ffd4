// Finds out whether ram nodes and witnesses have lost so much of the Raft log that no leader can be elected.
//
// Such a node keeps the log in memory. After a restart it votes only for a log that contains what it has acknowledged,
// and after a reboot it does not vote at all, because it has forgotten even that. Otherwise a committed failover could
// be lost. Only a leader can give it back its log and its vote.
#pragma once

#include <vector>

#include "base/ids.hpp"
#include "cluster/controller/status/node_status.hpp"

namespace warren::cluster {

struct LogHolder {
  NodeId id;
  bool is_disc = false;
  bool is_voter = false;  // in the Raft group as the deciding node knows it
  VoterStatus status = {};
  Revision revision = {};  // of its catalog
};

// Returns the disc node that must begin a new generation; none if an election can succeed, or no log was lost. That is
// the one with the longest log, which contains every committed definition, because each has reached a disc node.
// Requires: `nodes` are all nodes of the cluster.
NodeId find_founder_after_lost_logs(const std::vector<LogHolder>& nodes);

}  // namespace warren::cluster
