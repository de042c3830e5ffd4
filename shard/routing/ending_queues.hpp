// Keeps the publishes to transient queues whose node seems to have crashed (Catalog::is_ending, decision 33).
//
// Nothing proves a crash before net_ticktime. A nack would make a publisher repeat its message for all other queues,
// and a wait would stop it, for a queue that is almost certainly gone. So such a publish is confirmed, as on RabbitMQ.
// If the node was only behind a firewall, the queue gets the message when the node is back.
#pragma once

#include <cstddef>
#include <map>
#include <vector>

#include "broker/catalog/catalog.hpp"
#include "broker/queue/queue_protocol.hpp"
#include "broker/queue/removal_recorder.hpp"
#include "shard/flow/thresholds.hpp"

namespace warren::shard {

class EndingQueues {
 public:
  // Requires: the arguments outlive this.
  EndingQueues(const broker::Catalog& catalog, const Thresholds& thresholds, broker::RemovalRecorder& removals)
      : catalog_(catalog), thresholds_(thresholds), removals_(removals) {}

  // Whether the kept publishes have reached Thresholds::ending_bytes. Further publishes must then be refused.
  bool is_full() const { return kept_bytes_ >= thresholds_.ending_bytes; }
  // Keeps a publish until the queue's owner is available again. The caller confirms it. Requires: !is_full().
  void keep(QueueId queue, broker::Enqueue publish);
  // Appends to `commands` the kept publishes whose queue's owner is available again. Drops the publishes to deleted
  // queues.
  void release(std::vector<broker::AddressedCommand>& commands);
  void on_deleted(QueueId queue);

  std::size_t kept_bytes() const { return kept_bytes_; }

 private:
  using Publishes = std::vector<broker::Enqueue>;

  // Removes and returns the kept publishes to a queue. Requires: there is at least one.
  Publishes take(QueueId queue);

  const broker::Catalog& catalog_;
  const Thresholds& thresholds_;
  broker::RemovalRecorder& removals_;
  std::map<QueueId, Publishes> kept_;  // the kept publishes of each queue; no list is empty
  std::size_t kept_bytes_ = 0;
};

}  // namespace warren::shard
