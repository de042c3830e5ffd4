// The entry point for main(). It hides Server, whose members would make main() slow to compile.
#pragma once

#include <functional>
#include <string>

#include "base/result.hpp"
#include "server/settings/settings.hpp"

namespace warren::server {

// Reads the settings again, as at the start of the process. The error is a message for the operator.
using ReadSettings = std::function<Result<Settings, std::string>()>;

// Runs the node until it is stopped, and starts it again after each change of its cluster. Throws std::runtime_error
// with a message for the operator. Requires: block_signals() was called.
void run_node(const Settings& settings, const ReadSettings& read_settings);

}  // namespace warren::server
