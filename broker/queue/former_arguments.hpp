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

// The limit on the former values of one argument. The declared value is always kept, and otherwise the latest ones.
inline constexpr std::size_t kFormerValuesMax = 8;

// Whether two values of an argument mean the same.
bool is_same_argument(std::string_view name, const amqp::Value* one, const amqp::Value* other);

bool is_former_argument(const amqp::Table& former, std::string_view name, const amqp::Value* value);
void add_former_argument(amqp::Table& former, std::string_view name, const amqp::Value* value);

// Whether the table is a valid QueueControls::former_arguments, as described at the top of this file.
bool are_former_arguments(const amqp::Table& table);

}  // namespace warren::broker
