// Raft's persistent state, encoded as numbered fields.
#pragma once

#include <string>
#include <string_view>

#include "base/record_tags.hpp"
#include "cluster/raft/configuration.hpp"
#include "cluster/raft/limits.hpp"
#include "cluster/raft/types.hpp"

namespace warren::raft {

// Must survive a restart. It is all that a volatile member stores.
struct HardState {
  Term term = 0;
  NodeId vote;                // candidate that got the vote in `term`
  LogId last_acked;           // volatile: last acknowledged entry
  std::uint64_t boot_id = 0;  // volatile: boot id of the operating system that wrote this
  MemberId member_id = 0;     // member id that this node has or requests
  bool promoted = false;      // a committed or stored configuration made it a voter under this id
  // Volatile: the process has synced this as its last write, so it is valid after a reboot, too.
  bool is_final = false;
  // Volatile: the end of the log of a process that has stopped, until the log has these entries again.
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

// The state machine's state after the entry `last`. The bytes are stored separately.
struct Snapshot {
  LogId last;
  Configuration configuration;  // in force at `last`
  SnapshotBytes bytes;          // none: the empty state before the first entry
  std::size_t size() const { return bytes ? bytes->size() : 0; }
};

// Keys of the records. Entries are sorted by index.
std::string record_key(RaftStateTag tag);
std::string entry_key(Index index);

std::string encode(const HardState& state);
bool decode(std::string_view bytes, HardState& state);

std::string encode(const Entry& entry);
bool decode(std::string_view bytes, Entry& entry);

}  // namespace warren::raft
