// Definitions that are stored for the tools that read them, but that Warren does not run.
#pragma once

#include <string>

#include "broker/catalog/commands.hpp"

namespace warren::manage {

// Returns a sentence for the operator if the command stores such a definition; otherwise an empty text.
std::string warning_about(const broker::Command& command);

}  // namespace warren::manage
