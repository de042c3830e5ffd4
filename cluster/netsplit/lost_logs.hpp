// Detects whether ram nodes and witnesses have lost so much of the Raft log that no leader can be elected.
//
// Such a node keeps the log in memory. After a restart it votes only for a log that contains what it has acknowledged,
// and after a reboot it does not vote at all, because it has forgotten even that. Without these rules, a committed
// failover could be lost. Only a leader can restore the node's log and its vote.
#pragma once

#include <vector>

#include "base/ids.hpp"
#include "cluster/controller/status/node_status.hpp"

namespace warren::cluster {

struct LogHolder {
  NodeId id;
  bool is_disc = false;
  bool is_voter = false;  // the node is a voter in the Raft configuration of the node that runs this check
  VoterStatus status = {};
  Revision revision = {};  // the revision of the node's catalog
};

// Returns the disc node that must begin a new generation, or none if an election can succeed or no log was lost. The
// disc node with the longest log is chosen: it contains every committed definition, because each one was stored on a
// disc node. Requires: `nodes` contains all nodes of the cluster.
NodeId find_founder_after_lost_logs(const std::vector<LogHolder>& nodes);

}  // namespace warren::cluster
