// One member of a Raft group, as a state machine without I/O. See cluster/README.md.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "base/rng.hpp"
#include "base/time.hpp"
#include "cluster/raft/configuration.hpp"
#include "cluster/raft/effects.hpp"
#include "cluster/raft/incoming_snapshot.hpp"
#include "cluster/raft/inputs.hpp"
#include "cluster/raft/member_log.hpp"
#include "cluster/raft/outbox.hpp"
#include "cluster/raft/peers.hpp"
#include "cluster/raft/pending_proposals.hpp"
#include "cluster/raft/persistent_state.hpp"
#include "cluster/raft/settings.hpp"

namespace warren::raft {

// Start state of a member. A founder gets `founding_state` and `founding_snapshot`, both already persisted. A joining
// node starts empty and waits until it is added. A restarted node gets its persisted state.
struct InitialState {
  NodeId self;
  RaftSettings settings;
  std::uint64_t generation = 0;
  std::uint64_t incarnation = 0;  // unique for every process of this node; not zero
  std::uint64_t boot_id = 0;      // boot id of the operating system
  std::uint64_t seed = 0;
  std::optional<HardState> state;
  // The snapshot read from disk. A volatile member has only the founding snapshot, and only at its first start.
  Snapshot snapshot;
  // The stored log. Requires: no gap between entries or after the snapshot.
  std::vector<Entry> entries;
  Index applied = 0;  // index of the last entry that the state machine has applied
  // The lowest term in which this process may campaign until it has seen a leader. If all members were restored from
  // old disk snapshots, they would otherwise reuse terms, and two different entries could get the same id. If this
  // value is derived from a clock, the restored members' new log outranks the log that they lost, and a member that
  // still holds the lost log detects the divergence.
  Term first_term = 0;
};

struct Status {
  Role role = Role::follower;
  Term term = 0;
  NodeId leader;
  MemberId member_id = 0;  // this node's member id, needed for the membership change that adds it
  bool promoted = false;
  Index commit = 0;
  Index applied = 0;
  LogId last;
  Index snapshot = 0;
  Configuration configuration;
  bool transferring_leadership = false;
  std::int64_t commit_latency_ms = 0;  // commit latency of the last entry that the driver sampled
  bool has_stopped = false;            // the final state written for the Stop input is durable
  // The leader's log contradicts entries that are committed here, so this member does not follow it. That cannot
  // happen unless other members have lost what they had stored.
  bool has_diverged = false;
  LogId required = {};  // this member votes only for a candidate whose log is at least as up to date as this entry
};

HardState founding_state(const Configuration& founders, NodeId self, std::uint64_t boot, LogStorage storage);
Snapshot founding_snapshot(Configuration founders);

class Raft {
 public:
  Raft(InitialState start, Instant now);

  // Takes one input and adds to the effects. Requires: time does not go back.
  void step(Input input, Instant now, Effects& effects);

  Status status() const;
  Role role() const { return role_; }
  Term term() const { return state_.term; }
  const Configuration& configuration() const { return log_.configurations().current(); }
  const Log& log() const { return log_.entries(); }
  // The snapshot that precedes the log's first entry. It may not be durable or applied yet.
  const Snapshot& snapshot() const { return log_.snapshot(); }

 private:
  struct Transfer {  // a leadership transfer
    NodeId to;       // the voter that is to become leader; unset if no transfer is in progress
    ProposalId proposal_id = 0;
    Instant ends_at = kNever;
  };

  // raft.cpp: inputs, terms, persistence, roles
  void on(Receive& input);
  void on(Tick& input);
  void on(Persisted& input);
  void on(Stop& input);
  void on(RequiredMemberAlive& input) { required_member_alive_ = input.alive; }
  void receive(RaftMessage& message);
  bool check_term(const RaftMessage& message);
  void persist_and_send();
  void send_persisted();
  void apply_committed();
  void become_follower(Term term, NodeId leader);
  void accept_leader(NodeId leader);
  void set_role(Role role, NodeId leader);
  Instant next_deadline() const;
  bool is_volatile() const { return settings_.storage == LogStorage::memory; }

  // raft.cpp: sending
  NodeId self() const { return header_.from; }
  MessageHeader make_header() const;
  void send(NodeId to, MessageBody body);
  void send_after_persist(NodeId to, MessageBody body);

  // election.cpp
  void on(MemberEnded& input);
  void on(HoldElections& input);
  void hurry_election();
  bool has_live_leader() const;
  bool can_campaign() const;
  LogId min_log_for_vote() const;
  void reset_election_timer();
  void request_votes(bool pre_vote, bool leadership_transfer);
  void start_pre_vote();
  void campaign(bool leadership_transfer);
  void become_leader();
  void handle(const MessageHeader& header, VoteRequest& request);
  LogTail tail_for(const VoteRequest& request) const;
  bool append_tail(LogTail& tail);
  void handle(const MessageHeader& header, VoteResponse& response);
  void handle(const MessageHeader& header, TimeoutNow& now);

  // follower.cpp
  void handle(const MessageHeader& header, AppendEntries& append);
  bool contradicts_committed(LogId of_leader) const;
  void send_committed(NodeId to, Index known);
  void handle(const MessageHeader& header, CommittedEntries& committed);
  void append_received(std::vector<Entry>& entries);
  void truncate_after(Index index);

  // leader.cpp
  void on(Propose& input);
  std::optional<ProposalError> rejection_reason(bool is_guarded, std::size_t bytes) const;
  Index append_new(EntryType type, std::string command);
  void send_entries(NodeId to, Peer& peer, bool heartbeat);
  void send_beyond_window(NodeId to, Progress& progress);
  void send_to_all(bool heartbeat);
  void handle(const MessageHeader& header, AppendResponse& response);
  Peer* on_response(const MessageHeader& header);
  void advance_commit_index();
  void step_down();

  // membership.cpp
  void on(ChangeMembership& input);
  void on(TransferLeadership& input);
  void try_transfer();
  void abort_transfer();

  // snapshots.cpp
  void on(SnapshotTaken& input);
  void start_snapshot(NodeId to, Peer& peer);
  void send_snapshot(NodeId to, Peer& peer, bool heartbeat);
  void handle(const MessageHeader& header, InstallSnapshot& piece);
  void handle(const MessageHeader& header, SnapshotResponse& response);

  const MessageHeader header_;  // header for outgoing messages, without the term
  const RaftSettings settings_;
  Rng rng_;

  // Persistent state. `state_` is the current HardState, and `persisted_state_` the last one given to the driver to
  // write.
  HardState state_;
  std::optional<HardState> persisted_state_;
  MemberLog log_;
  Outbox outbox_;
  // This member keeps its log in memory, and has not yet regained all entries that it acknowledged before its restart.
  bool log_incomplete_ = false;

  Role role_ = Role::follower;
  NodeId leader_;
  Instant leader_seen_at_ = 0;
  Index commit_ = 0;
  Index applied_ = 0;
  bool required_member_alive_ = false;
  bool holds_elections_ = false;
  Term diverged_in_ = 0;  // the last term whose leader contradicted an entry committed here
  // The lowest term in which this process may campaign (InitialState::first_term); 0 once a leader is known.
  Term first_term_ = 0;
  IncomingSnapshot incoming_snapshot_;

  // Candidate and leader state.
  std::map<NodeId, bool> votes_;  // whether each voter that has responded in the current election granted its vote
  Peers peers_;
  PendingProposals pending_proposals_;
  Transfer transfer_;

  Instant election_at_ = kNever;
  Instant hurry_until_ = 0;  // after the leader's process has ended, pre-votes are retried quickly until this time
  Instant heartbeat_at_ = kNever;
  Instant quorum_check_at_ = kNever;

  // `now_` and `effects_` are valid only during step().
  Instant now_ = 0;
  Effects* effects_ = nullptr;
};

}  // namespace warren::raft
