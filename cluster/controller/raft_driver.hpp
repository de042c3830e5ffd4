// Runs this node's member of the controller's Raft group: starts it from its stored state, hands out its writes and its
// committed entries, and replaces it when a forced recovery replaces the log.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "cluster/controller/controller_effects.hpp"
#include "cluster/controller/identity.hpp"
#include "cluster/raft/raft.hpp"

namespace warren::cluster {

// The results and events of a Raft step, for the controller's other components.
struct RaftReports {
  std::vector<raft::ProposalResult> results;
  std::vector<raft::RaftEvent> events;
  bool configuration_changed = false;
};

class RaftDriver {
 public:
  // Starts Raft from the stored state. `snapshot` is the stored applied state as an encoded ControllerSnapshot.
  // Requires: `identity` outlives this object.
  RaftDriver(const NodeIdentity& identity, const raft::RaftSettings& settings, StoredRaftState& stored,
             const raft::SnapshotBytes& snapshot, std::uint64_t seed, Instant now);
  // The initial Raft state that a founding node must persist; nullopt if this node does not found the cluster.
  std::optional<raft::Persist> founding_write() const;

  RaftReports step(raft::Input input, Instant now, StepEffects& effects);
  bool is_due(Instant now) const { return deadline_ == kNever || now >= deadline_; }
  Instant deadline() const { return deadline_; }

  const raft::Status& status() const { return status_; }
  const raft::Log& log() const { return raft_->log(); }
  bool is_only_member() const { return status_.configuration.members().size() == 1; }
  // Whether this write may be confirmed without an fsync: either it asks for none, or this node is the only member and
  // all of the entries are transient.
  bool skips_sync(const raft::Persist& persist) const;

  // Whether the log has grown so much that Raft needs a snapshot of the state after the last applied entry.
  bool wants_snapshot() const { return wants_snapshot_; }

  // The Raft configuration in force at the last entry applied to the catalog.
  const raft::Configuration& applied_configuration() const { return applied_configuration_; }
  void set_applied_configuration(raft::Configuration applied) { applied_configuration_ = std::move(applied); }

  // ---- forced recovery ----

  std::uint64_t seed() const { return seed_; }
  // Treats the whole log as committed and emits what is not applied yet. start_log() must follow.
  void commit_log(std::vector<CommittedItem>& committed);
  // Starts a new log generation that continues after the current log's entries, with this node as its only member.
  // Returns the new log's first write. Requires: the identity's kind has been changed to disc.
  raft::Persist start_log(std::uint64_t generation, raft::SnapshotBytes snapshot, Instant now);
  // Discards the log in order to follow `generation`. This node starts empty, and the other nodes must add it again.
  void drop_log(std::uint64_t generation, Instant now);

 private:
  void time_commit(raft::Status& status, Instant now);
  void restart(raft::InitialState start, std::uint64_t generation, Instant now);

  const NodeIdentity& identity_;
  raft::RaftSettings settings_;
  std::uint64_t seed_;
  std::optional<raft::Raft> raft_;
  raft::Status status_;
  raft::Index timed_entry_ = 0;  // the entry whose commit latency is being measured; zero: none
  Instant timed_since_ = 0;
  raft::Configuration applied_configuration_;
  Instant deadline_ = kNever;
  bool is_founder_;
  bool wants_snapshot_ = false;
  bool has_emitted_log_ = false;  // commit_log() has emitted the whole log as committed
};

}  // namespace warren::cluster
