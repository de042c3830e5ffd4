// A shard's replica of the catalog. Applies commands and snapshots to the catalog, and returns the actions that the
// shard must take as a result.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "base/ids.hpp"
#include "base/log_line.hpp"
#include "base/time.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/catalog/codec/catalog_image.hpp"
#include "broker/catalog/peer_state.hpp"
#include "broker/session/session_messages.hpp"
#include "shard/queues/ownership.hpp"
#include "shard/shard_settings.hpp"

namespace warren::shard {

// ---- actions for the queues ----

// Starts the shard's queues, because the catalog is up to date for the first time since the process started.
struct StartQueues {};
// Makes the shard host the queue as the catalog says, because the queue is new or its owner or mirrors have changed.
struct ReconcileQueue {
  QueueId queue;
};
// An out-of-sync mirror on this node is promoted to owner, so messages may be lost. A ReconcileQueue action follows.
struct ReportUnsyncedPromotion {
  QueueId queue;
};
// Like ReconcileQueue, for many queues whose owner or mirrors may have changed: all queues in the catalog or, if
// `hosted` is set, only the queues and mirrors that this shard hosts.
struct ReconcileQueues {
  bool hosted = false;
};
// Drops a queue from the shard, because it was deleted from the catalog.
struct DropQueue {
  QueueId queue;
};
// The cluster has removed this node. The queues that it owned stop serving, but their messages are kept as replicas.
struct KeepQueues {
  std::vector<broker::QueueDefinition> queues;
};
struct ApplyPolicies {
  // Reapply the settings even to queues whose policy is unchanged, because a ram node's manifest may lack their
  // arguments.
  bool to_all = false;
  std::vector<VhostId> vhosts = {};  // the vhosts whose policies have changed; ignored if `to_all`
};
// Transfers the queues that this node owns to other nodes, because this node is draining or refuses clients.
struct TransferQueues {};
// A snapshot has replaced the catalog. The fields describe the old catalog, so that the shard can detect a change of
// generation.
struct CompareGenerations {
  broker::CatalogCounters former;
  Epoch last_epoch;
};
// A queue of the old catalog is missing from the snapshot. It was deleted, or a later log entry will declare it.
struct ReviewMissingQueue {
  QueueOwnership queue;
};
// The catalog now lists this node as up. If a generation was discarded, the shard checks whether the new catalog has
// reached that generation's last epoch, which ends the generation change (see QueueReconciler).
struct CheckDiscardedGeneration {};

// ---- actions for changes of peers ----

// The node is down or unreachable, but may return. Queues that do not need the node continue, and everything else
// waits: no batch in flight to or from the node is lost.
struct AwaitPeer {
  NodeId node;
};
// Treats a peer as failed: all batches in flight to or from that node are lost.
struct DropPeer {
  broker::NodeLoss lost;
  bool reset_connection = false;  // the driver must reset the batch stream with the node
};
// Ends the wait for an absent peer: either the node is back, or its process is known to have ended.
struct ResolvePeer {
  broker::NodeLoss found;
};
// Makes the shard recheck the clients that wait for a replicated queue, for current definitions or for a majority. They
// may be able to continue, or must now be refused.
struct EndWaits {};

struct RestartPeer {
  NodeId node;
};
struct ChangeOwners {
  std::vector<broker::OwnerChanged> changes;
  bool missed = false;  // the changes come from a snapshot, so intermediate owners are unknown
};

// ---- other actions ----

// Partitioned queues have changed. Sessions update their view of the partitions, and the shard sends RoutesFlushed to
// each partition that is handing over slots.
struct UpdatePartitions {
  std::vector<QueueId> queues;  // the first partition of each queue; some of the queues may have been deleted
};

// Closes all client connections, because this process has stopped serving clients or has lost a split brain.
struct CloseSessions {
  std::string reason;
};
// Closes the connections that own or consume from queues that the cluster deleted during an outage of this
// node. Client libraries declare their queues again when they reconnect, but not when a consumer is canceled.
struct CloseSubscribers {
  std::set<QueueId> queues;
  std::set<SessionRef> exclusive_owners;

  // `exclusive_owner` is unset if the queue is not exclusive.
  void add(QueueId queue, const SessionRef& exclusive_owner) {
    queues.insert(queue);
    if (exclusive_owner.id) exclusive_owners.insert(exclusive_owner);
  }
};
// Closes the connections for which the catalog has a close_reason(), and cancels the consumers that it forbids.
struct ReviewSessions {
  std::string user = {};  // the user whose sessions to review; if empty, all sessions
};
// Deletes the exclusive queues whose sessions on this shard have ended. A session normally deletes its own queues. But
// if that deletion was committed only in a discarded generation, the queues reappear in the catalog, and no client
// could use or delete them.
// Requires: the catalog lists this process, so the queues do not belong to an earlier process of this node.
struct DeleteAbandonedQueues {};
struct WriteLog {
  LogLine line;
};

using CatalogAction =
    std::variant<StartQueues, ReconcileQueue, ReconcileQueues, DropQueue, KeepQueues, ApplyPolicies, TransferQueues,
                 CompareGenerations, ReviewMissingQueue, CheckDiscardedGeneration, AwaitPeer, DropPeer, ResolvePeer,
                 RestartPeer, ChangeOwners, UpdatePartitions, CloseSessions, CloseSubscribers, ReviewSessions,
                 DeleteAbandonedQueues, WriteLog, ReportUnsyncedPromotion, EndWaits>;
// The actions that a catalog change requires. The shard must execute these actions in order, before it applies another
// change to the catalog.
using CatalogActions = std::vector<CatalogAction>;

struct AppliedCommand {
  Result<broker::CatalogChanges, broker::ClientError> changes;  // on an error, the catalog is unchanged
  CatalogActions actions;  // what the shard must do as a result; empty unless has_changed()

  bool has_changed() const { return changes.ok() && !changes->changes.empty(); }
};

// Holds the catalog, and tracks whether the shard's queues are running. The queues start once the catalog lists this
// process as up, because only then is the catalog known to be up to date.
//
// A node that is removed from the cluster keeps its messages, although the catalog deletes its queues: the operator's
// `reset` or `join_cluster` may still fail, and a forced recovery on a node that has missed the removal makes this one
// a member again, with its queues. Only an operator's command that succeeds erases the data.
class CatalogReplica {
 public:
  explicit CatalogReplica(const cluster::NodeIdentity& identity)
      : self_(identity.self), incarnation_(identity.incarnation) {}

  const broker::Catalog& catalog() const { return catalog_; }
  bool queues_run() const { return queues_run_; }
  // Whether the last snapshot lists an earlier process of this node instead of this one. If so, even started queues
  // must process nothing: this process may lack messages that the earlier one held, and as owner it would remove those
  // messages from the mirrors.
  bool lists_former_process() const { return lists_former_process_; }
  // Whether this node is up according to the catalog, and neither draining nor stopped by an operator.
  bool is_serving() const { return is_registered() && !refuses_clients_ && !catalog_.node(self_)->draining; }
  // Whether this node would be serving, except that its peers have marked it as down because it was unresponsive.
  bool is_rejoining() const;
  bool refuses_clients() const { return refuses_clients_; }
  CatalogActions refuse_clients(bool on);

  // ---- start ----

  // Loads the stored definitions into the catalog, if there are any. Returns a report of the repairs that they needed.
  broker::RestoreReport restore(const ShardSettings& settings);
  // If this node founds a cluster, adds the first definitions and the node itself, unless they were restored. Calls
  // `on_applied` after each command. The shard need not act on these commands, because the queues do not run yet.
  void bootstrap(const ShardSettings& settings, const std::function<void(const broker::CatalogChanges&)>& on_applied);

  // ---- changes ----

  AppliedCommand apply(const broker::Command& command);
  // Begins a generation after a forced recovery. It cannot fail.
  AppliedCommand start_generation(const broker::Catalog::NewGeneration& generation);
  // Returns whether the queues must start now, with the current catalog, because the snapshot `next` belongs to another
  // generation; if so, marks them as running. This happens when a node forces a recovery and restarts before it adopts
  // another generation. Its queues must start as its own log left them, so that the divergent messages can be found.
  bool start_before(const broker::CatalogImage& next);
  CatalogActions replace(const broker::CatalogImage& image);
  // Records what this node has observed of its peers. An empty result means that the shard need not react.
  CatalogActions set_peers(const broker::PeerStates& peers);

  CatalogActions set_cluster_state(const broker::ClusterState& cluster_state, Instant now);
  // Returns a copy of the catalog for other shards.
  std::shared_ptr<const broker::CatalogImage> image() const;

 private:
  // The state of the catalog before a snapshot replaced it, for comparison with the snapshot.
  struct Former {
    std::vector<QueueOwnership> queues;
    std::vector<broker::NodeDefinition> nodes;
    std::vector<std::uint64_t> generations;
    NodeId partner;
    std::map<QueueId, SessionRef> exclusive_owners;  // of the exclusive queues of this node
  };

  // Whether the catalog says that this process is up.
  bool is_registered() const;
  // Whether a node's process is known to have ended, so that it cannot return.
  bool has_ended(NodeId node) const;
  // Applies a command to the catalog, and detects whether it removes this node from the cluster.
  Result<broker::CatalogChanges, broker::ClientError> apply_to_catalog(const broker::Command& command,
                                                                       CatalogActions& actions);
  KeepQueues own_queues() const;
  // While this node is removed from the cluster, filters out the actions that would drop its kept messages. Must be
  // called with the complete actions of every catalog change.
  void guard_kept_queues(CatalogActions& actions);
  // Appends the actions that the applied changes require. `is_forced`: the changes come from a forced recovery.
  void react(const broker::CatalogChanges& applied, bool is_forced, CatalogActions& actions);
  void react_to_queue(const broker::Change& change, ChangeOwners& moves, CatalogActions& actions) const;
  void react_to_loss(NodeId node, bool is_forced, CatalogActions& actions) const;
  void react_to_node(const broker::Change& change, CatalogActions& actions);
  Former describe() const;
  // Each returns the queues that this process has lost while it was marked down: through a command, or in a snapshot.
  CloseSubscribers lost_queues(const broker::Command& command, const broker::CatalogChanges& applied) const;
  CloseSubscribers lost_queues(const Former& former) const;
  void compare_nodes(const Former& former, CatalogActions& actions) const;
  bool was_marked_down(const Former& former) const;
  bool has_begun_draining(const Former& former) const;

  NodeId self_;
  std::uint64_t incarnation_;
  broker::Catalog catalog_;
  // The queues that the catalog contained before this node was removed from the cluster. Set until the catalog lists
  // this process as running again.
  std::optional<std::vector<QueueOwnership>> kept_;
  bool queues_run_ = false;
  bool lists_former_process_ = false;
  bool refuses_clients_ = false;
};

}  // namespace warren::shard
