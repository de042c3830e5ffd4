// The list of exchange types.
#pragma once

#include <span>
#include <string_view>

#include "broker/exchange/exchange_type.hpp"

namespace warren::broker {

std::span<const ExchangeTypeInfo* const> exchange_types();

// Returns null if the type is unknown.
const ExchangeTypeInfo* find_exchange_type(std::string_view name);

extern const ExchangeTypeInfo kDirectExchange;
extern const ExchangeTypeInfo kFanoutExchange;
extern const ExchangeTypeInfo kTopicExchange;
extern const ExchangeTypeInfo kHeadersExchange;
extern const ExchangeTypeInfo kConsistentHashExchange;
extern const ExchangeTypeInfo kRandomExchange;
// An exchange type that routes to a random bound queue on this node, so publishing needs no hop to another node.
extern const ExchangeTypeInfo kLocalRandomExchange;
extern const ExchangeTypeInfo kModulusHashExchange;
// An exchange type that replays recent messages to new bindings. It only marks the messages to store; the controller's
// shard keeps the history.
extern const ExchangeTypeInfo kRecentHistoryExchange;
// An exchange type for federation. It routes a message to all bindings, unless the message has already passed through
// the downstream broker or through too many brokers, according to a header that lists them.
extern const ExchangeTypeInfo kFederationUpstream;

}  // namespace warren::broker
