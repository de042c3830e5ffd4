// The election in which a queue's newly assigned owner compares its replica with the others, to find out whether it
// holds every confirmed message. Until it wins, it is a *candidate*. docs/internals/election.md explains the protocol
// with examples, and `tests/model` checks it. This is the view change of Viewstamped Replication: the controller
// chooses the view, and a replica answers only once it ignores the former owner.
//
// In a queue with members (such as a quorum queue), every confirmed batch is stored on a majority. A replica's *stamp*
// is the epoch and index of its last batch, and a replica is *verified* if it has caught up since its process started.
// So an undamaged replica holds all confirmed batches if
//
//   1. a majority of the members is verified and has no higher stamp, or
//   2. all members have answered, and no undamaged replica has a higher stamp.
//
// An absent member must not block the queue forever, so after a timeout a majority of undamaged replicas decides. The
// winner then lists the absent replicas as unmerged (retained_copies.hpp).
//
// The new owner of a classic queue was in sync, so it holds every confirmed message unless its disk has lost some. It
// runs an election only if its replica was recovered from disk, or an unmerged replica is reachable. It concedes only
// to a replica that proves its own to be outdated, or that is certain to replace its own damaged one. It asks all
// nodes, not only its mirrors: a mirror that restarts may be replaced by an empty mirror, and still hold the best
// replica.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/queue/move_timeouts.hpp"
#include "broker/queue/proposals.hpp"
#include "broker/queue/storage/queue_messages.hpp"
#include "mirror/merge.hpp"
#include "mirror/messages.hpp"
#include "mirror/retained_copies.hpp"
#include "mirror/stored_in_sync.hpp"

namespace warren::mirror {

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
  const broker::QueueDefinition& queue;  // its owner is this node
  const broker::QueueMessages& messages;
  StampResponse own;  // the state of the candidate's own replica
  const Absences& absences;
  // For a damaged replica of a classic queue: the in-sync set at the time this node's previous process ended. Null if
  // recovery could not determine it.
  const StoredInSync* last_in_sync = nullptr;
  // How long to wait for an unreachable member when the replicas that did answer may have lost writes in a crash.
  Instant member_wait_ms = broker::timeouts::kDefaultMemberWait_ms;
};

// The output of an election step: messages to other replicas, and catalog proposals. Requires: the referenced objects
// outlive the call.
struct ElectionEffects {
  std::vector<OutboundReplication>& outbound_replication;
  broker::OwnerProposals proposals;
};

// One election of one queue in one epoch. The host of the queue creates it with the epoch if is_needed(), passes it the
// answers of the other replicas, and calls step() until the candidate has won. Meanwhile the queue confirms nothing,
// delivers nothing and replicates nothing.
//
// An election normally takes one round trip. The commands of clients wait for it (shard/queues/queue_gate).
class Election {
 public:
  // The timeout for a node that is reachable but does not answer. Also how long the owner of a damaged classic queue
  // waits for an unreachable node.
  static constexpr Instant kLongWait_ms = 30'000;
  // The timeout for an unreachable node when none of the replicas that answered can have lost writes. It allows for
  // nodes that are started together, one of them perhaps from an old disk snapshot.
  static constexpr Instant kShortWait_ms = 1500;

  enum class Outcome : std::uint8_t {
    open,             // no result yet
    won,              // the candidate may serve, after merging merge_sources() and calling list_unmerged()
    won_without_all,  // like `won`, but a member that may hold a better replica did not answer in time
    won_with_damage,  // like `won`, but the candidate's replica is damaged
    conceded,         // another replica is better; returned once, then `open` until the epoch ends
  };

  // Whether the new owner of a queue must run an election before it relies on its local replica, whose state is
  // `trust`.
  static bool is_needed(const broker::Catalog& catalog, const broker::QueueDefinition& queue, broker::Trust trust);

  explicit Election(Instant now) : began_at_(now), deadline_(now) {}

  // Clears the deadline. Call it instead of step() while the catalog does not list the queue in this election's epoch.
  void rest() { deadline_ = kNever; }

  // Concedes without naming a winner, so that the controller begins a new epoch with the same candidate.
  void withdraw(Instant now) {
    winner_ = NodeId();
    deadline_ = now;
  }

  void on(NodeId from, const StampResponse& response) { answers_[from] = response; }
  // Call when messages to or from `node` were lost, or the node may have restarted. Its answer is discarded and
  // requested again, because a replica is no longer verified after a restart.
  void on_peer_changed(NodeId node);
  // Requests the stamps of the other replicas, and decides the election if possible. Must be called after every input
  // and every change of the queue's definition.
  Outcome step(const Candidacy& candidacy, Instant now, ElectionEffects effects);
  // The time at which step() must be called even if no input arrives.
  Instant deadline() const { return deadline_; }
  // The node with the better replica, after Outcome::conceded.
  NodeId winner() const { return winner_.value_or(NodeId()); }
  // The replicas that may hold confirmed messages which the candidate lacks; usually none. Requires: the last step()
  // returned a win.
  std::vector<MergeSource> merge_sources(const Candidacy& candidacy) const;
  // Returns true if the catalog lists the replicas that missed this election as unmerged, which protects them from
  // being overwritten. Otherwise proposes that change and returns false. Requires: the last step() returned a win.
  bool list_unmerged(const Candidacy& candidacy, Instant now, ElectionEffects effects);

 private:
  struct Copy {
    NodeId node;
    StampResponse state;
  };

  void ask(const Candidacy& candidacy, const std::vector<NodeId>& others, Instant now, ElectionEffects& effects);
  // Returns the candidate's own replica, followed by the replicas of those `others` that have answered.
  std::vector<Copy> copies_of(const Candidacy& candidacy, const std::vector<NodeId>& others) const;
  // choose_member() decides for a queue with members, and choose_mirror() for a classic queue. Both return the node
  // that should own the queue, or none if still undecided. `silent`: the voting nodes that have not answered.
  NodeId choose_member(const Candidacy& candidacy, const std::vector<Copy>& copies, const std::vector<NodeId>& silent,
                       Instant now);
  NodeId choose_mirror(const Candidacy& candidacy, const std::vector<Copy>& copies, const std::vector<NodeId>& silent,
                       Instant now);
  // Requests the stamps of the reachable replicas that an earlier election left unmerged. Returns whether the winner
  // must still wait for one of these answers.
  bool awaits_unmerged(const Candidacy& candidacy, Instant now, ElectionEffects& effects);
  // The replicas of the other voting nodes that have answered and may contain messages.
  std::vector<Copy> other_copies(const Candidacy& candidacy) const;
  // Returns the undamaged replica with the highest stamp, or null. Below its known_end, that replica lacks only
  // messages that were removed.
  static const Copy* find_best_intact(const std::vector<Copy>& copies);
  // Returns true if the catalog already lists `copies` as the queue's retained replicas. Otherwise proposes that list
  // and returns false.
  bool retain(const broker::QueueDefinition& queue, broker::RetainedCopies copies, Instant now,
              ElectionEffects& effects);
  // Returns whether `time` has been reached. If not, lowers the deadline so that step() runs at that time.
  bool has_come(Instant time, Instant now);
  // Whether the timeouts for all `nodes` have expired. An unreachable node gets `wait_ms` from the start of its
  // absence. A reachable node that is slow to answer always gets kLongWait_ms from the start of the election.
  bool has_waited_for(const Candidacy& candidacy, const std::vector<NodeId>& nodes, Instant wait_ms, Instant now);

  Instant began_at_;
  Instant deadline_;
  std::map<NodeId, StampResponse> answers_;
  std::map<NodeId, Instant> asked_at_;  // when the last StampRequest was sent to each node
  bool has_given_up_waiting_ = false;   // the last decision was made after a crash, without some member's answer
  std::vector<NodeId> unheard_;         // nodes that may hold confirmed messages which the chosen replica lacks
  std::vector<NodeId> awaited_;         // absent nodes that the last step waited for because a replica is damaged
  ProposalTimer listing_;               // paces the proposals that list unheard_ and awaited_ in the catalog
  std::optional<NodeId> winner_;        // the node to which the candidate has conceded; never changes again
  Instant conceded_at_ = kNever;        // when the transfer to winner_ was last proposed
};

}  // namespace warren::mirror
