#include "cluster/controller/status/disk_status.hpp"

#include <algorithm>
#include <limits>

namespace warren::cluster {
namespace {

// The duration of a larger fsync says more about the load than about the disk.
constexpr std::uint64_t kSmallSyncBytesMax = 256 << 10;
// A busy disk is not a hung one, as long as it writes this much.
constexpr std::uint64_t kBytesPerMicrosecondMin = 10;
// Without an fsync for this time, the speed of the disk is unknown.
constexpr DiskMeter::Time kSamplesExpireAfter = 3'000'000;
// An operation that takes this long hangs, even if the disk answers other ones.
constexpr DiskMeter::Time kOperationMax = 10'000'000;

std::uint32_t to_count(std::int64_t number) {
  return static_cast<std::uint32_t>(std::clamp<std::int64_t>(number, 0, std::numeric_limits<std::uint32_t>::max()));
}

}  // namespace

void DiskMeter::begin(Writer writer, std::uint64_t bytes, Time now) {
  if (writers_.size() <= writer) writers_.resize(writer + 1);
  writers_[writer].began_at = now;
  writers_[writer].bytes = bytes;
}

void DiskMeter::end(Writer writer, bool has_succeeded, bool is_wal_sync, Time now) {
  Operation& operation = writers_[writer];
  if (has_succeeded && is_wal_sync && operation.bytes <= kSmallSyncBytesMax) {
    if (operation.began_at - synced_at_ > kSamplesExpireAfter) sync_count_ = 0;
    durations_[sync_count_++ % kSamples] = now - operation.began_at;
    synced_at_ = now;
  }
  operation = {.failing_since = has_succeeded ? kNone : std::min(operation.failing_since, now)};
}

DiskStatus DiskMeter::status(Time now) const {
  std::uint64_t bytes = 0;
  for (const Operation& operation : writers_) bytes += operation.bytes;
  const auto allowed = static_cast<Time>(bytes / kBytesPerMicrosecondMin);
  Time wait{};
  for (const Operation& operation : writers_) {
    if (operation.began_at != kNone) {
      // A commit can need many requests, each of which is late on a busy disk. An fsync that overtakes it shows that
      // the disk does not hang.
      const bool is_overtaken = synced_at_ > operation.began_at && now - operation.began_at < kOperationMax;
      wait = std::max(wait, now - (is_overtaken ? synced_at_ : operation.began_at) - allowed);
    }
    if (operation.failing_since != kNone) wait = std::max(wait, now - operation.failing_since);
  }
  DiskStatus status{.wait_ms = to_count(wait / 1000)};
  status.has_errors = std::ranges::any_of(writers_, [](const Operation& one) { return one.failing_since != kNone; });
  if (sync_count_ == 0 || now - synced_at_ > kSamplesExpireAfter + wait) return status;
  std::array<Time, kSamples> sorted = durations_;
  const auto count = static_cast<std::ptrdiff_t>(std::min(sync_count_, kSamples));
  const auto median = sorted.begin() + (count - 1) / 2;
  std::nth_element(sorted.begin(), median, sorted.begin() + count);
  status.sync_us = std::max(to_count(*median), 1u);
  return status;
}

DiskStatus PauseFilter::apply(DiskStatus measured, DiskMeter::Time now) {
  const DiskMeter::Time running = std::min(now - measured_at_, 2 * period_);
  measured_at_ = now;
  wait_ = std::min(wait_ + running, DiskMeter::Time{measured.wait_ms} * 1000);
  measured.wait_ms = to_count(wait_ / 1000);
  return measured;
}

}  // namespace warren::cluster
