// This node's pending proposals, in the order in which they were made.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "base/time.hpp"
#include "broker/client_error.hpp"
#include "broker/definitions/commands.hpp"
#include "broker/session/session_messages.hpp"
#include "cluster/controller/disc_rule.hpp"
#include "cluster/controller/log_command.hpp"
#include "cluster/raft/inputs.hpp"

namespace warren::cluster {

// Identifies an operator's request; chosen by the caller. Zero: none.
using AdminRequestId = std::uint64_t;

// Tracks a proposed DeleteOwnedQueue. The queue confirms no publishes until it gets the final result, so the proposal
// cannot simply be abandoned once a leader may have received it. Instead it is *withdrawn*: a no-op command is proposed
// under the same sequence number. Every node applies only the first entry with that number, so the result is known as
// soon as either entry is applied.
//
// A partition waits in the same way for its VetoDeletion. A veto is never withdrawn, because the partition needs it in
// any case.
struct PendingDeletion {
  enum class Kind : std::uint8_t { requested, automatic, veto };

  QueueRef queue;
  Kind kind = Kind::requested;
  // The error that caused the withdrawal; nullopt: not withdrawn.
  std::optional<broker::ClientError> withdrawn_for = {};
  bool is_reported = false;  // the queue has been sent a provisional result
};

struct LocalProposal {
  ProposalSeq seq = 0;
  raft::EntryType type = raft::EntryType::none;
  std::string log_command;
  SessionRef session;  // the session that waits for a ProposalReply; for a deletion, the queue's shard
  broker::ChannelRef channel;
  AdminRequestId admin_request = 0;
  bool is_by_user = false;      // a user requested the change, other than through AMQP
  bool revokes_access = false;  // the command may revoke access, so its reply waits until all nodes have applied it
  std::optional<PendingDeletion> deletion;
  // The current part of a command that may be applied in several parts. It is the command itself until that is applied,
  // and then the next part, if any.
  std::optional<broker::Command> part;
  NodeId marks_down;  // the node that the proposal marks as down, if any
  // This node's NodeDefinition::down_count when the proposal was made. Set only for the declaration of a transient
  // queue, which the catalog rejects while this node is marked as down. `part` holds the command, so that it can be
  // retried.
  std::optional<std::uint64_t> down_count;
  bool is_declaration = false;  // the command may create a new route or name (cluster::is_declaration())
  Instant created_at = 0;
  Instant sent_at = 0;
  bool sent = false;       // sent to the current leader
  bool was_sent = false;   // sent to any leader so far
  bool committed = false;  // the leader has committed the proposal
  bool applied = false;    // applied on this node
  raft::Index index = 0;   // log index of the applied entry
  Instant applied_at = 0;
  bool changed = false;
  std::optional<broker::ClientError> error;  // set if the catalog rejected the command

  bool has_requester() const { return static_cast<bool>(session.id) || admin_request != 0 || deletion; }
  // Whether an AMQP client waits for the result, and not an operator or the broker.
  bool has_client() const { return session.id || (deletion && deletion->kind != PendingDeletion::Kind::automatic); }
  // The user who requested the change; empty if the broker did.
  std::string user() const;
  // Whether this is an operator's RemoveNode. Such a request is based on the cluster's current state, so it fails at
  // once instead of waiting for a lost quorum to return.
  bool removes_node() const;
  // Whether the proposal is finished. It must be applied here; a definition change with a requester must also be
  // acknowledged by the leader, which means that a disc node has stored it.
  bool is_done() const { return applied && (committed || type == kTopology || !has_requester()); }
};

class LocalProposals {
 public:
  LocalProposal& add(LocalProposal proposal);
  LocalProposal* find(ProposalSeq seq);
  bool contains(ProposalSeq seq) const;
  bool is_unapplied(ProposalSeq seq) const;
  LocalProposal take(ProposalSeq seq);  // removes and returns the proposal, which must be pending

  // Marks all uncommitted proposals as unsent, so that they are sent again to a new leader.
  void mark_unsent();
  bool has_down_proposal(NodeId node) const;
  void drop_down_proposals();
  ProposalSeq last_seq() const { return last_seq_; }
  // The lowest sequence number that is still pending; all earlier proposals are finished.
  ProposalSeq lowest_pending() const { return proposals_.empty() ? last_seq_ + 1 : proposals_.front().seq; }
  std::deque<LocalProposal>& all() { return proposals_; }
  const std::deque<LocalProposal>& all() const { return proposals_; }
  std::size_t size() const { return proposals_.size(); }

 private:
  std::deque<LocalProposal> proposals_;  // the pending proposals, sorted by `seq`
  ProposalSeq last_seq_ = 0;
};

}  // namespace warren::cluster
