// Publishes messages that the broker itself generates, without a session, confirms or returns.
//
// One command can generate thousands of messages, and each may take a long route to thousands of queues. So each step
// has a work budget. When it is spent, messages wait in one FIFO per vhost, and the vhosts are served round-robin.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <vector>

#include "base/ring.hpp"
#include "base/rng.hpp"
#include "base/vhost_shares.hpp"
#include "broker/exchange/resumable_route.hpp"
#include "broker/session/session_messages.hpp"

namespace warren::shard {

// Routes and enqueues the broker's own messages within a work budget. Requires: the constructor's arguments outlive
// this object.
class InternalPublisher {
 public:
  InternalPublisher(const broker::Catalog& catalog, broker::Router& router, Rng& rng,
                    std::vector<broker::AddressedCommand>& queue_commands, std::vector<broker::HistoryMessage>& history)
      : catalog_(catalog), router_(router), rng_(rng), queue_commands_(queue_commands), history_messages_(history) {}

  // Sets the memory limit for waiting messages. Above it, new messages are dropped for vhosts that hold at least an
  // average share.
  void set_limit(std::size_t bytes_max) { bytes_max_ = bytes_max; }
  // Refills the work budget for a new step with `units` (see WorkBudget). Before the first call, work is unlimited.
  void begin_step(std::int64_t units) { work_.refill(units); }

  // Routes the message like a client's publish, using the keys by which it was last routed, but also accepts internal
  // exchanges. Requires: `exchange` is in the catalog.
  void publish(const broker::Exchange& exchange, broker::MessageRef message);
  bool has_waiting() const { return !lines_.empty(); }
  // Publishes waiting messages of the next vhost. Requires: has_waiting().
  void publish_waiting();

 private:
  struct Publish {
    ExchangeId exchange;
    broker::MessageRef message;
  };
  struct Line {
    Ring<Publish> waiting;         // the vhost's messages that wait to be routed; never empty
    broker::ResumableRoute route;  // the routing progress of waiting.front()
  };

  // Routes and enqueues one message. Returns false if the work budget runs out first; `route` keeps the progress.
  bool try_publish(const Publish& publish, broker::ResumableRoute& route);

  const broker::Catalog& catalog_;
  broker::Router& router_;
  Rng& rng_;
  std::vector<broker::AddressedCommand>& queue_commands_;
  std::vector<broker::HistoryMessage>& history_messages_;
  WorkBudget work_;
  std::map<VhostId, Line> lines_;
  VhostId last_turn_;
  VhostShares waiting_bytes_;
  std::size_t bytes_max_ = std::numeric_limits<std::size_t>::max();
};

}  // namespace warren::shard
