// Runs the election of a queue's new owner: asks the other replicas for their versions, and proposes what
// decide_election() concludes from the answers (election_rules.hpp).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/queue/proposals.hpp"
#include "mirror/election_rules.hpp"
#include "mirror/merge.hpp"
#include "mirror/messages.hpp"
#include "mirror/retained_replicas.hpp"

namespace warren::mirror {

// The output of an election step: messages to other replicas, and catalog proposals. Requires: the referenced objects
// outlive the call.
struct ElectionEffects {
  std::vector<OutboundReplication>& outbound_replication;
  broker::OwnerProposals proposals;
};

// One election of one queue in one epoch. The host of the queue creates it with the epoch if needs_election(), passes
// it the answers of the other replicas, and calls step() until the candidate has won. Meanwhile the queue confirms
// nothing, delivers nothing and replicates nothing.
//
// An election normally takes one round trip. The commands of clients wait for it (shard/queues/queue_gate).
class Election {
 public:
  enum class Outcome : std::uint8_t {
    open,             // no result yet
    won,              // the candidate may serve, after merging merge_sources() and calling list_unmerged()
    won_without_all,  // like `won`, but a member that may hold a better replica did not answer in time
    won_with_damage,  // like `won`, but the candidate's replica is damaged
    // Another replica is better. step() returns this once, and then `open` until the epoch ends.
    conceded,
  };

  explicit Election(Instant now) : began_at_(now), deadline_(now) {}

  // Clears the deadline. Call it instead of step() while the catalog does not list the queue in this election's epoch.
  void rest() { deadline_ = kNever; }

  // Concedes without naming a winner, so that the controller begins a new epoch with the same candidate.
  void withdraw(Instant now) {
    winner_ = NodeId();
    deadline_ = now;
  }

  void on(NodeId from, const VersionResponse& response) { answers_[from] = response; }
  // Call when messages to or from `node` were lost, or the node may have restarted. Its answer is discarded and
  // requested again, because a replica is no longer verified after a restart.
  void on_peer_changed(NodeId node);
  // Requests the versions of the other replicas, and decides the election if possible. Must be called after every input
  // and every change of the queue's definition.
  Outcome step(const Candidacy& candidacy, Instant now, ElectionEffects effects);
  // The time at which step() must be called even if no input arrives.
  Instant deadline() const { return deadline_; }
  // The node with the better replica, after Outcome::conceded.
  NodeId winner() const { return winner_.value_or(NodeId()); }
  // The replicas that may hold confirmed messages which the candidate lacks; usually none. Requires: the last step()
  // returned a win.
  const std::vector<MergeSource>& merge_sources() const { return win_.merged; }
  // Returns true if the catalog lists the replicas that missed this election as unmerged (their messages may still be
  // needed), which protects them from being overwritten. Otherwise proposes that change and returns false. Requires:
  // the last step() returned a win.
  bool list_unmerged(const Candidacy& candidacy, Instant now, ElectionEffects effects);

 private:
  void ask(const Candidacy& candidacy, const std::vector<NodeId>& others, Instant now, ElectionEffects& effects);
  // Proposes the transfer to winner_, unless that was done recently.
  void concede(const broker::QueueDefinition& queue, Instant now, ElectionEffects& effects);
  // Returns true if the catalog already lists `replicas` as the queue's retained replicas. Otherwise proposes that list
  // and returns false.
  bool retain(const broker::QueueDefinition& queue, broker::RetainedReplicas replicas, Instant now,
              ElectionEffects& effects);

  Instant began_at_;
  Instant deadline_;
  VersionAnswers answers_;
  std::map<NodeId, Instant> asked_at_;  // when the last VersionRequest was sent to each node
  ElectionWin win_;                     // the last decision that was a win
  ProposalTimer listing_;               // paces the proposals that list unmerged and awaited replicas in the catalog
  std::optional<NodeId> winner_;        // the node to which the candidate has conceded; it never changes once set
  Instant conceded_at_ = kNever;        // when the transfer to winner_ was last proposed
};

}  // namespace warren::mirror
