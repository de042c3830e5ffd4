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

// Groups warnings and errors for `doctor`. Lines that differ only in numbers, such as addresses and ids, form a group.
// Requires: `now` never decreases.
class LogHistory {
 public:
  // A group is reported once it reaches this many lines, until no line has arrived for kQuietTime_ms.
  static constexpr std::uint64_t kRepeatsMin = 10;
  static constexpr Instant kQuietTime_ms = 60'000;
  // How long data damage or loss is reported after its last log line. No operator can undo such an event, so the report
  // expires instead.
  static constexpr Instant kPastFaultTime_ms = 24 * 3'600'000;
  // How long alarms and closed connections, which lose no data, are reported after their last log line.
  static constexpr Instant kBriefFaultTime_ms = 3'600'000;
  // The maximum number of groups, applied separately to lasting faults and to other lines.
  static constexpr std::size_t kGroupsMax = 64;

  // Records a log line, unless its level is below `warning`.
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
