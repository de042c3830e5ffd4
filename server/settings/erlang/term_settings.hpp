// Translates the parameters of Erlang applications to the settings of rabbitmq.conf. A parameter that has no such
// setting, or a value in a form that no setting has, adds a notice; or an error, if it protects something or changes
// what clients see. Neither contains values.
#pragma once

#include <string>
#include <string_view>

#include "server/settings/assignments.hpp"

namespace warren::server {

// Reads a file such as rabbitmq.config: "[{rabbit, [{heartbeat, 10}]}]."
void assign_terms(const std::string& file, std::string_view text, Assignments& out);

// Reads the value of a variable such as RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: "-rabbit heartbeat 10".
void assign_erlang_arguments(const std::string& variable, std::string_view text, Assignments& out);

}  // namespace warren::server
