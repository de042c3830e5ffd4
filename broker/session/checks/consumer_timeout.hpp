// The time limit for acks (docs/reference/conformance.md, 8.5).
#pragma once

#include <cstdint>

#include "base/time.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/session/channel/unacked.hpp"

namespace warren::broker::session {

// Returns the time limit for acks of the queue's consumers; 0: none. The smaller one of x-consumer-timeout and policy
// replaces the limit of the node, even if it is longer. `of_consumer_ms` (see ConsumerArguments) replaces both.
std::int64_t ack_limit_ms(QueueId queue, const Catalog& catalog, std::int64_t of_node_ms,
                          std::uint32_t of_consumer_ms = 0);

// Returns the time limit that an unacked delivery has exceeded, or 0 if there is none.
std::int64_t overdue_limit_ms(const UnackedDeliveries& unacked, const Catalog& catalog, std::int64_t of_node_ms,
                              Instant now);

}  // namespace warren::broker::session
