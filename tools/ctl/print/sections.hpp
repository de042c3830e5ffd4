// Formats the results of cluster_status and status as titled sections.
#pragma once

#include <string>
#include <string_view>

#include "base/text/json.hpp"

namespace warren::ctl {

std::string print_cluster_status(const JsonMap& cells);
// Formats the result of the status command. `unit`: the unit for sizes, such as "mb" (see sizes.hpp).
std::string print_status(const JsonMap& cells, std::string_view unit = {});

}  // namespace warren::ctl
