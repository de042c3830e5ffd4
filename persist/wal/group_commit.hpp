// Decides whether the next fsync of a WAL should wait briefly for more writes (decision 85). No I/O.
//
// Publishers with a fixed number of confirms in flight send more as soon as an fsync has ended. If the next fsync
// starts at that very moment, they just miss it. The writes then form two groups that take turns, and each waits for
// two fsyncs. A short pause merges the groups. PostgreSQL's commit_delay and InnoDB's group commit work the same way.
//
// A pause only delays publishers that send at their own pace, so it is repeated only while it pays off.
//
// On a fast disk, a steady trickle of messages keeps fsyncs running back to back, each for a few messages. They take
// CPU time from *bystanders*, clients that do not wait for the disk. While there are such clients, fsyncs pause too.
#pragma once

#include <cstdint>

namespace warren::persist {

// All times are microseconds of a monotonic clock. An *item* is something that a client waits for, such as a message.
// Requires: at most one fsync runs at a time, so on_sync_began() and on_sync_ended() alternate.
class GroupCommit {
 public:
  // Below this latency, an fsync costs about as much as the round trip that a pause would wait for.
  static constexpr std::int64_t kSlowDisk_us = 600;
  // The longest pause between two fsyncs of a fast disk while there are bystanders.
  static constexpr std::int64_t kBystanderPause_us = 500;

  // Counts the items (such as messages) that clients wait for in a WAL write. Call it for every write, even without
  // items.
  void on_write(std::uint64_t items) { pending_items_ += items; }
  // Returns the time until which the due fsync should wait; `now_us` or earlier means that it should begin now. Ask
  // again when that time has come, or when is_complete() becomes true. Requires: no fsync is running.
  std::int64_t begin_at(std::int64_t now_us, bool has_bystanders);
  // Whether as many items have been written as the next fsync expects, so that it need not wait longer.
  bool is_complete() const { return pending_items_ >= expected_items_; }
  void on_sync_began(std::int64_t now_us);
  // Records a finished fsync. `bytes`: how much it had to write. `took_us`: its duration.
  void on_sync_ended(std::int64_t now_us, std::uint64_t bytes, std::int64_t took_us);

  // Returns the disk's latency if it limits throughput, because publishers wait for confirms before they send more.
  // Otherwise returns 0.
  std::int64_t limiting_latency_us() const { return backoff_ < kSelfPacedBackoff ? latency_us_ : 0; }
  // Whether a slow disk is serving several items per fsync. Writes must then be collected while an fsync runs.
  bool is_grouping() const { return latency_us_ >= kSlowDisk_us && (syncing_items_ > 1 || pending_items_ > 1); }

 private:
  // When backoff_ reaches this value, publishers are assumed to send at their own pace, without waiting for confirms.
  static constexpr std::uint32_t kSelfPacedBackoff = 15;

  struct Pause {
    std::int64_t began_us = 0;
    std::int64_t ends_us = 0;         // when the pause ends; 0 if there is no pause
    std::uint64_t waiting_items = 0;  // the items that were pending when the pause began, and that it delays
  };

  bool has_paid_off(std::int64_t now_us) const;

  std::uint64_t pending_items_ = 0;  // items written since the last fsync began
  std::uint64_t syncing_items_ = 0;  // items covered by the running or the last fsync
  // The items expected for the next fsync, assuming that every confirmed item is followed by a new one.
  std::uint64_t expected_items_ = 0;
  std::int64_t ended_us_ = 0;        // when the last fsync ended
  std::int64_t last_sample_us_ = 0;  // the latency of the last fsync alone
  std::int64_t latency_us_ = 0;      // the part of an fsync's duration that does not depend on the amount of data
  Pause pause_;
  std::uint32_t syncs_to_skip_ = 0;  // number of fsyncs that will begin without a pause
  std::uint32_t backoff_ = 0;        // the value of syncs_to_skip_ after the next pause that does not pay off
};

}  // namespace warren::persist
