// Decides when to report that this node has lost, or regained, the majority of its cluster.
#pragma once

#include <utility>

#include "base/time.hpp"

namespace warren::cluster {

class MajorityWatch {
 public:
  // A loss of the majority is reported only after this time. Elections, restarts and forced recoveries take less, so
  // they cause no report.
  static constexpr Instant kReportAfter_ms = 1500;

  // How long the majority must be missing before is_lost() is true. Until then, the survivor of a two-node cluster may
  // still force a recovery.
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
