#include "server/backup/backup_scheduler.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <utility>

#include "base/rng.hpp"
#include "manage/secret/random.hpp"
#include "persist/disk/backup.hpp"
#include "server/clocks.hpp"
#include "server/log.hpp"

namespace warren::server {
namespace {

// backup.directory is listed again at least this often, because operators and other nodes change it.
constexpr std::int64_t kRereadMax_s = 60;
// A failed backup is repeated after a random part of this time, or of half the interval if that is shorter. Only one
// backup runs in a cluster at a time, so nodes that have collided must not try again together.
constexpr std::int64_t kRetryMax_ms = 120'000;

}  // namespace

BackupScheduler::BackupScheduler(BackupSettings settings, std::uint64_t cluster, Write write)
    : settings_(std::move(settings)),
      cluster_(cluster),
      write_(std::move(write)),
      started_s_(read_clocks().wall_s),
      status_{.directory = settings_.directory, .interval_s = settings_.interval_s},
      thread_([this] { run(); }) {}

BackupScheduler::~BackupScheduler() {
  {
    const std::lock_guard lock(mutex_);
    is_stopped_ = true;
  }
  stopped_.notify_one();
  thread_.join();
}

manage::BackupStatus BackupScheduler::status() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

bool BackupScheduler::pause_ms(std::int64_t time_ms) {
  std::unique_lock lock(mutex_);
  return !stopped_.wait_for(lock, std::chrono::milliseconds(time_ms), [this] { return is_stopped_; });
}

void BackupScheduler::run() {
  Rng rng(manage::random_value<std::uint64_t>());
  const std::int64_t retry_max_ms = std::min(kRetryMax_ms, settings_.interval_s * 500);
  const std::int64_t retry_min_ms = retry_max_ms / 10;
  std::int64_t wait_ms = 0;
  while (pause_ms(wait_ms)) {
    const BackupSchedule schedule = read_schedule();
    const WallSeconds now_s = read_clocks().wall_s;
    wait_ms = 1000 * std::clamp<std::int64_t>(schedule.due_s(now_s) - now_s, 0, kRereadMax_s);
    if (wait_ms == 0 && !back_up(schedule.name_at(now_s)))
      wait_ms = retry_min_ms +
                static_cast<std::int64_t>(rng.below(static_cast<std::uint64_t>(retry_max_ms - retry_min_ms) + 1));
  }
}

BackupSchedule BackupScheduler::read_schedule() {
  std::vector<FoundBackup> found;
  std::error_code error;
  for (std::filesystem::directory_iterator at(settings_.directory, error), end; !error && at != end;
       at.increment(error))
    // A link leads to a backup that an operator has moved away.
    if (std::error_code ignored; !at->is_symlink(ignored))
      found.push_back({at->path().filename().string(), persist::is_backup(at->path().string())});
  BackupSchedule schedule(settings_, cluster_, started_s_, found);
  const std::lock_guard lock(mutex_);
  status_.newest_s = schedule.newest_s(read_clocks().wall_s);
  status_.of_other_cluster = schedule.of_other_cluster();
  return schedule;
}

bool BackupScheduler::back_up(const std::string& name) {
  const std::string directory = fmt::format("{}/{}", settings_.directory, name);
  // Nodes that share backup.directory choose the same name in the same second. Only the node that created this backup's
  // subdirectory may write there, because a failed backup removes whatever it finds in it.
  std::error_code not_made;
  const bool is_own = std::filesystem::create_directories(directory, not_made);
  if (!is_own && !not_made) return false;
  if (is_own) std::filesystem::permissions(directory, std::filesystem::perms::owner_all, not_made);
  const std::string error =
      not_made ? fmt::format("cannot create {}: {}", directory, not_made.message()) : write_(directory);
  if (is_own && !error.empty()) remove(name);
  {
    const std::lock_guard lock(mutex_);
    status_.last_error = error;
  }
  if (!error.empty()) {
    log({fmt::format("backup: the scheduled backup failed and will be retried: {}", error), LogLevel::notice});
    return false;
  }
  log(fmt::format("backup: {} is complete", directory));
  for (const std::string& outdated : read_schedule().outdated(read_clocks().wall_s))
    if (outdated != name) remove(outdated);
  return true;
}

void BackupScheduler::remove(const std::string& name) const {
  if (const persist::IoResult removed = persist::remove_backup(fmt::format("{}/{}", settings_.directory, name));
      !removed)
    log({"backup: " + removed.error().message, LogLevel::warning});
}

}  // namespace warren::server
