// The key that identifies a binding between a given source and destination in the HTTP API.
#pragma once

#include <string>
#include <string_view>

#include "amqp/table.hpp"

namespace warren::manage {

// Returns the key that identifies a binding in the HTTP API: "a.b" for the routing key a.b, "a.b~HASH" if the binding
// also has arguments, or "~" if it has neither. Reserved characters are percent-encoded.
std::string properties_key(std::string_view routing_key, const amqp::Table& arguments);

// Whether `wanted` refers to `key`. Tolerates clients that omit one level of percent-encoding in the path.
bool is_same_key(std::string_view key, std::string_view wanted);

}  // namespace warren::manage
