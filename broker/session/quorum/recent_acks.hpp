// The last acks of a channel to quorum queues, which an owner may not have replicated when it fails.
#pragma once

#include <cstddef>

#include "base/ids.hpp"
#include "base/ring.hpp"
#include "broker/queue/queue_protocol.hpp"

namespace warren::broker::session {

// A channel's latest acks, which it repeats to a quorum queue's new owner (repeat_acks()). Otherwise that owner would
// redeliver messages whose acks the former owner had not replicated. AMQP allows that, but it can be avoided.
//
// An owner refills a consumer's prefetch only when its mirrors have received the ack. So a consumer loses at most as
// many acks as its prefetch limit, and that many ranges are enough.
//
// The acks that the session sends for a basic.get with no-ack are kept here too, also those to a mirrored classic
// queue. They are not repeated there, but show that the client has already received the message (ack_for_client()).
struct RecentAcks {
  static constexpr std::size_t kRangesMin = 16;
  static constexpr std::size_t kRangesMax = 1024;

  struct Range {
    QueueRef queue;  // the queue, with the last epoch to which these acks were sent
    Position first = 0;
    Position last = 0;
    AckOutcome outcome = AckOutcome::acked;  // `acked` or `rejected`: both are final, and so can be repeated
  };
  Ring<Range> ranges;              // oldest first
  std::size_t limit = kRangesMin;  // maximum size of `ranges`; only grows (expect_acks)
};

}  // namespace warren::broker::session
