#include "persist/wal/group_commit.hpp"

#include <algorithm>
#include <utility>

namespace warren::persist {
namespace {

// Where bandwidth is the limit, two groups keep the disk busy, and a pause would leave it idle. So the time that a
// modest disk needs for the data does not count as latency.
constexpr std::uint64_t kBytesPerMicrosecond = 200;
// Bounds the cost of trying again to less than 1% of the time.
constexpr std::uint32_t kBackoffMax = 63;

}  // namespace

std::int64_t GroupCommit::begin_at(std::int64_t now_us, bool has_bystanders) {
  if (is_complete()) return now_us;
  if (pause_.ends_us != 0) return pause_.ends_us;
  if (latency_us_ < kSlowDisk_us) return has_bystanders ? std::max(now_us, ended_us_ + kBystanderPause_us) : now_us;
  // After an idle time, nothing suggests that the publishers of the last fsync will send more.
  const bool follows_last_sync = now_us - ended_us_ < latency_us_;
  if (syncs_to_skip_ != 0 || !follows_last_sync) return now_us;
  pause_ = {now_us, now_us + latency_us_ / 2, pending_items_};
  return pause_.ends_us;
}

// An item that arrived during the pause is confirmed almost one fsync earlier, and each item that was waiting is
// confirmed later by the length of the pause. At a steady rate, the two about cancel out.
bool GroupCommit::has_paid_off(std::int64_t now_us) const {
  const std::int64_t paused_us = now_us - pause_.began_us;
  const auto arrived = static_cast<std::int64_t>(pending_items_ - pause_.waiting_items);
  const std::int64_t saved_us = arrived * (latency_us_ - paused_us);
  const std::int64_t lost_us = static_cast<std::int64_t>(pause_.waiting_items) * paused_us;
  return is_complete() || saved_us > 2 * lost_us;
}

void GroupCommit::on_sync_began(std::int64_t now_us) {
  if (syncs_to_skip_ != 0) {
    --syncs_to_skip_;
  } else if (pause_.ends_us == 0 || has_paid_off(now_us)) {
    backoff_ /= 2;
  } else {
    syncs_to_skip_ = std::exchange(backoff_, std::min(2 * backoff_ + 1, kBackoffMax));
  }
  pause_ = {};
  syncing_items_ = std::exchange(pending_items_, 0);
}

void GroupCommit::on_sync_ended(std::int64_t now_us, std::uint64_t bytes, std::int64_t took_us) {
  const std::int64_t sample_us =
      std::max<std::int64_t>(took_us - static_cast<std::int64_t>(bytes / kBytesPerMicrosecond), 0);
  // A single slow fsync says little about the next one.
  latency_us_ = std::min(sample_us, std::exchange(last_sample_us_, sample_us));
  ended_us_ = now_us;
  expected_items_ = pending_items_ + syncing_items_;
}

}  // namespace warren::persist
