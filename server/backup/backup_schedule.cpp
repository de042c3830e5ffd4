#include "server/backup/backup_schedule.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <ctime>
#include <functional>

namespace warren::server {
namespace {

// The first backup of a cluster waits for its nodes to join, and for its definitions.
constexpr std::int64_t kFirstDelay_s = 600;
constexpr std::size_t kSuffixBytes = 9;

}  // namespace

std::optional<WallSeconds> time_in_name(const std::string& name) {
  std::tm time{};
  const char* rest = ::strptime(name.c_str(), "%Y%m%d-%H%M%S", &time);
  if (rest == nullptr || *rest != '_' || std::string_view(rest).size() != kSuffixBytes) return std::nullopt;
  return ::timegm(&time);
}

BackupSchedule::BackupSchedule(const BackupSettings& settings, std::uint64_t cluster, WallSeconds started_s,
                               const std::vector<FoundBackup>& found)
    : interval_s_(settings.interval_s),
      keep_(settings.keep),
      suffix_(fmt::format("_{:08x}", static_cast<std::uint32_t>(cluster))),
      started_s_(started_s) {
  for (const FoundBackup& one : found) {
    const std::optional<WallSeconds> time_s = time_in_name(one.name);
    if (time_s && one.name.ends_with(suffix_))
      own_.push_back({*time_s, one});
    else if (time_s && one.is_complete)
      of_other_cluster_ = std::max(of_other_cluster_, one.name);
  }
  std::ranges::sort(own_, std::greater(), &Own::time_s);
}

std::string BackupSchedule::name_at(WallSeconds now_s) const {
  return fmt::format("{:%Y%m%d-%H%M%S}{}", fmt::gmtime(static_cast<std::time_t>(now_s)), suffix_);
}

std::optional<WallSeconds> BackupSchedule::newest_s(WallSeconds now_s) const {
  const auto newest =
      std::ranges::find_if(own_, [&](const Own& one) { return one.backup.is_complete && one.time_s <= now_s; });
  return newest == own_.end() ? std::nullopt : std::optional(newest->time_s);
}

WallSeconds BackupSchedule::due_s(WallSeconds now_s) const {
  const std::optional<WallSeconds> last_s = newest_s(now_s);
  return last_s ? *last_s + interval_s_ : std::min(started_s_, now_s) + std::min(interval_s_, kFirstDelay_s);
}

std::vector<std::string> BackupSchedule::outdated(WallSeconds now_s) const {
  std::vector<std::string> names;
  std::size_t newer_complete = 0;
  for (const Own& one : own_) {
    if (one.time_s > now_s) continue;
    // An incomplete one without a successor may still be in progress on another node.
    if (newer_complete >= (one.backup.is_complete ? keep_ : 1)) names.push_back(one.backup.name);
    newer_complete += one.backup.is_complete ? 1 : 0;
  }
  return names;
}

}  // namespace warren::server
