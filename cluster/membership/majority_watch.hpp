// Decides when to report that this node has lost, or regained, the majority of its cluster.
#pragma once

#include <utility>

#include "base/time.hpp"

namespace warren::cluster {

class MajorityWatch {
 public:
  // Elections, restarts and forced recoveries take less time, so they are not reported.
  static constexpr Instant kReportAfter_ms = 1500;

  // Shorter losses of the majority are ignored: in a cluster of two, the remaining node may still force a recovery.
  static constexpr Instant kLostAfter_ms = 800;

  enum class Change : unsigned char { none, lost, regained };

  // Returns a change that should be reported. Call it periodically.
  Change update(bool reachable, Instant now) {
    if (reachable) {
      lost_at_ = kNever;
      return std::exchange(reported_, false) ? Change::regained : Change::none;
    }
    if (lost_at_ == kNever) lost_at_ = now;
    if (reported_ || now < lost_at_ + kReportAfter_ms) return Change::none;
    reported_ = true;
    return Change::lost;
  }

  bool is_lost(Instant now) const { return lost_at_ != kNever && now >= lost_at_ + kLostAfter_ms; }

 private:
  Instant lost_at_ = kNever;
  bool reported_ = false;
};

}  // namespace warren::cluster
