// The command `eval`. Warren does not run on Erlang; it recognises the expressions that deployment tools send, and
// answers them with other commands.
#pragma once

#include <functional>
#include <string_view>

#include "manage/protocol/request.hpp"

namespace warren::ctl {

// Runs a command on the node.
using RunCommand = std::function<manage::AdminResult(const manage::OperationRequest&)>;

// Returns the text of an Erlang term, or the error of a command. The error for an unknown expression lists the known
// ones; it does not repeat the expression, which may contain a password.
manage::AdminResult evaluate(std::string_view expression, const RunCommand& run_command);

}  // namespace warren::ctl
