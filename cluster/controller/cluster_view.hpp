// This node's view of the cluster, on which the controller's components base their decisions.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/catalog/catalog.hpp"
#include "cluster/controller/cluster_shape.hpp"
#include "cluster/controller/identity.hpp"
#include "cluster/controller/members/outages.hpp"
#include "cluster/controller/proposals/local_proposals.hpp"
#include "cluster/controller/raft_state.hpp"
#include "cluster/controller/status/peer_statuses.hpp"
#include "cluster/failure_detector.hpp"
#include "cluster/raft/raft.hpp"

namespace warren::cluster {

class Freshness;

// A read-only view of the controller's state, given to each component. Valid during one step.
struct ClusterView {
  const NodeIdentity& identity;
  const NetsplitHandling& handling;
  const broker::Catalog& catalog;
  const raft::Status& raft;
  const raft::Log& log;
  const raft::Configuration& applied_configuration;
  const LogGeneration& generation;
  const FailureDetector& detector;
  const Outages& outages;
  const PeerStatuses& peer_statuses;
  const Freshness& freshness;
  const LocalProposals& proposals;
  ProposalSeq announcement = 0;  // this node's latest NodeUp proposal

  const DefinitionLimits& definition_limits;

  bool is_disc_alive = false;  // a disc voter is alive, which Raft requires to commit definitions

  bool has_peers = false;             // the cluster has other nodes
  bool is_recovering = false;         // a forced recovery has begun
  bool is_generation_durable = true;  // the current state of `generation` is durable, so other nodes may learn of it

  // This node's state.
  bool is_serving = true;  // the operator has not stopped the broker with stop_app
  bool is_shutting_down = false;
  bool is_paused = false;

  const broker::NodeDefinition* self() const { return catalog.node(identity.self); }
  // Whether the catalog lists this node's current process (incarnation), rather than an earlier one.
  bool has_registered() const { return self() != nullptr && self()->incarnation == identity.incarnation; }
  // Whether this node's catalog contains all definitions. After a restart, a ram node knows only nodes and queues until
  // it has registered.
  bool has_definitions() const { return identity.kind == broker::NodeKind::disc || has_registered(); }
  std::string name_of(NodeId node) const;

  bool is_leader() const { return raft.role == raft::Role::leader; }
  bool is_voter() const { return raft.configuration.is_voter(identity.self, raft.member_id) && raft.promoted; }
  VoterStatus voter_status() const { return {true, raft.promoted, raft.last, raft.required}; }
  bool is_only_member() const { return raft.configuration.members().size() == 1; }
  bool is_only_voter() const { return is_voter() && raft.configuration.voter_count() == 1; }
  // Whether `node` is this node or a reachable peer, and so counts towards a majority.
  bool reaches(NodeId node) const;
  // Whether the node's last known process has begun a graceful shutdown.
  bool is_stopping(NodeId node) const;
  // Whether all voters may stop at once, because any majority of them could start the cluster again. That requires at
  // least three disc voters, and that all voters are listed as running.
  bool may_stop_together() const;
  // Whether all voters are shutting down together. If so, none of them resigns from the Raft group or changes the
  // catalog (decision 54).
  bool stops_together() const;
  bool has_live_disc_member() const;
  bool is_majority_reachable() const;
  // Whether the node is unreachable but still worth waiting for, because it may only be paused or cut off: nothing
  // suggests that its process has ended, and the wait limit has not passed.
  bool awaits(NodeId node) const;
  // Whether a majority of the voters, including a disc node, is reachable or may still return (see awaits()).
  bool may_regain_quorum() const;

  // The other node of a two-node cluster; none in any other cluster.
  NodeId partner() const { return find_partner(catalog, identity.self, raft.configuration); }
  // Returns the cluster's shape, which contains this node and every other node of the catalog or the Raft group.
  ClusterShape shape() const;
  // What this node does if the nodes that it cannot reach stay away.
  Outlook outlook() const { return shape().outlook(identity.self); }
  // This node's ClusterMode, derived only from which nodes it can reach; never `unsure`.
  broker::ClusterMode cluster_mode() const;
  // Whether cluster_mode() allows the activity. Requires: the activity is fail_over, clean_up or change_definitions.
  // Raft decides these three, so it does not matter that cluster_mode() never reports `unsure`.
  bool allows(broker::Activity activity) const;
};

}  // namespace warren::cluster
