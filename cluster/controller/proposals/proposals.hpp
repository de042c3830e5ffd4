// Proposals of catalog commands. Sends this node's proposals to the Raft leader until they have a result. On the
// leader, also handles the proposals that other nodes forward.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/controller/cluster_view.hpp"
#include "cluster/controller/controller_effects.hpp"
#include "cluster/controller/proposals/local_proposals.hpp"
#include "cluster/controller/proposals/pending_removals.hpp"
#include "cluster/controller/proposals/rejection_limiter.hpp"
#include "cluster/controller/proposals/revocations.hpp"
#include "cluster/raft/inputs.hpp"

namespace warren::cluster {

// The error for changes of definitions while no disc node is running.
std::optional<broker::ClientError> no_disc_error();

// Builds the message that reports a proposal's final result to its sender; nullopt if the sender expects no reply.
std::optional<broker::SessionMessage> result_message(const broker::CatalogProposal& proposal,
                                                     std::optional<broker::ClientError> error, bool changed);

// The shard has applied a committed command.
struct CommandApplied {
  const CommittedCommand& item;
  bool changed = false;
  std::optional<broker::ClientError> error = {};
};
// The shard has applied all committed items so far.
struct BatchApplied {
  raft::Index last = 0;
};
// A snapshot has replaced the catalog. `proposals` lists the proposals that are already applied in that snapshot.
struct SnapshotApplied {
  std::vector<AppliedProposals> proposals;
};
// Sends all unsent proposals to the current leader.
struct SendProposals {};

class Proposals {
 public:
  void step(broker::CatalogProposal proposal, const ClusterView& view, Instant now, StepEffects& effects);
  void step(AdminRequest request, const ClusterView& view, Instant now, StepEffects& effects);
  void step(RegistryRequest request, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const SendProposals& input, const ClusterView& view, Instant now, StepEffects& effects);
  // Fails pending requests that cannot be committed at present, instead of letting them wait.
  void step(const ReachabilityChanged& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const Update& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const NodesChanged& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const raft::RoleChanged& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const LogReplaced& input, const ClusterView& view, Instant now, StepEffects& effects);

  // ---- results ----

  // Handles the leader's results for the proposals that this node forwarded.
  void step(const Received<ForwardResults>& results, const ClusterView& view, Instant now, StepEffects& effects);
  // On the leader: passes another node's proposals to Raft.
  void step(Received<ForwardProposals> forward, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const raft::ProposalResult& result, const ClusterView& view, Instant now, StepEffects& effects);

  // ---- committed commands (applied.cpp) ----

  // Records the command as applied. Returns false for a duplicate, which occurs because proposals may be sent twice.
  bool begin_apply(const LogCommand& command) { return dedup_.record(command); }
  void step(CommandApplied input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const BatchApplied& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(SnapshotApplied input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const Received<AppliedNotice>& notice, const ClusterView& view, Instant now, StepEffects& effects);

  // ---- state ----

  // Adds a proposal that the controller itself makes. The caller must then step SendProposals.
  void add(const OwnCommand& own, const ClusterView& view, Instant now);
  // Postpones the expiry of this node's unused queues. Call it when the node has been paused or cut off, because its
  // queues may have missed clients' attempts to use them.
  void on_isolated(Instant now);
  // Records that another node reports serving clients, so that pending requests to remove it are rejected.
  void on_serving(NodeId node) { pending_removals_.on_serving(node); }
  void restore(std::vector<AppliedProposals> applied) { dedup_.restore(std::move(applied)); }
  const std::vector<AppliedProposals>& applied() const { return dedup_.all(); }
  const LocalProposals& pending() const { return pending_; }
  // The error that prevents entries of this type from being committed now; nullopt if they can be committed.
  std::optional<broker::ClientError> rejection_reason(raft::EntryType type, const ClusterView& view) const;

 private:
  // The proposer of a command that this leader has given to Raft.
  struct ForwardOrigin {
    NodeId node;
    std::uint64_t incarnation = 0;
    ProposalSeq seq = 0;
  };

  LocalProposal& add(raft::EntryType type, std::string user, const broker::Command& command, const ClusterView& view,
                     Instant now);
  raft::Proposal track(ForwardOrigin origin, raft::EntryType type, std::string log_command);
  // The error that prevents entries of this type from being committed; nullopt if there is none, or during the grace
  // period after a loss of quorum.
  std::optional<broker::ClientError> lasting_rejection_reason(raft::EntryType type, const ClusterView& view,
                                                              Instant now) const;
  // The error to report to a client whose entry of this type cannot be committed. Like lasting_rejection_reason(), but
  // also nullopt while the nodes missing from the quorum may still return within the wait limit.
  std::optional<broker::ClientError> client_rejection_reason(raft::EntryType type, const ClusterView& view,
                                                             Instant now) const;
  // Why an unused queue of this node must not be deleted automatically now; nullopt if it may be deleted.
  std::optional<broker::ClientError> reason_to_keep(const broker::DeleteOwnedQueue& deletion, const ClusterView& view,
                                                    Instant now) const;
  // The error with which a pending proposal should fail now; nullopt if its requester may keep waiting.
  std::optional<broker::ClientError> reason_to_fail(const LocalProposal& own, const ClusterView& view, Instant now,
                                                    StepEffects& effects);
  // Reports the error to the requester of a pending proposal. A queue deletion that a leader may have received is
  // withdrawn first (see PendingDeletion).
  void fail(ProposalSeq seq, broker::ClientError why, const ClusterView& view, StepEffects& effects);
  void reject_unreachable(const ClusterView& view, Instant now, StepEffects& effects);
  void check_pending_removals(const ClusterView& view, Instant now, StepEffects& effects);
  void send(const ClusterView& view, Instant now, StepEffects& effects);
  void reject(const broker::CatalogProposal& proposal, broker::ClientError why, Instant now, StepEffects& effects);
  void report_rejected(const broker::ClientError& why, std::string_view user, Instant now, StepEffects& effects);
  void on_result(const ForwardResult& result, const ClusterView& view, Instant now, StepEffects& effects);
  void complete_if_done(ProposalSeq seq, const ClusterView& view, Instant now, StepEffects& effects);
  void complete(ProposalSeq seq, std::optional<broker::ClientError> error, StepEffects& effects);
  void continue_reassignment(const ClusterView& view, Instant now);
  void propose_next_part(ProposalSeq seq, const ClusterView& view, Instant now, StepEffects& effects);
  void complete_applied(const ClusterView& view, Instant now, StepEffects& effects);
  bool is_applied_everywhere(const LocalProposal& own, const ClusterView& view, Instant now) const;

  LocalProposals pending_;
  PendingRemovals pending_removals_;
  Revocations revocations_;
  ProposalDedup dedup_;
  RejectionLimiter rejection_limiter_;
  // The proposer of each command given to Raft, keyed by its Raft proposal id.
  std::map<raft::ProposalId, ForwardOrigin> forwarded_;
  raft::ProposalId last_id_ = 0;
  Instant last_applied_at_ = 0;                    // when a proposal of this node was last applied
  Instant expiry_resumes_at_ = 0;                  // no queue of this node expires before this time
  std::map<NodeId, raft::Index> applied_by_peer_;  // the last applied index that each peer has reported, in this log
  // The peers whose commands were applied since they were last sent an AppliedNotice.
  std::set<NodeId> proposers_to_notify_;
  bool has_failed_change_ = false;  // a user was told that a change has failed, but it may still be committed
  // The vhosts with an unfinished reassignment (VhostDefinition::reassign_from). Cached, because finding them visits
  // every vhost.
  std::vector<VhostId> reassigned_;
};

}  // namespace warren::cluster
