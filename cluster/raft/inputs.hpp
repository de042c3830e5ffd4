// Inputs of `Raft::step`.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "cluster/raft/configuration.hpp"
#include "cluster/raft/messages.hpp"

namespace warren::raft {

// Chosen by the proposer and returned with the result.
using ProposalId = std::uint64_t;

// A decoded message from another member.
struct Receive {
  RaftMessage message;
};

// The deadline `Effects::wake_at` has passed.
struct Tick {};

struct Proposal {
  ProposalId proposal_id = 0;
  EntryType type = EntryType::none;  // one of the commands
  std::string command;               // at most limits::kCommandBytesMax
};

// Proposals in one input are sent in one message. At most limits::kProposalsMax.
struct Propose {
  std::vector<Proposal> proposals;
};

// All `Persist` effects up to this number are done: synced, or only written for volatile members.
struct Persisted {
  std::uint64_t sequence = 0;
};

// Whether this node knows of a live member of the kind that the commit rule requires.
struct RequiredMemberAlive {
  bool alive = false;
};

// The process of that member is known to have ended. If it was the leader, the election needs no timeout.
struct MemberEnded {
  NodeId member;
};

// The commit rule applies.
struct ChangeMembership {
  ProposalId proposal_id = 0;
  MembershipChange change;
};

// Asks the leader to transfer leadership to this voter.
struct TransferLeadership {
  ProposalId proposal_id = 0;
  NodeId to;
};

// The state machine's snapshot after the entry at `index`, which it has applied. Requires: at most
// limits::kSnapshotBytesMax.
struct SnapshotTaken {
  Index index = 0;
  SnapshotBytes bytes;
};

// The process of a volatile member ends. It syncs its state, and from then on neither votes nor acknowledges entries.
struct Stop {
  bool stores_tail = false;  // also store the entries after the last guarded command: no disk may have them
};

using Input = std::variant<Receive, Tick, Propose, Persisted, RequiredMemberAlive, ChangeMembership, TransferLeadership,
                           SnapshotTaken, Stop, MemberEnded>;

}  // namespace warren::raft
