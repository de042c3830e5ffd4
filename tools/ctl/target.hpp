// Makes the commands that the tool suggests act on the same cluster as the command that the operator has run.
#pragma once

#include <string>
#include <string_view>

#include "base/text/json.hpp"
#include "tools/ctl/invocation.hpp"

namespace warren::ctl {

// Adds the operator's -n or --url to each command that a sentence suggests without a target, as in
// "Stop it with 'warrenctl stop_app'". A password becomes a placeholder, because output is often shared.
std::string with_target(std::string text, const CommonOptions& options);

// Does the same for a doctor report. The node addresses its suggested commands to itself, but an operator who uses
// --url may be unable to reach it, or its name may belong to another cluster on the operator's machine.
void add_target(JsonMap& report, const CommonOptions& options);

}  // namespace warren::ctl
