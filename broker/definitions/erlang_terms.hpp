// Prints values as Erlang terms, as RabbitMQ does when it rejects a policy.
#pragma once

#include <string>
#include <string_view>

#include "amqp/table.hpp"

namespace warren::broker {

// Formats a value as an Erlang term, such as 1, true, <<"text">>, [1,2] or [{<<"key">>,1}].
std::string erlang_term(const amqp::Value& value);
std::string erlang_term(const amqp::Table& table);
// Formats the value as an Erlang term, or returns "none" if `value` is null.
std::string erlang_term(const amqp::Value* value);
std::string erlang_binary_term(std::string_view text);

}  // namespace warren::broker
