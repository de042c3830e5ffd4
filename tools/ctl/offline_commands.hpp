// Commands that need no node.
#pragma once

#include <optional>

#include "tools/ctl/run.hpp"

namespace warren::ctl {

// Runs a command that needs no node, and returns its exit code. Returns nullopt, doing nothing, for other commands.
std::optional<int> run_offline(const Invocation& invocation, const ToolEnvironment& environment);

}  // namespace warren::ctl
