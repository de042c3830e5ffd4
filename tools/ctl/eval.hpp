// The command `eval`. Warren does not run on Erlang; it recognises the expressions that deployment tools send, and
// answers them with other commands.
#pragma once

#include <functional>
#include <string_view>

#include "manage/protocol/request.hpp"

namespace warren::ctl {

// Runs a command on the node.
using RunCommand = std::function<manage::AdminResult(const manage::OperationRequest&)>;

// Evaluates a known Erlang expression, and returns the result as the text of an Erlang term, or the failed command's
// error. The error for an unknown expression lists the known ones; it does not quote the expression, which may contain
// a password.
manage::AdminResult evaluate(std::string_view expression, const RunCommand& run_command);

}  // namespace warren::ctl
