// Remembers the log lines that `doctor` reports: persistent problems, and repeated warnings.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/log_line.hpp"
#include "base/time.hpp"
#include "manage/protocol/status.hpp"

namespace warren::server {

// Lines that differ only in numbers, such as addresses and ids, form a group. Requires: `now` never decreases.
class LogHistory {
 public:
  // A group is reported once it reaches this many lines, until no line has arrived for kQuietTime_ms.
  static constexpr std::uint64_t kRepeatsMin = 10;
  static constexpr Instant kQuietTime_ms = 60'000;
  // Damage and losses are events, which no operator can undo. They are reported for this time after their last line.
  static constexpr Instant kPastFaultTime_ms = 24 * 3'600'000;
  // The same time for alarms and closed connections, which lose no data.
  static constexpr Instant kBriefFaultTime_ms = 3'600'000;
  // The maximum number of groups, applied separately to lasting faults and to other lines.
  static constexpr std::size_t kGroupsMax = 64;

  // Ignores a line below the level `warning`.
  void add(const LogLine& line, Instant now);
  // Forgets a fault that an operator has repaired.
  void clear(LastingFault fault);
  std::vector<manage::LoggedProblem> problems(Instant now) const;

 private:
  struct Group {
    manage::LoggedProblem problem;
    Instant last_ms = 0;
  };
  static bool has_ended(const Group& fault, Instant now);

  using Groups = std::map<std::string, Group>;  // keyed by the line's text without digits

  Groups faults_;
  Groups others_;
};

}  // namespace warren::server
