// Accepts numbers and flags that arrive as strings, as from frameworks that read their settings from files, in the
// arguments for which RabbitMQ or its deduplication plugin accepts them.
#pragma once

#include "amqp/table.hpp"

namespace warren::broker {

// Converts the string arguments of a declaration or basic.consume to integers and booleans, where RabbitMQ accepts such
// strings. Other strings are left for the usual checks to refuse. `stored` is the existing queue's arguments, or null.
// A string that is stored there is not converted, so that the declaration remains equivalent.
void convert_string_arguments(amqp::Table& arguments, const amqp::Table* stored = nullptr);

}  // namespace warren::broker
