// The exchange type x-delayed-message. It routes like the type in x-delayed-type, and holds messages with the header
// x-delay in a hidden queue until they are due (decision 66).
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/exchange/exchange_type.hpp"
#include "broker/queue/delayed/delayed_queue.hpp"

namespace warren::broker {

class ReplicatedCatalog;

inline constexpr std::string_view kDelayedExchangeType = "x-delayed-message";

extern const ExchangeTypeInfo kDelayedExchange;

inline bool is_delayed(const ExchangeDefinition& exchange) { return exchange.type == kDelayedExchangeType; }

// Returns the exchange type that checks and matches this exchange's bindings: x-delayed-type for a delayed exchange,
// and otherwise the exchange's own type. Returns null if the exchange's own type is unknown.
const ExchangeTypeInfo* routing_type_of(const ExchangeDefinition& exchange);

// Returns how many messages the hidden queue of a delayed exchange may hold, or nullopt if there is no limit.
std::optional<std::int64_t> delayed_limit(const ReplicatedCatalog& catalog, const QueueDefinition& queue);

}  // namespace warren::broker
