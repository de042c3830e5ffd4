// Basic types of Raft: terms, log ids, entries, members.
#pragma once

#include <compare>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/ids.hpp"

namespace warren::raft {

using Term = std::uint64_t;
using Index = std::uint64_t;
// Names one membership of a node. A node that lost its state in a reboot rejoins under a new member id.
using MemberId = std::uint64_t;

// Term and index of an entry. Comparing the last log ids of two logs shows which is more up to date (paper, 5.4.1).
struct LogId {
  Term term = 0;
  Index index = 0;
  friend constexpr auto operator<=>(const LogId&, const LogId&) = default;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.term);
    visit.number(2, self.index);
  }
};

// An application-defined class of members, such as disc nodes. Raft only compares it with CommitRule::required.
enum class MemberKind : std::uint8_t { none, last = 255 };

// Where a member keeps its log. A member with `memory` is called *volatile*: of its log, it writes only the id of the
// last acknowledged entry to disk.
enum class LogStorage : std::uint8_t { disk, memory };

// The kind of a log entry. Raft itself writes no-ops and configurations. A *guarded* command, like a configuration,
// must also satisfy the CommitRule.
enum class EntryType : std::uint8_t { none, noop, configuration, guarded_command, command };

struct Entry {
  LogId id;
  EntryType type = EntryType::none;
  std::string command;
  friend bool operator==(const Entry&, const Entry&) = default;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.id.term);
    visit.number(2, self.id.index);
    visit.choice(3, self.type, EntryType::command);
    visit.text(4, self.command);
  }
};

// Consecutive log entries, up to the end of the log or as many as fit in one message.
struct LogTail {
  LogId prev_log = {};  // the entry before the first one
  std::vector<Entry> entries = {};
  friend bool operator==(const LogTail&, const LogTail&) = default;
};

enum class Role : std::uint8_t { follower, pre_candidate, candidate, leader };

// The contents of a snapshot. They are immutable, so they are shared instead of copied.
using SnapshotBytes = std::shared_ptr<const std::string>;

}  // namespace warren::raft
