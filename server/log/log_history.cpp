#include "server/log/log_history.hpp"

#include <algorithm>

namespace warren::server {
namespace {

constexpr std::size_t kRememberedBytesMax = 1024;

bool is_brief(LastingFault fault) {
  return fault == LastingFault::alarm_raised || fault == LastingFault::closed_for_limit;
}

}  // namespace

bool LogHistory::has_ended(const Group& fault, Instant now) {
  using enum LastingFault;
  const LastingFault kind = fault.problem.fault;
  if (is_brief(kind)) return now - fault.last_ms >= kBriefFaultTime_ms;
  const bool is_past = kind == data_damaged || kind == replicas_lost || kind == index_repaired || kind == split_brain;
  return is_past && now - fault.last_ms >= kPastFaultTime_ms;
}

void LogHistory::add(const LogLine& line, Instant now) {
  if (line.level < LogLevel::warning) return;
  const bool is_lasting = line.fault != LastingFault::none;
  if (is_lasting) std::erase_if(faults_, [now](const auto& entry) { return has_ended(entry.second, now); });
  Groups& groups = is_lasting ? faults_ : others_;
  std::string text = line.text.substr(0, kRememberedBytesMax);
  // Clients can cause any number of closures, which must not take the places of other faults.
  std::string key = line.fault == LastingFault::closed_for_limit ? "" : text;
  // Faults of two ports or files are two faults.
  if (!is_lasting || is_brief(line.fault)) std::erase_if(key, [](char c) { return c >= '0' && c <= '9'; });
  if (groups.size() == kGroupsMax && !groups.contains(key)) {
    if (is_lasting) return;
    // Lines that come once must not displace those that repeat.
    groups.erase(std::ranges::min_element(groups, {}, [now](const auto& entry) {
      const Group& group = entry.second;
      return std::pair(now - group.last_ms < kQuietTime_ms && group.problem.count >= kRepeatsMin, group.last_ms);
    }));
  }
  Group& group = groups[std::move(key)];
  const bool continues = is_lasting || now - group.last_ms < kQuietTime_ms;
  group = {{line.fault, std::move(text), continues ? group.problem.count + 1 : 1}, now};
}

void LogHistory::clear(LastingFault fault) {
  std::erase_if(faults_, [fault](const auto& entry) { return entry.second.problem.fault == fault; });
}

std::vector<manage::LoggedProblem> LogHistory::problems(Instant now) const {
  std::vector<manage::LoggedProblem> found;
  for (const auto& entry : faults_)
    if (!has_ended(entry.second, now)) found.push_back(entry.second.problem);
  for (const auto& entry : others_)
    if (const Group& group = entry.second; group.problem.count >= kRepeatsMin && now - group.last_ms < kQuietTime_ms)
      found.push_back(group.problem);
  return found;
}

}  // namespace warren::server
