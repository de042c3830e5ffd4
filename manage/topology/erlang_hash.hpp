// The hash by which RabbitMQ's HTTP API distinguishes the arguments of bindings.
#pragma once

#include <cstdint>

#include "amqp/table.hpp"

namespace warren::manage {

// The value of erlang:phash2(Table, 1 bsl 32) for the table as RabbitMQ holds it: a list of {Name, Type, Value}. The
// order of the entries counts. Requires: the table is not empty.
std::uint32_t erlang_hash(const amqp::Table& table);

}  // namespace warren::manage
