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

// A DeleteOwnedQueue. The queue confirms nothing until it has the final result, so the proposal cannot just be given up
// once a leader may have it. It is *withdrawn*: a command without effect takes its number. Every node applies only the
// first entry with that number, so after either one the result is known.
//
// A partition waits in the same way for its VetoDeletion. That is never withdrawn: the partition needs it in any case.
struct PendingDeletion {
  enum class Kind : std::uint8_t { requested, automatic, veto };

  QueueRef queue;
  Kind kind = Kind::requested;
  std::optional<broker::ClientError> withdrawn_for = {};  // none: it is not withdrawn
  bool is_reported = false;                               // the queue has got a result that is not final
};

struct LocalProposal {
  ProposalSeq seq = 0;
  raft::EntryType type = raft::EntryType::none;
  std::string log_command;
  SessionRef session;  // waits for a ProposalReply; for a deletion, the shard of the queue
  broker::ChannelRef channel;
  AdminRequestId admin_request = 0;
  std::optional<PendingDeletion> deletion;
  // Until it is applied, the command if it may have parts. Then the next part, if there is one.
  std::optional<broker::Command> part;
  NodeId marks_down;  // the proposal marks this node as down
  // Only for a declaration that the catalog refuses while this node is marked as down: how often it had been so when
  // the proposal was made. `part` has the command.
  std::optional<std::uint64_t> down_count;
  Instant created_at = 0;
  Instant sent_at = 0;
  bool sent = false;       // to the current leader
  bool was_sent = false;   // to any leader
  bool committed = false;  // the leader has committed it
  bool applied = false;    // on this node
  raft::Index index = 0;   // of the applied entry
  Instant applied_at = 0;
  bool changed = false;
  std::optional<broker::ClientError> error;  // from the catalog

  bool has_requester() const { return static_cast<bool>(session.id) || admin_request != 0 || deletion; }
  // Whether an AMQP client waits for the result, and not an operator or the broker.
  bool has_client() const { return session.id || (deletion && deletion->kind != PendingDeletion::Kind::automatic); }
  // The user who requested it; empty: the broker.
  std::string user() const;
  // Removing a node decides about the cluster as it is now, so it does not wait for a quorum to return.
  bool removes_node() const;
  // Definitions are done when a disc node has them, topology when it is applied.
  bool is_done() const { return applied && (committed || type == kTopology || !has_requester()); }
};

class LocalProposals {
 public:
  LocalProposal& add(LocalProposal proposal);
  LocalProposal* find(ProposalSeq seq);
  bool contains(ProposalSeq seq) const;
  bool is_unapplied(ProposalSeq seq) const;
  LocalProposal take(ProposalSeq seq);  // requires: it exists

  // A new leader needs all uncommitted proposals again.
  void mark_unsent();
  bool has_down_proposal(NodeId node) const;
  void drop_down_proposals();
  ProposalSeq last_seq() const { return last_seq_; }
  // Every proposal below this number has its result.
  ProposalSeq lowest_pending() const { return proposals_.empty() ? last_seq_ + 1 : proposals_.front().seq; }
  std::deque<LocalProposal>& all() { return proposals_; }
  const std::deque<LocalProposal>& all() const { return proposals_; }
  std::size_t size() const { return proposals_.size(); }

 private:
  std::deque<LocalProposal> proposals_;  // by number
  ProposalSeq last_seq_ = 0;
};

}  // namespace warren::cluster
