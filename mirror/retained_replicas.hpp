// The owner's decisions about retained replicas, which the catalog protects because they may hold messages that the
// owner lacks (docs/internals/election.md): which replicas an election winner lists as unmerged, and when a replica is
// released.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/queue/proposals.hpp"
#include "broker/queue/storage/queue_messages.hpp"
#include "broker/queue/storage/replica_version.hpp"
#include "mirror/merge.hpp"
#include "mirror/messages.hpp"

namespace warren::mirror {

class Replicator;

// Returns the queue's retained replicas, with `nodes` listed as unmerged because they missed an election. `own` and
// `messages` describe the winner's replica. Any message below `complete_below` that the winner lacks was removed, not
// lost. Idempotent: once the catalog contains the result, another call returns the same result.
broker::RetainedReplicas with_unmerged(const broker::QueueDefinition& queue, std::span<const NodeId> nodes,
                                       const broker::ReplicaState& own, const broker::QueueMessages& messages,
                                       Position complete_below);

// Returns the queue's retained replicas, with the unreachable `nodes` listed as awaited, so that no operator command
// discards their data unnoticed. Used while an election or chunk repair waits for `nodes` because of damage.
broker::RetainedReplicas with_awaited(const broker::Catalog& catalog, const broker::QueueDefinition& queue,
                                      std::span<const NodeId> nodes);

// Maps each queue with a chunk under repair to the only nodes that may still hold that chunk's messages.
using OpenRepairs = std::map<QueueId, std::vector<NodeId>>;

// Returns the positions to fetch from an unmerged replica, given the state that it reported. None if the replica cannot
// hold any message that the owner lacks.
std::optional<MergeSource> merge_source_of(const broker::UnmergedReplica& replica, const broker::ReplicaState& state);

// Limits how often a proposal is repeated while the catalog does not show its effect yet.
class ProposalTimer {
 public:
  // Returns whether to propose now: either nothing was proposed for the queue's current mirrors_version, or the last
  // proposal is so old that it may have been lost.
  bool is_due(const broker::QueueDefinition& queue, Instant now);
  Instant repeats_at() const { return repeats_at_; }

 private:
  std::uint64_t mirrors_version_ = 0;
  Instant repeats_at_ = 0;
};

// The state of a queue on its owner, as ReplicaRelease reads it. Requires: the referenced objects outlive the call.
struct ServingOwner {
  const broker::Catalog& catalog;
  const broker::QueueDefinition& queue;  // the queue, which this node owns
  const broker::QueueMessages& messages;
  const broker::PositionSet& reserved;     // the positions at which this node stores divergent messages
  const Replicator* replicator = nullptr;  // the queue's replicator; null if it has no mirrors
  std::uint64_t last_write = 0;            // the WAL write that contains the latest record
  std::uint64_t durable_write = 0;
  bool may_append = true;  // the queue and its disk can take a batch of messages
  // The only nodes that may still hold a chunk that is under repair; null if no chunk is under repair.
  const std::vector<NodeId>* repair_sources = nullptr;
};

// Releases the retained replicas of one queue (those kept because they may hold messages that the owner lacks) once
// they are no longer needed. Runs from the end of the queue's election to the end of the epoch.
//
// A former mirror is released when its successors are in sync and no chunk is under repair. Unmerged replicas are
// examined one at a time, when their nodes are reachable. The gaps are the positions that the election winner lacked:
//
//   no higher version, or no message in the gaps                it is released
//   it has such messages                                        the queue asks for a new epoch, whose candidate merges
//                                                               them; then it is released
//
// A stream has already assigned the offsets of those messages to others, so it appends them and needs no new epoch.
class ReplicaRelease {
 public:
  // `merged`: the unmerged replicas whose messages the candidate has already fetched. Requires: `last_id` is the
  // shard's counter of replication ids, and outlives this.
  ReplicaRelease(std::vector<NodeId> merged, ReplicationId& last_id, MergeTurns& turns)
      : last_id_(last_id), turns_(turns), merged_(std::move(merged)) {}

  // Handles a reply, and returns whether it came from the replica that is being examined. If so, step() must follow.
  bool on(NodeId from, const ReplicationBody& reply, const Now& now);
  // Call when messages to or from `node` were lost, or the node may have restarted. An examination of its replica
  // starts over. step() must follow.
  void on_peer_changed(NodeId node);
  // Continues the examination, and proposes the releases that are due. Must be called after every change of the
  // definition or policy. Returns the recovered messages that a stream must append before the end of its batch.
  std::vector<broker::QueuedMessage> step(const ServingOwner& owner, Instant now,
                                          std::vector<OutboundReplication>& outbound, broker::OwnerProposals proposals);
  // The time at which step() must be called even if no input arrives.
  Instant deadline() const { return deadline_; }

 private:
  struct Examination {
    NodeId node;
    // The replica's entry in the catalog's unmerged list; none if the replica is only listed as awaited.
    std::optional<broker::UnmergedReplica> replica = {};
    Instant asks_at = 0;                             // when to send the next VersionRequest
    std::optional<broker::ReplicaState> state = {};  // the replica's answer to the VersionRequest
    // Fetches the replica's messages; started only once `state` is known.
    std::optional<Merge> merge = {};
  };
  // The WAL write and the replication batch that must be durable for all merged messages to be safe.
  struct MergedEnd {
    std::uint64_t write = 0;
    std::uint64_t batch = 0;
  };

  void choose_replica(const ServingOwner& owner);
  // Advances the current examination, and returns the messages for step() to return. Requires: `examination_` is set.
  std::vector<broker::QueuedMessage> examine(const ServingOwner& owner, Instant now,
                                             std::vector<OutboundReplication>& outbound);
  void end_examination(Instant now);
  bool are_merged_messages_safe(const ServingOwner& owner, Instant now);

  ReplicationId& last_id_;
  MergeTurns& turns_;
  // The running examination of a retained replica; null if there is none.
  std::unique_ptr<Examination> examination_;
  std::vector<NodeId> merged_;  // replicas with nothing left to merge, until the catalog releases them
  // What must be durable before the merged replicas are released. Reset whenever merged_ grows.
  std::optional<MergedEnd> merged_end_;
  broker::PositionSet appended_;  // the former positions of the messages that step() has returned
  bool needs_election_ = false;   // a merge requires a new epoch; never reset
  ProposalTimer proposal_;
  Instant deadline_ = kNever;
};

}  // namespace warren::mirror
