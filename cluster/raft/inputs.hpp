// Inputs of `Raft::step`.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "cluster/raft/configuration.hpp"
#include "cluster/raft/messages.hpp"

namespace warren::raft {

// Identifies a proposal. The proposer chooses the id, and Raft returns it with the result.
using ProposalId = std::uint64_t;

// A decoded message from another member.
struct Receive {
  RaftMessage message;
};

// The deadline `Effects::wake_at` has passed.
struct Tick {};

struct Proposal {
  ProposalId proposal_id = 0;
  EntryType type = EntryType::none;  // `command` or `guarded_command`
  std::string command;               // the encoded command, of at most limits::kCommandBytesMax bytes
};

// A batch of at most limits::kProposalsMax proposals, which the leader replicates together.
struct Propose {
  std::vector<Proposal> proposals;
};

// All `Persist` effects up to this sequence number are complete: fsynced, or just written if they needed no fsync.
struct Persisted {
  std::uint64_t sequence = 0;
};

// Tells Raft whether a member of the kind that the CommitRule requires is alive. While none is, guarded commands are
// rejected.
struct RequiredMemberAlive {
  bool alive = false;
};

// While `on` is true, this member starts no election. It still votes and follows a leader.
struct HoldElections {
  bool on = false;
};

// The process of `member` is known to have ended. If it was the leader, an election starts without the usual timeout.
struct MemberEnded {
  NodeId member;
};

// Proposes a membership change. Like a guarded command, the change is subject to the CommitRule.
struct ChangeMembership {
  ProposalId proposal_id = 0;
  MembershipChange change;
};

// Asks the leader to transfer leadership to this voter.
struct TransferLeadership {
  ProposalId proposal_id = 0;
  NodeId to;
};

// Gives Raft a snapshot of the state machine, taken after it applied the entry at `index`. Requires: the snapshot is at
// most limits::kSnapshotBytesMax bytes.
struct SnapshotTaken {
  Index index = 0;
  SnapshotBytes bytes;
};

// Orderly shutdown of a volatile member (one whose log is in memory). The member fsyncs its HardState, and from then on
// neither votes nor acknowledges entries.
struct Stop {
  // Also save the entries after the last guarded command (see CommitRule), which no disk may hold yet.
  bool stores_tail = false;
};

using Input = std::variant<Receive, Tick, Propose, Persisted, RequiredMemberAlive, ChangeMembership, TransferLeadership,
                           SnapshotTaken, Stop, MemberEnded, HoldElections>;

}  // namespace warren::raft
