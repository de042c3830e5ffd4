// Decides what a shard gives up to end a memory alarm that neither consumers nor paging can end (decision 57).
#pragma once

#include <cstdint>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"

namespace warren::shard {

// An alarm blocks publishers, but it frees nothing that connections hold. So every kInterval_ms of an alarm, the shard
// acts: first it drops its caches, and later it closes the connections that hold the most. That loses no confirmed
// message, because the unacked deliveries of a closed connection are requeued. Unread output is left to the send
// timeout, and incomplete publishes to IncompleteMessages.
class LastResort {
 public:
  static constexpr Instant kInterval_ms = 5000;

  struct Measurement {
    std::uint64_t used_bytes = 0;       // by the whole node
    std::uint64_t watermark_bytes = 0;  // zero: an operator blocks all publishers, and the node does not lack memory
    bool is_paging = false;             // this shard is moving messages to the store
  };
  // Unless the action is `none`, the caller must call choose() next. `drop_caches` comes once per alarm.
  enum class Action : std::uint8_t { none, drop_caches, check_connections };
  Action on_measurement(const Measurement& memory, Instant now);

  struct Holder {
    SessionRef session;
    // Open transactions and unread direct replies. Neither can be paged out, and an alarm blocks commits.
    std::uint64_t blocked_work_bytes = 0;
    std::uint64_t held_bytes = 0;  // see Session::held_bytes()
  };
  struct Limits {
    std::uint64_t blocked_work_bytes = 0;  // that all connections of the shard may keep
    ShardIndex shards = 1;
  };
  struct Victim {
    SessionRef session;
    std::uint64_t bytes = 0;  // the amount for which it was chosen
    bool is_for_blocked_work = false;
  };
  // Returns the connections to close, the largest first. Blocked work is cut back to its limit. Other memory counts
  // only if the alarm has outlasted the caches without getting better, and if closing connections can end it.
  std::vector<Victim> choose(std::vector<Holder> holders, const Limits& limits) const;

 private:
  Instant act_at_ = kNever;         // kNever: there is no alarm
  std::uint64_t used_bytes_ = 0;    // at the last action; 0: there was none during this alarm
  std::uint64_t excess_bytes_ = 0;  // that the node must free, as of the last action; 0: it may recover by itself
};

}  // namespace warren::shard
