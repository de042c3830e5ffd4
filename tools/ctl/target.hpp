// Makes the commands that the tool suggests act on the same cluster as the command that the operator has run.
#pragma once

#include <string>
#include <string_view>

#include "base/text/json.hpp"
#include "tools/ctl/invocation.hpp"

namespace warren::ctl {

// Adds the operator's -n or --url option to each suggested command in `text` that names no node, as in "Stop it with
// 'warrenctl stop_app'". A password becomes a placeholder, because output is often shared.
std::string with_target(std::string text, const CommonOptions& options);

// If the operator used --url, replaces `-n NODE` with that option in a doctor report's suggested commands. The operator
// may be unable to reach the node by name, or the name may belong to another cluster on their machine.
void add_target(JsonMap& report, const CommonOptions& options);

}  // namespace warren::ctl
