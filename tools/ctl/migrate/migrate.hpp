// warrenctl migrate (docs/guides/migration.md). The tool copies the definitions and watches; the nodes move the
// messages.
#pragma once

#include "tools/ctl/invocation.hpp"
#include "tools/ctl/run.hpp"

namespace warren::ctl {

// Runs `warrenctl migrate`, and returns the exit code.
int run_migrate(const Invocation& invocation, NodeClient& client, const ToolEnvironment& environment);

}  // namespace warren::ctl
