// The one description of a cluster's shape: whether it is a pair, and what each node does when others fail. Recovery
// acts on these answers, and the log, `doctor` and `warrenctl` report the same ones.
#pragma once

#include <string>
#include <vector>

#include "broker/catalog/replicated_catalog.hpp"
#include "cluster/controller/outlook.hpp"
#include "cluster/netsplit/handling.hpp"
#include "cluster/raft/configuration.hpp"

namespace warren::cluster {

// Returns the other node if `self` is part of a two-node cluster (a pair), and none otherwise. A node counts if it has
// ever started, or is a member of the Raft `group`. A node that has never started holds nothing that could diverge.
//
// Counting voters would not be enough: a third node has no vote for a while after it has joined, resigned or lost its
// log, and after a forced recovery it is not even in the group.
NodeId find_partner(const broker::ReplicatedCatalog& catalog, NodeId self, const raft::Configuration& group = {});

struct ShapeNode {
  NodeId id;
  std::string name;
  broker::NodeKind kind = broker::NodeKind::disc;
  bool is_voter = true;
  bool has_resigned = false;  // the node gave up its vote when it stopped
  bool is_reachable = true;
  bool is_running = true;  // the catalog lists the node as running
  // The catalog does not list the node's current process yet, so the node may have missed entries while it was down.
  bool is_starting = false;
  bool is_from_backup = false;  // the node is starting from a backup, whose log may lack committed entries
};

// The cluster as one node sees it. A plain value, so a caller can ask what would happen after further failures.
struct ClusterShape {
  NetsplitHandling handling;
  std::vector<ShapeNode> nodes;
  bool is_pair = false;  // the cluster has exactly two nodes, as find_partner() counts them

  // Returns this shape after the node has failed.
  ClusterShape without(NodeId failed) const;
  // What the node does if the unreachable nodes stay away. The first rule that applies decides:
  //
  //   1. It pauses if `handling` says so. A starting node has no clients to disconnect, and just waits.
  //   2. It continues if it reaches a majority of the voters.
  //   3. One node of a pair continues alone if it has every committed definition, unless it is a witness.
  //   4. Otherwise it waits.
  //
  // Requires: `nodes` contains the node.
  Outlook outlook(NodeId node) const;
  // The best outlook of the reachable nodes that can serve clients; `waits` if there is none.
  Outlook best_outlook() const;
  // Whether the cluster has three or more nodes, and would have no majority of running voters without `node`.
  bool needs_for_majority(NodeId node) const;
};

}  // namespace warren::cluster
