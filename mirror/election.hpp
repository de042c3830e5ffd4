// The comparison by which the node that the catalog names as the owner of a queue finds out whether it has every
// confirmed message. Until then it is a *candidate*. docs/internals/election.md explains it with examples, and
// `tests/model` checks it. This is the view change of Viewstamped Replication: the controller chooses the view, and a
// copy answers only when it ignores the former owner.
//
// With members, a confirmed batch is on a majority. So an undamaged copy has all of them if
//
//   1. a majority of the members is verified and has no higher stamp, or
//   2. all members have answered, and no undamaged copy has a higher stamp.
//
// A member that stays away must not stop the queue for good, so after a wait a majority of undamaged copies decides.
// The winner then lists the missing copies as unmerged (retained_copies.hpp).
//
// The owner of a classic queue was in sync, so it has every confirmed message unless its disk has lost some. It holds
// an election only if its copy comes from the disk, and gives way only to a copy that proves this one to be outdated,
// or that is certain to replace a damaged one. It asks all nodes, not only its mirrors: a mirror that restarts may lose
// its place to an empty one, and still have the best copy.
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

// Records since when other nodes have been away, as far as this process knows. The wait of an election for a missing
// node counts from then, so a node that has been down for an hour does not delay every later election again.
class Absences {
 public:
  // The process starts its queues: nodes that are away count from now.
  void start(Instant now) { started_at_ = now; }
  void on_lost(NodeId node, Instant now) { lost_at_.try_emplace(node, now); }
  void on_found(NodeId node) { lost_at_.erase(node); }
  // Requires: the node is away.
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
  StampResponse own;  // the state of the candidate's copy
  const Absences& absences;
  // For a damaged copy of a classic queue: the in-sync set when the former process ended. Null: the disk does not say.
  const StoredInSync* last_in_sync = nullptr;
  // The wait for a member that is away, if a copy that answers may have lost writes in a crash.
  Instant member_wait_ms = broker::timeouts::kDefaultMemberWait_ms;
};

// Requires: the referenced objects outlive the call.
struct ElectionEffects {
  std::vector<OutboundReplication>& outbound_replication;
  broker::OwnerProposals proposals;
};

// One election of one queue in one epoch. The host of the queue creates it with the epoch if is_needed(), passes it the
// answers of the other copies, and calls step() until the candidate has won. Meanwhile the queue confirms nothing,
// delivers nothing and replicates nothing.
//
// An election normally takes one round trip. The commands of clients wait for it (shard/queues/queue_gate).
class Election {
 public:
  // The wait for a node that is reachable and does not answer, and that of a damaged owner of a classic queue for a
  // node that is away.
  static constexpr Instant kLongWait_ms = 30'000;
  // The wait for a node that is away, if no copy that answers can have lost writes. It covers nodes that are started
  // together, one of them perhaps from an old snapshot.
  static constexpr Instant kShortWait_ms = 1500;

  enum class Outcome : std::uint8_t {
    open,             // no result yet
    won,              // the candidate may serve, after a Merge with merge_sources() and list_unmerged()
    won_without_all,  // likewise, but the wait has ended for a member that may have a better copy
    won_with_damage,  // likewise, but its copy is damaged
    conceded,         // another copy is better; returned once, and then `open` until the epoch ends
  };

  // Whether the new owner of a queue must hold an election before it relies on this copy.
  static bool is_needed(const broker::Catalog& catalog, const broker::QueueDefinition& queue, broker::Trust trust);

  explicit Election(Instant now) : began_at_(now), deadline_(now) {}

  // Instead of step(), while the catalog does not have the queue in this epoch.
  void rest() { deadline_ = kNever; }

  // Concedes to no node, so that the controller begins another epoch with the same candidate.
  void withdraw(Instant now) {
    winner_ = NodeId();
    deadline_ = now;
  }

  void on(NodeId from, const StampResponse& response) { answers_[from] = response; }
  // Messages from and to this node were lost, or it may run another process now. Its answer is forgotten and asked for
  // again: a copy that was verified is not after a restart.
  void on_peer_changed(NodeId node);
  // Asks the other copies, and decides if it can. Must follow every input, and every change of the definition.
  Outcome step(const Candidacy& candidacy, Instant now, ElectionEffects effects);
  // When step() is due without input.
  Instant deadline() const { return deadline_; }
  // The node with the better copy, after Outcome::conceded.
  NodeId winner() const { return winner_.value_or(NodeId()); }
  // The copies that may have confirmed messages which the candidate lacks; usually none. Requires, like the next
  // function: the last step() has returned a win.
  std::vector<MergeSource> merge_sources(const Candidacy& candidacy) const;
  // Returns whether the catalog protects the copies that have missed this election, and otherwise proposes that.
  bool list_unmerged(const Candidacy& candidacy, Instant now, ElectionEffects effects);

 private:
  struct Copy {
    NodeId node;
    StampResponse state;
  };

  void ask(const Candidacy& candidacy, const std::vector<NodeId>& others, Instant now, ElectionEffects& effects);
  // The candidate's own copy comes first.
  std::vector<Copy> copies_of(const Candidacy& candidacy, const std::vector<NodeId>& others) const;
  // These return the node that should own the queue, or none while that is open. `silent`: the nodes whose copies
  // count, and which have not answered.
  NodeId choose_member(const Candidacy& candidacy, const std::vector<Copy>& copies, const std::vector<NodeId>& silent,
                       Instant now);
  NodeId choose_mirror(const Candidacy& candidacy, const std::vector<Copy>& copies, const std::vector<NodeId>& silent,
                       Instant now);
  // Asks the reachable nodes whose copies an earlier election has left unmerged. Returns whether the winner still waits
  // for one.
  bool awaits_unmerged(const Candidacy& candidacy, Instant now, ElectionEffects& effects);
  // The copies of the other voters that have answered, and may have messages.
  std::vector<Copy> other_copies(const Candidacy& candidacy) const;
  // Returns the most recent undamaged one, or null. Below its known end, that copy lacks only removed messages.
  static const Copy* find_best_intact(const std::vector<Copy>& copies);
  // Returns whether the catalog has these copies, and otherwise proposes them.
  bool retain(const broker::QueueDefinition& queue, broker::RetainedCopies copies, Instant now,
              ElectionEffects& effects);
  // Returns whether that time has come, and otherwise makes sure of a step() then.
  bool has_come(Instant time, Instant now);
  // Whether the wait is over for all these nodes. One that is away gets `wait_ms` from its loss. One that is reachable
  // and only slow to answer always gets the long wait, from the start of the election.
  bool has_waited_for(const Candidacy& candidacy, const std::vector<NodeId>& nodes, Instant wait_ms, Instant now);

  Instant began_at_;
  Instant deadline_;
  std::map<NodeId, StampResponse> answers_;
  std::map<NodeId, Instant> asked_at_;  // the last request to each node
  bool has_given_up_waiting_ = false;   // the last choice was made after a crash, without some member
  std::vector<NodeId> unheard_;         // the last choice has no proof that it can do without their copies
  std::vector<NodeId> awaited_;         // damage has made the last step wait for them
  ProposalTimer listing_;               // of the nodes in both lists
  std::optional<NodeId> winner_;        // the node to which the candidate has conceded; never changes again
  Instant conceded_at_ = kNever;        // when that was last proposed
};

}  // namespace warren::mirror
