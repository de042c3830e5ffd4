// A simulated member: Raft, its disk and a small state machine.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

#include "cluster/raft/raft.hpp"
#include "tests/cluster/raft/sim/kinds.hpp"

namespace warren::raft::sim {

// The content that survives a power failure.
struct Disk {
  std::optional<HardState> state;
  Snapshot snapshot;
  std::map<Index, Entry> entries;

  void write(const Persist& persist, bool keeps_log);
  bool contains(const Entry& entry) const;
};

// The state machine: a checksum over all entries in order.
struct ChecksumMachine {
  Index index = 0;
  std::uint64_t checksum = 0;

  void apply(const Entry& entry);
  SnapshotBytes save(std::size_t padding) const;
  void load(const std::string& bytes);
};

struct Node {
  NodeId id;
  MemberKind kind = kDisc;
  bool has_started = false;  // has run at least once
  bool running = false;
  std::uint64_t boot_id = 1;
  std::uint64_t incarnation = 0;
  Instant clock_offset_ms = 0;
  Instant frozen_until = 0;
  Instant wake_at = kNever;  // by the node's own clock
  bool disc_alive = false;   // last RequiredMemberAlive input
  Disk disk;
  std::optional<HardState> earlier_state;  // an earlier state, which a reboot may restore
  std::deque<Persist> pending_writes;
  std::optional<Raft> raft;
  ChecksumMachine state_machine;

  bool is_leader() const { return running && raft->status().role == Role::leader; }
  // A candidate's last log id must reach this one.
  LogId required_log_id() const;
};

}  // namespace warren::raft::sim
