// The consumer timeout: the time limit for acking a delivery.
#pragma once

#include <cstdint>

#include "base/flat_map.hpp"
#include "base/time.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/session/channel/unacked.hpp"

namespace warren::broker::session {

// Returns the consumer timeout for a queue, or 0 if there is none. The consumer's own x-consumer-timeout
// (`of_consumer_ms`, unless 0) takes precedence. Next comes the smaller of the queue's argument and its policy's value,
// and last the node's limit (`of_node_ms`).
std::int64_t ack_limit_ms(QueueId queue, const Catalog& catalog, std::int64_t of_node_ms,
                          std::uint32_t of_consumer_ms = 0);

// Checks a connection's unacked deliveries against the consumer timeout, at one point in time. It looks up the limit of
// each queue only once.
class AckDeadlines {
 public:
  // Requires: the catalog outlives this object, and does not change meanwhile.
  AckDeadlines(const Catalog& catalog, std::int64_t of_node_ms, Instant now)
      : catalog_(catalog), of_node_ms_(of_node_ms), now_(now) {}

  // Returns the time limit that one of the deliveries has exceeded, or 0 if there is none.
  std::int64_t overdue_limit_ms(const UnackedDeliveries& unacked);

 private:
  std::int64_t limit_ms(const UnackedDelivery& delivery);

  const Catalog& catalog_;
  const std::int64_t of_node_ms_;
  const Instant now_;
  FlatMap<QueueId, std::int64_t> limits_ms_;
};

}  // namespace warren::broker::session
