// Effects of `Raft::step`. The driver keeps the order within each list; the lists do not depend on each other.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "base/time.hpp"
#include "cluster/raft/inputs.hpp"
#include "cluster/raft/persistent_state.hpp"

namespace warren::raft {

struct OutboundMessage {
  NodeId to;
  RaftMessage message;
};

// A write to stable storage. The driver must perform each write atomically and in `sequence` order, then confirm it
// with `Persisted`. Volatile members (whose log is in memory) write only `state`, and fsync only the final write before
// an orderly stop and the first write after the restart.
struct Persist {
  std::uint64_t sequence = 0;
  bool sync = false;
  HardState state;
  // A snapshot that replaces the stored one; the entries that it covers may be deleted.
  std::optional<Snapshot> snapshot;
  std::optional<Index> replace_from;  // delete stored entries from this index on, then append `entries`
  std::vector<Entry> entries;
};

// A committed entry for the state machine, in log order. No-op and configuration entries are included, so that the
// state machine knows the last applied index.
struct Apply {
  Entry entry;
};
// The state machine replaces its state with this snapshot.
struct RestoreSnapshot {
  Snapshot snapshot;
};
using StateMachineInput = std::variant<Apply, RestoreSnapshot>;

enum class ProposalError : std::uint8_t {
  not_leader,          // this member is not the leader; send the proposal to Status::leader
  no_required_member,  // no member of the kind that the CommitRule requires is alive
  transferring_leadership,
  overloaded,  // the log is full or too many proposals are pending
  too_large,   // the proposal exceeds a limit in limits.hpp
  // Another membership change is in progress, or the leader has not yet committed an entry of its term.
  membership_change_pending,
  not_caught_up,  // a lagging learner cannot be promoted, and a lagging voter cannot become leader
  not_allowed,    // the membership change is invalid; ProposalRejected::membership_error says why
};

struct ProposalCommitted {  // the entry is committed, and the CommitRule is satisfied
  ProposalId proposal_id = 0;
  Index index = 0;
};
struct ProposalRejected {  // the proposal will never be applied
  ProposalId proposal_id = 0;
  ProposalError reason = ProposalError::not_leader;
  std::optional<MembershipError> membership_error;
};
struct ProposalUnknown {  // leadership was lost: the entry may still be committed
  ProposalId proposal_id = 0;
};
using ProposalResult = std::variant<ProposalCommitted, ProposalRejected, ProposalUnknown>;

struct RoleChanged {
  Role role = Role::follower;
  Term term = 0;
  NodeId leader;  // the current leader; unset if unknown
};
// The log has grown: the driver should take a snapshot of the state machine.
struct SnapshotDue {};
// This member lost its state and uses a new member id. The driver should propose MembershipChange::Op::rejoin.
struct RejoinRequested {
  NodeId member;
  MemberId member_id = 0;
};
using RaftEvent = std::variant<RoleChanged, SnapshotDue, RejoinRequested>;

struct Effects {
  std::vector<OutboundMessage> messages;
  std::vector<Persist> writes;
  std::vector<StateMachineInput> state_machine_inputs;
  std::vector<ProposalResult> proposal_results;
  std::vector<RaftEvent> events;
  Instant wake_at = kNever;  // the driver must send a Tick by this time; each step overwrites it
};

}  // namespace warren::raft
