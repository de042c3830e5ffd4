// Routes a message that the broker itself publishes, such as a dead letter, in as many steps as that takes. Tenants
// choose the keys and the bindings, so one route can take seconds.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "broker/exchange/router.hpp"
#include "broker/message.hpp"

namespace warren::broker {

class ResumableRoute {
 public:
  // Returns the message's target queues like Router::route(), or nullopt if the work budget runs out first. The next
  // call must then pass the same message. It continues the search, or restarts it if the exchange or the keys have
  // changed. Requires: at least one key.
  std::optional<std::span<const QueueRef>> find(Router& router, const Exchange& exchange, const MessageRef& message,
                                                std::vector<std::string> keys, Rng& rng, WorkBudget& work);

 private:
  // The state of an interrupted route search. `walk` points into the other fields.
  struct Interrupted {
    MessageRef message;
    amqp::PropertiesView properties;
    std::vector<std::string> keys;
    std::unique_ptr<RouteWalk> walk;
  };

  std::unique_ptr<Interrupted> interrupted_;  // the search to continue; null if the last find() completed
};

}  // namespace warren::broker
