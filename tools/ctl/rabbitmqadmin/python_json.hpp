// Writes JSON with the spaces and escapes of Python, because scripts compare the output of rabbitmqadmin as text.
#pragma once

#include <string>

#include "base/text/json.hpp"

namespace warren::ctl::rabbitmqadmin {

// Formats the value as one line of ASCII JSON, with a space after each comma and colon.
std::string spaced_json(const JsonValue& value);

// Formats the value as multi-line JSON, indented by two spaces per level, with sorted keys.
std::string indented_json(const JsonValue& value);

}  // namespace warren::ctl::rabbitmqadmin
