// Decides what a shard sacrifices to end a memory alarm that neither consumers nor paging can end (decision 57).
#pragma once

#include <cstdint>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"

namespace warren::shard {

// Frees memory during a persistent memory alarm. The shard acts every kInterval_ms: first it drops its caches, and then
// it closes the connections whose own work the alarm would block for ever. No other connection is closed, because the
// one that holds the most memory need not have caused the alarm. If the alarm persists, publishers stay blocked.
class LastResort {
 public:
  static constexpr Instant kInterval_ms = 5000;

  struct Measurement {
    std::uint64_t used_bytes = 0;  // memory used by the whole node
    // The memory watermark. Zero means that an operator has blocked all publishers, not that the node lacks memory.
    std::uint64_t watermark_bytes = 0;
  };
  // What the shard must do after a memory measurement. Unless the action is `none`, the caller must call choose() next.
  // `drop_caches` comes once per alarm.
  enum class Action : std::uint8_t { none, drop_caches, check_connections };
  Action on_measurement(const Measurement& memory, Instant now);

  struct Holder {
    SessionId session;
    // The memory of the session's open transactions and unread direct replies. Neither can be paged out, and an alarm
    // blocks commits.
    std::uint64_t blocked_work_bytes = 0;
  };
  // Returns the connections to close, the largest first, so that the others hold at most `bytes_max` together.
  static std::vector<SessionId> choose(std::vector<Holder> holders, std::uint64_t bytes_max);

 private:
  Instant act_at_ = kNever;  // when the shard acts next; kNever if there is no alarm
  bool has_dropped_caches_ = false;
};

}  // namespace warren::shard
