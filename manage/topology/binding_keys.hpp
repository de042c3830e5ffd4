// The text that identifies a binding between a source and a destination.
#pragma once

#include <string>
#include <string_view>

#include "amqp/table.hpp"

namespace warren::manage {

// "a.b" for a routing key, "a.b~HASH" with arguments, "~" for neither. Reserved characters are percent-encoded.
std::string properties_key(std::string_view routing_key, const amqp::Table& arguments);

// Whether a client means this key: some encode it once too little in a path.
bool is_same_key(std::string_view key, std::string_view wanted);

}  // namespace warren::manage
