// Commands that need no node.
#pragma once

#include <optional>

#include "tools/ctl/run.hpp"

namespace warren::ctl {

// Returns the exit code, or nullopt without doing anything if the command needs a node.
std::optional<int> run_offline(const Invocation& invocation, const ToolEnvironment& environment);

}  // namespace warren::ctl
