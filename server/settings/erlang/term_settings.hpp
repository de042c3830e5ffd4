// Translates the parameters of Erlang applications to rabbitmq.conf settings. A parameter without an equivalent
// setting, or with a value in an unsupported form, adds a notice. It is an error instead if it affects security or what
// clients see. Notices and errors never contain values.
#pragma once

#include <string>
#include <string_view>

#include "server/settings/assignments.hpp"

namespace warren::server {

// Adds to `out` the settings from a file such as rabbitmq.config: "[{rabbit, [{heartbeat, 10}]}]."
void assign_terms(const std::string& file, std::string_view text, Assignments& out);

// Adds to `out` the settings from a variable such as RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: "-rabbit heartbeat 10".
void assign_erlang_arguments(const std::string& variable, std::string_view text, Assignments& out);

}  // namespace warren::server
