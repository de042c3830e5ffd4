// Runs the tool as rabbitmqadmin, a client of the HTTP API with the commands and outputs of version 1 of RabbitMQ's
// script. Only this part of the directory does I/O.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "tools/ctl/run.hpp"

namespace warren::ctl::rabbitmqadmin {

inline constexpr std::string_view kProgram = "rabbitmqadmin";

// Runs the command in the words after the program's name. `home` is the directory of the default configuration file, or
// null. Returns the exit code: 0, or 1 after any error.
int run(const std::vector<std::string>& words, const ToolEnvironment& environment, const char* home);

}  // namespace warren::ctl::rabbitmqadmin
