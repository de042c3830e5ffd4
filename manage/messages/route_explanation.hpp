// Explains how a message would be routed, using the same exchange code as a real publish.
#pragma once

#include <optional>
#include <string_view>

#include "base/text/json.hpp"
#include "broker/catalog/catalog.hpp"

namespace warren::manage {

struct RouteQuestion {
  std::string_view routing_key;
  // The message headers, which must be encodable. CC and BCC add routing keys.
  amqp::Table headers = {};
  std::string_view queue = {};  // if not empty, bindings to other queues are omitted
  NodeId node = {};             // the node to which the publisher is connected
  std::uint64_t seed = 0;       // the random seed for exchanges that route at random
};

// Explains where a message published to `start` would go. The map contains "queues" (names), "bindings" (source,
// destination, destination_type, routing_key, arguments, matches, reason), "omitted" (the number of bindings beyond the
// limit) and "message" (the whole explanation as text). Returns nullopt if routing needs too much work.
std::optional<JsonMap> explain_route(const broker::Catalog& catalog, const broker::Exchange& start,
                                     const RouteQuestion& question);

}  // namespace warren::manage
