// Raft's persistent state, encoded as numbered fields.
#pragma once

#include <string>
#include <string_view>

#include "base/record_tags.hpp"
#include "cluster/raft/configuration.hpp"
#include "cluster/raft/limits.hpp"
#include "cluster/raft/types.hpp"

namespace warren::raft {

// The Raft state that must survive a restart. A volatile member (one whose log is in memory) stores nothing else.
struct HardState {
  Term term = 0;
  NodeId vote;       // the candidate that this member voted for in `term`
  LogId last_acked;  // the last entry that this member acknowledged; set only if its log is in memory
  // The operating system's boot id when this state was written; used only if the log is in memory.
  std::uint64_t boot_id = 0;
  MemberId member_id = 0;  // this node's member id or, if it is not a member yet, the id that it asks to join with
  bool promoted = false;   // a committed or stored configuration made this node a voter under `member_id`
  // This state was fsynced as the last write of an orderly stop, so it is valid even after a reboot. Set only by a
  // member whose log is in memory.
  bool is_final = false;
  // The last log entries, saved at an orderly stop by a member whose log is in memory. They are kept after the restart
  // until the log contains them again.
  LogTail tail = {};
  friend bool operator==(const HardState&, const HardState&) = default;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.term);
    visit.number(2, self.vote.value);
    visit.record(3, self.last_acked);
    visit.number(4, self.boot_id);
    visit.number(5, self.member_id);
    visit.flag(6, self.promoted);
    visit.flag(7, self.is_final);
    visit.number(8, self.tail.prev_log.term);
    visit.number(9, self.tail.prev_log.index);
    visit.records(10, self.tail.entries, limits::kAppendEntriesMax);
  }
};

// The state machine's state after applying the entry `last`. The bytes are stored separately.
struct Snapshot {
  LogId last;
  Configuration configuration;  // the configuration in force at the entry `last`
  SnapshotBytes bytes;          // the encoded state; null for the empty state before the first entry
  std::size_t size() const { return bytes ? bytes->size() : 0; }
};

// Storage keys of Raft's records. Entry keys sort by index.
std::string record_key(RaftStateTag tag);
std::string entry_key(Index index);

std::string encode(const HardState& state);
bool decode(std::string_view bytes, HardState& state);

std::string encode(const Entry& entry);
bool decode(std::string_view bytes, Entry& entry);

}  // namespace warren::raft
