// Estimates of the memory that definitions take in one copy of the catalog, for the limit of their vhost.
#pragma once

#include <cstddef>
#include <string_view>

#include "amqp/table.hpp"
#include "broker/definitions/definitions.hpp"
#include "broker/definitions/policy.hpp"

namespace warren::broker {

// Estimates the memory of a decoded table, which is many times the size of its encoding.
std::size_t footprint_bytes(const amqp::Table& table);
// Estimate the memory of a definition. Exchanges and queues include their runtime state, but not messages.
std::size_t footprint_bytes(const ExchangeDefinition& exchange);
std::size_t footprint_bytes(const QueueDefinition& queue);
std::size_t footprint_bytes(const PolicyDefinition& policy);
// Estimates the memory of a binding, including the routing data that the exchange type keeps for it.
std::size_t binding_footprint_bytes(std::string_view routing_key, const amqp::Table& arguments);
std::size_t parameter_footprint_bytes(std::string_view value);

}  // namespace warren::broker
