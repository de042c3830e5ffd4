// A shard's copy of the catalog. Applies commands and snapshots to it, and says what the shard has to do because of
// them.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/ids.hpp"
#include "base/log_line.hpp"
#include "base/time.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/catalog/codec/catalog_image.hpp"
#include "broker/session/session_messages.hpp"
#include "cluster/controller/members/absent_peers.hpp"
#include "shard/queues/ownership.hpp"
#include "shard/shard_settings.hpp"

namespace warren::shard {

// ---- actions for the queues ----

// The catalog is up to date for the first time.
struct StartQueues {};
// The queue is new, or has another owner or other mirrors.
struct ReconcileQueue {
  QueueId queue;
};
// A mirror of this node that is not in sync becomes the owner. ReconcileQueue follows.
struct ReportUnsyncedPromotion {
  QueueId queue;
};
// Any queue may have another owner or other mirrors: those of the catalog, or those that this shard hosts.
struct ReconcileQueues {
  bool hosted = false;
};
// The queue was deleted.
struct DropQueue {
  QueueId queue;
};
// The cluster has removed this node. These queues of it stop, and their messages stay as copies.
struct KeepQueues {
  std::vector<broker::QueueDefinition> queues;
};
struct ApplyPolicies {
  bool to_all = false;  // also to queues whose policy is the same: a ram node's manifest lacks most arguments
};
// Other nodes take over the queues of this one.
struct TransferQueues {};
// A snapshot has replaced the catalog, which was like this before.
struct CompareGenerations {
  broker::CatalogCounters former;
  Epoch last_epoch;
};
// The queue is not in the snapshot. A later entry may still declare it.
struct ReviewMissingQueue {
  QueueOwnership queue;
};
// The catalog knows that this node is up, and may have caught up with the generation that was discarded.
struct CheckDiscardedGeneration {};

// ---- actions for what other nodes have here ----

// The node is down or unreachable, but may return. Queues that can do without it continue, and all else waits: nothing
// on its way to or from the node is lost.
struct AwaitPeer {
  NodeId node;
};
// Everything on its way to or from the node is lost.
struct DropPeer {
  broker::NodeLoss lost;
  bool reset_connection = false;  // the driver must reset the batch stream with the node
};
// A lost node is back, or its process has ended.
struct ResolvePeer {
  broker::NodeLoss found;
};
struct RestartPeer {
  NodeId node;
};
struct ChangeOwners {
  std::vector<broker::OwnerChanged> changes;
  bool missed = false;  // this shard has not seen the commands
};

// ---- other actions ----

// Sessions follow the partitions of their queues, and the shard flushes its routes to the sources of hand-overs.
struct UpdatePartitions {
  std::vector<QueueId> queues;  // their first partitions; some may be deleted
};

// Closes all connections, because this process does not serve.
struct CloseSessions {
  std::string reason;
};
// Closes the connections for which the catalog has a close_reason().
struct ReviewSessions {};
// Deletes the exclusive queues of this shard's sessions that have ended. A session deletes them itself, but if only a
// discarded generation has committed that, they are back in the catalog, and no client could use or delete them.
// Requires: the catalog lists this process, so the queues are not those of a former one.
struct DeleteAbandonedQueues {};
struct WriteLog {
  LogLine line;
};

using CatalogAction =
    std::variant<StartQueues, ReconcileQueue, ReconcileQueues, DropQueue, KeepQueues, ApplyPolicies, TransferQueues,
                 CompareGenerations, ReviewMissingQueue, CheckDiscardedGeneration, AwaitPeer, DropPeer, ResolvePeer,
                 RestartPeer, ChangeOwners, UpdatePartitions, CloseSessions, ReviewSessions, DeleteAbandonedQueues,
                 WriteLog, ReportUnsyncedPromotion>;
// In the order in which the shard must take them, before it applies anything else.
using CatalogActions = std::vector<CatalogAction>;

struct AppliedCommand {
  Result<broker::CatalogChanges, broker::ClientError> changes;  // an error: the catalog is as it was
  CatalogActions actions;                                       // none unless has_changed()

  bool has_changed() const { return changes.ok() && !changes->changes.empty(); }
};

// Knows whether the queues of this shard run, which is from when the catalog says that this process is up, because only
// then is it up to date.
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
  // Whether a snapshot lists another process of this node. Then the queues must rest although they run: this process
  // may lack messages that the listed one had, and as their owner it would remove them from the mirrors.
  bool lists_former_process() const { return lists_former_process_; }
  // Whether this node is up according to the catalog, and neither draining nor stopped by an operator.
  bool is_serving() const { return is_registered() && !refuses_clients_ && !catalog_.node(self_)->draining; }
  // Whether this node would be serving if the other ones had not taken its silence for a failure.
  bool is_rejoining() const;
  bool refuses_clients() const { return refuses_clients_; }
  CatalogActions refuse_clients(bool on);

  // ---- start ----

  // Fills the catalog with the stored definitions, if there are any. Returns what had to be repaired in them.
  broker::RestoreReport restore(const ShardSettings& settings);
  // If this node founds a cluster, adds the first definitions and the node itself, unless they were restored. Calls
  // `on_applied` after each command. There are no actions, because the queues do not run yet.
  void bootstrap(const ShardSettings& settings, const std::function<void(const broker::CatalogChanges&)>& on_applied);

  // ---- changes ----

  AppliedCommand apply(const broker::Command& command);
  // Begins a generation after a forced recovery. It cannot fail.
  AppliedCommand start_generation(const broker::Catalog::NewGeneration& generation);
  // Whether the queues must start with the present catalog, because `next` belongs to another generation. A node that
  // forced a recovery may restart before it follows another generation. Its queues then start as its own log left them,
  // so that it finds the divergent messages.
  bool start_before(const broker::CatalogImage& next);
  CatalogActions replace(const broker::CatalogImage& image);
  // No actions: no change.
  CatalogActions set_absent(const cluster::AbsentPeers& absent);

  // Returns a copy of the catalog for other shards.
  std::shared_ptr<const broker::CatalogImage> image() const;

 private:
  // The objects of the replaced catalog.
  struct Former {
    std::vector<QueueOwnership> queues;
    std::vector<broker::NodeDefinition> nodes;
    std::vector<std::uint64_t> generations;
  };

  // Whether the catalog says that this process is up.
  bool is_registered() const;
  // Whether a node's process is known to have ended, so that it cannot return.
  bool has_ended(NodeId node) const;
  // Applies a command, and notices whether it removes this node.
  Result<broker::CatalogChanges, broker::ClientError> apply_to_catalog(const broker::Command& command,
                                                                       CatalogActions& actions);
  KeepQueues own_queues() const;
  // Must see all actions of a change of the catalog, because it takes out those that would drop kept messages.
  void guard_kept_queues(CatalogActions& actions);
  // `is_forced`: the changes are those of a forced recovery.
  void react(const broker::CatalogChanges& applied, bool is_forced, CatalogActions& actions);
  void react_to_queue(const broker::Change& change, ChangeOwners& moves, CatalogActions& actions) const;
  void react_to_loss(NodeId node, bool is_forced, CatalogActions& actions) const;
  void react_to_node(const broker::Change& change, CatalogActions& actions);
  Former describe() const;
  void compare_nodes(const Former& former, CatalogActions& actions) const;
  bool was_marked_down(const Former& former) const;
  bool has_begun_draining(const Former& former) const;

  NodeId self_;
  std::uint64_t incarnation_;
  broker::Catalog catalog_;
  // The queues of the catalog before it removed this node, until it lists this process as running again.
  std::optional<std::vector<QueueOwnership>> kept_;
  bool queues_run_ = false;
  bool lists_former_process_ = false;
  bool refuses_clients_ = false;
};

}  // namespace warren::shard
