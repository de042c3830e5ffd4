// The owner's decisions about the copies that the catalog retains (docs/internals/election.md): which ones a winner
// lists as unmerged, and when one is released.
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
#include "broker/queue/storage/stamp.hpp"
#include "mirror/merge.hpp"
#include "mirror/messages.hpp"

namespace warren::mirror {

class Replicator;

// Returns the retained copies of the queue after an election that these nodes have missed. `own` and `messages`: the
// winner's copy, which lacks only removed messages below `complete_below`. If the catalog has the result already, a
// further call returns the same.
broker::RetainedCopies with_unmerged(const broker::QueueDefinition& queue, std::span<const NodeId> nodes,
                                     const broker::CopyState& own, const broker::QueueMessages& messages,
                                     Position complete_below);

// Returns the retained copies of the queue while damage makes an election or a repair wait for these nodes. Those that
// are away become unmerged copies without gaps, so that no command gives them up unnoticed.
broker::RetainedCopies with_awaited(const broker::Catalog& catalog, const broker::QueueDefinition& queue,
                                    std::span<const NodeId> nodes);

// The queues with a chunk under repair, each with the nodes that alone may still have messages of it.
using OpenRepairs = std::map<QueueId, std::vector<NodeId>>;

// Returns the part of an unmerged copy that must be merged, now that its state is known. None: it cannot have more.
std::optional<MergeSource> merge_source_of(const broker::UnmergedCopy& copy, const broker::CopyState& state);

// Limits the repeats of a proposal whose effect the catalog does not show yet.
class ProposalTimer {
 public:
  // Returns whether the proposal must be made now: it is the first one for this version of the mirrors, or may be lost.
  bool is_due(const broker::QueueDefinition& queue, Instant now);
  Instant repeats_at() const { return repeats_at_; }

 private:
  std::uint64_t mirrors_version_ = 0;
  Instant repeats_at_ = 0;
};

// The input of one step of a CopyRelease. Requires: the referenced objects outlive the call.
struct ServingOwner {
  const broker::Catalog& catalog;
  const broker::QueueDefinition& queue;  // its owner is this node
  const broker::QueueMessages& messages;
  const broker::PositionSet& reserved;     // see MirrorEffects
  const Replicator* replicator = nullptr;  // null: the queue has no mirrors
  std::uint64_t last_write = 0;            // the WAL write that has the last record so far
  std::uint64_t durable_write = 0;
  bool may_append = true;                               // the queue and its disk can take a batch of messages
  const std::vector<NodeId>* repair_sources = nullptr;  // its entry in OpenRepairs; null: it has none
};

// Releases the retained copies of one queue, from the end of its election to the end of the epoch.
//
// A former mirror is released when its successors are in sync, and no chunk is under repair. An unmerged copy is
// examined when its node is reachable, one at a time:
//
//   its stamp is not higher, or it has no message in the gaps   it is released
//   it has such messages                                        the queue asks for a new epoch, whose candidate merges
//                                                               them; then it is released
//
// A stream has given their offsets to other messages by then. It appends them, and needs no new epoch.
class CopyRelease {
 public:
  // `merged`: the unmerged copies whose messages the candidate has fetched. Requires: `last_id` numbers the
  // replications of this shard, and outlives this.
  CopyRelease(std::vector<NodeId> merged, ReplicationId& last_id, MergeTurns& turns)
      : last_id_(last_id), turns_(turns), merged_(std::move(merged)) {}

  // Returns whether the reply comes from the copy that is being examined. Then step() must follow.
  bool on(NodeId from, const ReplicationBody& reply, const Now& now);
  // Messages from and to this node were lost, or it may run another process now. step() must follow.
  void on_peer_changed(NodeId node);
  // Must follow every change of the definition or the policy. Returns the messages that a stream must append before
  // the end of its batch.
  std::vector<broker::QueuedMessage> step(const ServingOwner& owner, Instant now,
                                          std::vector<OutboundReplication>& outbound, broker::OwnerProposals proposals);
  // When step() is due without input.
  Instant deadline() const { return deadline_; }

 private:
  struct Examination {
    broker::UnmergedCopy copy;
    Instant asks_at = 0;                          // for its state
    std::optional<broker::CopyState> state = {};  // its answer
    std::optional<Merge> merge = {};              // only after that
  };
  // The end of all merged messages in the WAL and in the batches.
  struct MergedEnd {
    std::uint64_t write = 0;
    std::uint64_t batch = 0;
  };

  void choose_copy(const ServingOwner& owner);
  // Requires: examination_.
  std::vector<broker::QueuedMessage> examine(const ServingOwner& owner, Instant now,
                                             std::vector<OutboundReplication>& outbound);
  void end_examination(Instant now);
  bool are_merged_messages_safe(const ServingOwner& owner, Instant now);

  ReplicationId& last_id_;
  MergeTurns& turns_;
  std::unique_ptr<Examination> examination_;  // null: none
  std::vector<NodeId> merged_;                // unmerged copies that have nothing more; until the catalog releases them
  std::optional<MergedEnd> merged_end_;       // none: merged_ has grown since it was taken
  broker::PositionSet appended_;              // the former positions of the messages that step() has returned
  bool needs_election_ = false;               // never taken back
  ProposalTimer proposal_;
  Instant deadline_ = kNever;
};

}  // namespace warren::mirror
