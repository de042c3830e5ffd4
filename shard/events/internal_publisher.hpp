// Publishes messages of the broker itself: without a session, confirms or returns.
//
// One command can cause thousands of them, and each may have a long route to thousands of queues. So a step has a
// budget. Beyond it the messages wait in one line per vhost, which keeps their order, and the lines take turns.
#pragma once

#include <cstddef>
#include <limits>
#include <map>
#include <vector>

#include "base/ring.hpp"
#include "base/rng.hpp"
#include "base/vhost_shares.hpp"
#include "broker/exchange/resumable_route.hpp"
#include "broker/session/session_messages.hpp"

namespace warren::shard {

// Requires: the constructor's arguments outlive it.
class InternalPublisher {
 public:
  InternalPublisher(const broker::Catalog& catalog, broker::Router& router, Rng& rng,
                    std::vector<broker::AddressedCommand>& queue_commands, std::vector<broker::HistoryMessage>& history)
      : catalog_(catalog), router_(router), rng_(rng), queue_commands_(queue_commands), history_messages_(history) {}

  // Sets the limit for the footprints of the waiting messages. Beyond it, the vhosts with the most lose new ones.
  void set_limit(std::size_t bytes_max) { bytes_max_ = bytes_max; }
  // Gives the step its budget. Before the first call there is no limit.
  void begin_step() { work_.refill(kUnitsPerStep); }

  // Routes like a client's message, by the keys that the message had last, but also accepts internal exchanges.
  // Requires: an exchange of the catalog.
  void publish(const broker::Exchange& exchange, broker::MessageRef message);
  bool has_waiting() const { return !lines_.empty(); }
  // Continues with the waiting messages of the next vhost. Requires: has_waiting().
  void publish_waiting();

 private:
  static constexpr std::int64_t kUnitsPerStep = 4 * WorkBudget::kStepUnits;

  struct Publish {
    ExchangeId exchange;
    broker::MessageRef message;
  };
  struct Line {
    Ring<Publish> waiting;         // not empty
    broker::ResumableRoute route;  // of the first one
  };

  // Returns false if the budget is spent first.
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
