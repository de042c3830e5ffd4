// Publishes messages of the broker itself: without a session, confirms or returns.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "base/rng.hpp"
#include "broker/exchange/router.hpp"
#include "broker/session/session_messages.hpp"

namespace warren::shard {

// Requires: the constructor's arguments outlive it.
class InternalPublisher {
 public:
  InternalPublisher(broker::Router& router, Rng& rng, std::vector<broker::AddressedCommand>& queue_commands,
                    std::vector<broker::HistoryMessage>& history)
      : router_(router), rng_(rng), queue_commands_(queue_commands), history_messages_(history) {}

  // Routes like a client's message, but also accepts internal exchanges. Requires: at least one key, and an exchange
  // of the router's catalog.
  void publish(const broker::Exchange& exchange, std::span<const std::string> keys, const broker::MessageRef& message);

 private:
  broker::Router& router_;
  Rng& rng_;
  std::vector<broker::AddressedCommand>& queue_commands_;
  std::vector<broker::HistoryMessage>& history_messages_;
};

}  // namespace warren::shard
