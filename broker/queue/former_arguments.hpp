// The former values of a queue's updated arguments. Clients may still declare them, so an operator can update a queue
// before or after the applications that declare it.
//
// QueueControls::former_arguments maps the name of each updated argument to an array of its former values, oldest
// first. A Void value stands for the absence of the argument, and so does a null pointer in these functions.
#pragma once

#include <cstddef>
#include <string_view>

#include "amqp/table.hpp"

namespace warren::broker {

// The maximum number of former values remembered for one queue argument. The originally declared value is always kept,
// along with the most recent values.
inline constexpr std::size_t kFormerValuesMax = 8;

// Whether two values of the named queue argument are equivalent. A null pointer stands for an absent argument.
bool is_same_argument(std::string_view name, const amqp::Value* one, const amqp::Value* other);

bool is_former_argument(const amqp::Table& former, std::string_view name, const amqp::Value* value);
void add_former_argument(amqp::Table& former, std::string_view name, const amqp::Value* value);

// Whether the table is a valid QueueControls::former_arguments, which maps argument names to arrays of former values.
bool are_former_arguments(const amqp::Table& table);

}  // namespace warren::broker
