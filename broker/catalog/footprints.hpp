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
// These estimates include the runtime state of the exchange, or of the queue without messages.
std::size_t footprint_bytes(const ExchangeDefinition& exchange);
std::size_t footprint_bytes(const QueueDefinition& queue);
std::size_t footprint_bytes(const PolicyDefinition& policy);
// The estimate includes the routing data that the exchange type keeps for the binding.
std::size_t binding_footprint_bytes(std::string_view routing_key, const amqp::Table& arguments);
std::size_t parameter_footprint_bytes(std::string_view value);

}  // namespace warren::broker
