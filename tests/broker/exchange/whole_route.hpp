// Routing without a budget, which the broker itself never does.
#pragma once

#include "broker/exchange/router.hpp"

namespace warren::broker {

inline std::span<const QueueRef> whole_route(Router& router, const Exchange& exchange, std::string_view routing_key,
                                             const RoutingExtras& extras, Rng& rng) {
  WorkBudget unlimited;
  return *router.route(exchange, routing_key, extras, rng, unlimited);
}

}  // namespace warren::broker
