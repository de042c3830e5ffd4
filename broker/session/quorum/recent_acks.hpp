// The last acks of a channel to quorum queues, which an owner may not have replicated when it fails.
#pragma once

#include <cstddef>

#include "base/ids.hpp"
#include "base/ring.hpp"
#include "broker/queue/queue_protocol.hpp"

namespace warren::broker::session {

// An owner delivers in the place of an acked message only when its mirrors have the ack. So a consumer loses at most as
// many acks as its prefetch limit.
struct RecentAcks {
  static constexpr std::size_t kRangesMin = 16;
  static constexpr std::size_t kRangesMax = 1024;

  struct Range {
    QueueRef queue;  // with the last epoch to which it was sent
    Position first = 0;
    Position last = 0;
    AckOutcome outcome = AckOutcome::acked;  // or rejected: both can be repeated
  };
  Ring<Range> ranges;  // oldest first
  std::size_t limit = kRangesMin;
};

}  // namespace warren::broker::session
