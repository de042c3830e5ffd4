// The rules of the election in which a queue's newly assigned owner compares its replica with the others, to find out
// whether it holds every confirmed message. Until it wins, it is a *candidate*. docs/internals/election.md explains the
// protocol with examples, and `tests/model` checks it. This is the view change of Viewstamped Replication: the
// controller chooses the view, and a replica answers only once it ignores the former owner.
//
// In a queue with members (such as a quorum queue), every confirmed batch is stored on a majority. A replica's
// *version* is the epoch and index of its last batch, and a replica is *verified* if it has caught up since its process
// started. So an undamaged replica holds all confirmed batches if
//
//   1. a majority of the members is verified and has no higher version, or
//   2. all members have answered, and no undamaged replica has a higher version.
//
// An absent member must not block the queue forever, so after a timeout a majority of undamaged replicas decides. The
// winner then lists the absent replicas as unmerged (retained_replicas.hpp).
//
// The new owner of a classic queue was in sync, so it holds every confirmed message unless its disk has lost some. It
// runs an election only if its replica was recovered from disk, or an unmerged replica is reachable. It concedes only
// to a replica that proves its own to be outdated, or that is certain to replace its own damaged one. It asks all
// nodes, not only its mirrors: a mirror that restarts may be replaced by an empty mirror, and still hold the best
// replica.
#pragma once

#include <map>
#include <variant>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/queue/move_timeouts.hpp"
#include "broker/queue/storage/queue_messages.hpp"
#include "mirror/merge.hpp"
#include "mirror/messages.hpp"
#include "mirror/stored_in_sync.hpp"

namespace warren::mirror {

// How long an election waits for a node that is reachable but does not answer. The owner of a damaged classic queue
// also waits this long for an unreachable node.
inline constexpr Instant kLongElectionWait_ms = 30'000;
// How long an election waits for an unreachable node if none of the replicas that answered can have lost writes. The
// wait covers nodes that are started together, one of them perhaps from an old disk snapshot.
inline constexpr Instant kShortElectionWait_ms = 1500;

// Records when each peer became unreachable, as far as this process knows. An election's timeout for an absent node
// counts from that time, so a node that has been down for an hour does not delay every later election again.
class Absences {
 public:
  // Call when the process starts its queues. Nodes that are already unreachable count as absent from `now`.
  void start(Instant now) { started_at_ = now; }
  void on_lost(NodeId node, Instant now) { lost_at_.try_emplace(node, now); }
  void on_found(NodeId node) { lost_at_.erase(node); }
  // The time at which the node's absence began. Requires: the node is unreachable.
  Instant since(NodeId node) const {
    const auto found = lost_at_.find(node);
    return found == lost_at_.end() ? started_at_ : found->second;
  }

 private:
  Instant started_at_ = 0;
  std::map<NodeId, Instant> lost_at_;
};

// The input of one step of an election: what the candidate knows locally. Requires: the referenced objects outlive the
// call.
struct Candidacy {
  const broker::Catalog& catalog;
  const broker::QueueDefinition& queue;  // the queue's definition, which names this node as the owner
  const broker::QueueMessages& messages;
  VersionResponse own;  // the state of the candidate's own replica
  const Absences& absences;
  // For a damaged replica of a classic queue: the in-sync set at the time this node's previous process ended. Null if
  // recovery could not determine it.
  const StoredInSync* last_in_sync = nullptr;
  // How long to wait for an unreachable member when the replicas that did answer may have lost writes in a crash.
  Instant member_wait_ms = broker::timeouts::kDefaultMemberWait_ms;
};

// The answers to the candidate's VersionRequests, by node.
using VersionAnswers = std::map<NodeId, VersionResponse>;

// The election is still open.
struct ElectionWait {
  Instant until = kNever;  // when the decision changes even without another answer; kNever if it never does
  std::vector<NodeId> unresponsive = {};  // the nodes whose answers are missing
  // The nodes that may hold the only intact copy of a message. The catalog must list them.
  std::vector<NodeId> awaited = {};
};

// Another node holds a better replica.
struct Concession {
  NodeId winner;
};

// The candidate may serve once it has merged the replicas in `merged` and the catalog lists those in `unmerged`.
struct ElectionWin {
  std::vector<MergeSource> merged = {};  // replicas that may hold confirmed messages which the candidate lacks
  std::vector<NodeId> unmerged = {};     // replicas that may hold such messages too, but cannot be merged now
  // After the merge, every message below this position that the candidate lacks has been removed from the queue.
  Position complete_below = 1;
  bool lacks_member = false;  // a member did not answer in time, after a crash that may have lost writes
};

using ElectionDecision = std::variant<ElectionWait, Concession, ElectionWin>;

// Whether the new owner of a queue must run an election before it relies on its local replica, whose state is `trust`.
bool needs_election(const broker::Catalog& catalog, const broker::QueueDefinition& queue, broker::Trust trust);

// Decides an election that began at `began_at`. It guarantees that a replica which may hold a confirmed message that
// the winner lacks is merged or listed. Requires: the queue's members are not suspended.
ElectionDecision decide_election(const Candidacy& candidacy, const VersionAnswers& answers, Instant began_at,
                                 Instant now);

}  // namespace warren::mirror
