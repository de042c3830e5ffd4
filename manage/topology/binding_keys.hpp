// The key that identifies a binding between a given source and destination in the HTTP API.
#pragma once

#include <string>
#include <string_view>

#include "amqp/table.hpp"

namespace warren::manage {

// Returns "a.b" for a routing key, "a.b~HASH" with arguments, or "~" for neither. Reserved characters are
// percent-encoded.
std::string properties_key(std::string_view routing_key, const amqp::Table& arguments);

// Whether `wanted` refers to `key`. Tolerates clients that omit one level of percent-encoding in the path.
bool is_same_key(std::string_view key, std::string_view wanted);

}  // namespace warren::manage
