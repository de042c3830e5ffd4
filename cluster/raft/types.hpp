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

// A property of a member that the group's user defines. Raft only compares it with the one that a CommitRule names.
enum class MemberKind : std::uint8_t { none, last = 255 };

// A volatile member keeps the log in memory, and on disk only the id of the last entry that it acknowledged.
enum class LogStorage : std::uint8_t { disk, memory };

// Raft itself writes no-ops and configurations. A CommitRule applies to configurations and guarded commands.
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

// Consecutive entries of a log, up to its end or a limit of one message.
struct LogTail {
  LogId prev_log = {};  // the entry before the first one
  std::vector<Entry> entries = {};
  friend bool operator==(const LogTail&, const LogTail&) = default;
};

enum class Role : std::uint8_t { follower, pre_candidate, candidate, leader };

// Immutable, therefore shared.
using SnapshotBytes = std::shared_ptr<const std::string>;

}  // namespace warren::raft
